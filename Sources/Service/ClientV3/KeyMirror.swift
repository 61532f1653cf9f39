extension EtcdClient {
  /// Follows keys: first their whole state, then their changes.
  ///
  /// If changes are lost to a compaction, the whole state comes again.
  public func mirror(_ keys: Keys) -> KeyMirror { KeyMirror(client: self, keys: keys) }

  /// Keeps keys of another cluster or namespace equal to these, until an error or cancellation.
  ///
  /// Keys of the range that only the destination has are deleted. Values are copied one by one,
  /// without their leases and revisions.
  public func mirror(_ keys: Keys, to destination: EtcdClient) async throws {
    for try await update in mirror(keys) {
      switch update {
      case .state(let pairs, _):
        var old: [ByteString: ByteString] = [:]
        for pair in try await destination.list(keys).pairs { old[pair.key] = pair.value }
        for pair in pairs where old.removeValue(forKey: pair.key) != pair.value {
          try await destination.put(pair.key, pair.value)
        }
        for key in old.keys.sorted() { try await destination.delete(.key(key)) }
      case .changes(let changes):
        for change in changes {
          if let value = change.current?.value {
            try await destination.put(change.key, value)
          } else {
            try await destination.delete(.key(change.key))
          }
        }
      }
    }
  }

  /// Reads all pairs of a range at one revision, page by page.
  fileprivate func list(_ keys: Keys) async throws -> (pairs: [KeyValuePair], revision: Int64) {
    let pageSize = GetOption.limit(1_000)
    var page = try await get(keys, pageSize)
    var all = (pairs: page.pairs, revision: page.revision)
    while page.hasMore, let last = page.pairs.last {
      page = try await get(keys.after(last.key), pageSize, .revision(all.revision))
      all.pairs += page.pairs
    }
    return all
  }
}

/// The state of some keys, and their changes from then on.
public struct KeyMirror: AsyncSequence, AsyncIteratorProtocol, Sendable {
  /// What a copy of the keys must do to stay equal.
  public enum Update: Equatable, Sendable {
    /// These are all pairs at a revision; they replace whatever came before.
    case state([KeyValuePair], revision: Int64)
    /// These changes have happened since the last update.
    case changes([WatchedChange])
  }

  fileprivate let client: EtcdClient
  fileprivate let keys: Keys
  /// The revision of the last state; nil if the state must be read.
  fileprivate var listed: Int64?
  fileprivate var watch: Feed<WatchUpdate>?

  /// Starts to follow the keys.
  public func makeAsyncIterator() -> KeyMirror { KeyMirror(client: client, keys: keys) }

  /// Waits for the next update.
  public mutating func next() async throws -> Update? {
    while true {
      do {
        guard let listed else {
          let (pairs, revision) = try await client.list(keys)
          listed = revision
          return .state(pairs, revision: revision)
        }
        // One revision early, so that a compaction cannot hide a deletion (etcd#18089).
        if watch == nil { watch = try await client.watch(keys, .from(revision: listed)) }
        guard let update = try await watch?.next() else { return nil }
        if update.revision > listed {
          return .changes(update.changes.filter { $0.revision > listed })
        }
      } catch let error as EtcdError where error.isCompacted {
        (listed, watch) = (nil, nil)
      }
    }
  }
}
