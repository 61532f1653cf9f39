internal import ClientEngine
internal import EtcdMessages

extension EtcdClient {
  /// Watches keys; returns when a server has accepted the watch, however long that takes.
  ///
  /// Each change arrives once and in order, also if servers restart or connections break. If the
  /// watch falls behind a compaction, the feed throws an error with ``EtcdError/compactRevision``;
  /// ``mirror(_:)`` goes on even then.
  ///
  /// > Source: features.md CL-8.
  public func watch(_ keys: Keys, _ options: WatchOption...) async throws -> Feed<WatchUpdate> {
    let request = WatchCreateRequest(keys, options)
    let feed = Feed<WatchUpdate>(on: thread) { core, sink in
      core.watch(request) { news in
        switch news {
        case .created(let header), .progress(let header):
          sink.yield(WatchUpdate(changes: [], revision: header.revision))
        case .events(let events, _):
          let changes = events.map(WatchedChange.init)
          sink.yield(WatchUpdate(changes: changes, revision: changes.last?.revision ?? 0))
        case .compacted(let revision): sink.finish(EtcdError(compactedAt: revision))
        case .failed(let error): sink.finish(EtcdError(error))
        }
      }
    }
    _ = try await feed.value()
    return feed
  }
}

/// An option of a watch.
public enum WatchOption: Sendable {
  /// Begins with the changes of a revision, instead of the next ones.
  case from(revision: Int64)
  /// Includes the previous key-value pair in each change.
  case returnsPrevious
  /// Reports the current revision now and then while nothing changes.
  case reportsProgress
  /// Leaves out puts.
  case withoutPuts
  /// Leaves out deletions.
  case withoutDeletions
}

/// The changes of one or more whole revisions.
public struct WatchUpdate: Equatable, Sendable {
  /// The changes in order; none if this only reports progress.
  public let changes: [WatchedChange]
  /// All changes up to this revision have now been delivered.
  public let revision: Int64
}

/// A put or a deletion of a key.
public struct WatchedChange: Equatable, Sendable {
  /// The key.
  public let key: ByteString
  /// The revision of the change.
  public let revision: Int64
  /// The new pair; nil if the key was deleted.
  public let current: KeyValuePair?
  /// The old pair, if it was asked for and is not compacted.
  public let previous: KeyValuePair?

  fileprivate init(_ event: Event) {
    let pair = KeyValuePair(event.kv ?? KeyValue())
    (key, revision) = (pair.key, pair.modRevision)
    (current, previous) = (event.type == .delete ? nil : pair, event.prevKV.map(KeyValuePair.init))
  }
}

extension WatchCreateRequest {
  fileprivate init(_ keys: Keys, _ options: [WatchOption]) {
    self.init()
    (key, rangeEnd) = (keys.key, keys.rangeEnd)
    for option in options {
      switch option {
      case .from(let revision): startRevision = revision
      case .returnsPrevious: prevKV = true
      case .reportsProgress: progressNotify = true
      case .withoutPuts: filters.append(.noPut)
      case .withoutDeletions: filters.append(.noDelete)
      }
    }
  }
}
