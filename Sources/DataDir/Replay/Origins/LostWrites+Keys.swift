internal import ByteCoding
internal import DataDirCheck
internal import DataDirReading
internal import Environment
internal import EtcdMessages
internal import MVCCStore
internal import ProtoWire
internal import SchemaFormat

extension LostWrites {
  /// Most entries that are read again; clients that wait for a lock fail very many transactions.
  private static var suspectCountMax: Int { 20_000 }
  /// Most entries that are read again for one key.
  private static var suspectCountMaxOfKey: Int { 8 }

  /// Returns the first lost write of each key, in the order of the log.
  ///
  /// - Parameters:
  ///   - origins: The rows, with all entries up to the consistent index.
  ///   - context: The log and how to read the rows.
  /// - Returns: The writes for which there is a proof.
  /// - Throws: `FileError` if a file cannot be read.
  /// - Complexity: O(*n* log *n*) in the rows and the writes
  func ofKeys(_ origins: RowOrigins, _ context: ReplayContext) throws(FileError) -> [LostWrite] {
    var found: [[UInt8]: LostWrite] = [:]
    let suspects = suspects(origins) + (try suspectsInRanges(origins, context))
    for (write, hash, at) in suspects.sorted(by: { $0.write < $1.write }) {
      let (index, place) = writes[Int(write) - 1]
      guard case .request(let request)? = try context.log.payload(at: place),
        admits(request, at: index)
      else { continue }
      var pair: KeyValue?
      if let at { pair = KeyValue(ifValid: try stored.value(of: at)) }
      let key =
        at == nil ? request.puts.map(\.key).first { $0.rawSpan.tableHash == hash } : pair?.key
      guard let key, key.rawSpan.tableHash == hash, found[key] == nil,
        request.changes(key, holding: pair)
      else { continue }
      found[key] = LostWrite(
        bucket: .key,
        key: key,
        revision: at,
        index: index,
        request: EntryPayload.request(request).textWithoutValues,
        observed: at == nil ? "the key is missing" : "the key is as it was before the entry"
      )
    }
    return found.values.sorted {
      $0.index == $1.index ? $0.key.lexicographicallyPrecedes($1.key) : $0.index < $1.index
    }
  }

  /// Counts the keys that have a put after the last compaction, but no row for that put.
  func countKeysWithoutPut(_ origins: RowOrigins) -> Int {
    Set(origins.attempts.lazy.filter { !$0.isDeletion && $0.write > compactedCount }.map(\.key))
      .count
  }

  /// A write that has met a key in its last state: with this row, or absent.
  private typealias Suspect = (write: UInt32, key: UInt64, row: RevisionKey?)

  /// Returns the writes of single keys after which no entry can have made the key's last state.
  private func suspects(_ origins: RowOrigins) -> [Suspect] {
    var keys: [UInt64: (row: RowOrigins.Row?, deletion: UInt32, count: Int)] = [:]
    for attempt in origins.attempts {
      keys[attempt.key, default: (nil, 0, 0)].deletion = max(
        keys[attempt.key]?.deletion ?? 0,
        attempt.isDeletion ? attempt.write : 0
      )
    }
    guard !keys.isEmpty else { return [] }
    for row in origins.rows { keys[row.key]?.row = row }
    let mayBeAhead = stored.term == nil || origins.rows.contains(where: \.at.isTombstone)
    let wide = hasLaterDeletions && mayBeAhead ? .max : origins.lastWideDeletion
    var suspects: [Suspect] = []
    for attempt in origins.attempts {
      guard let key = keys[attempt.key], key.count < Self.suspectCountMaxOfKey else { continue }
      let live = key.row.flatMap { $0.at.isTombstone ? nil : $0 }
      // Until the next compaction, a key that was deleted again still has its rows.
      let isUntouched = key.row == nil && !attempt.isDeletion && attempt.write > compactedCount
      guard
        isUntouched
          || live.map(origins.lastWrite) ?? max(key.deletion, wide) < attempt.write
            && isKnown(attempt.key, origins)
      else { continue }
      keys[attempt.key]?.count += 1
      suspects.append((attempt.write, attempt.key, live?.at))
    }
    return suspects.suffix(Self.suspectCountMax)
  }

  /// Returns the deletions of ranges after which no entry can have made a key in the range.
  private func suspectsInRanges(
    _ origins: RowOrigins,
    _ context: ReplayContext
  ) throws(FileError) -> [Suspect] {
    guard !origins.rangeDeletions.isEmpty else { return [] }
    var reader = RowReader(stored.file)
    var position = 0
    let live: [[UInt8]: Int] = try reader.reduce(
      into: [:],
      context.runner,
      progress: SilentProgress()
    ) {
      live,
      row,
      key in
      live[key.array()] = row.at.isTombstone ? nil : position
      position += 1
    }
    guard position == origins.rows.count else { return [] }
    let keys = live.sorted { $0.key.lexicographicallyPrecedes($1.key) }
    var suspects: [Suspect] = []
    var seen: Set<[[UInt8]]> = []
    for write in origins.rangeDeletions.suffix(Self.suspectCountMax).reversed() {
      let place = writes[Int(write) - 1].place
      guard case .request(let request)? = try context.log.payload(at: place) else { continue }
      for range in request.deletes where seen.insert([range.key, range.rangeEnd]).inserted {
        let interval = range.keys
        let first = keys.partitioningIndex { !$0.key.lexicographicallyPrecedes(range.key) }
        for (_, position) in keys[first...].prefix(while: { interval.contains($0.key.rawSpan) }) {
          let row = origins.rows[position]
          guard origins.lastWrite(of: row) < write, isKnown(row.key, origins) else { continue }
          suspects.append((write, row.key, row.at))
        }
        if suspects.count >= Self.suspectCountMax { return suspects }
      }
    }
    return suspects
  }

  /// Whether the applied entries show all that was written to a key.
  private func isKnown(_ key: UInt64, _ origins: RowOrigins) -> Bool {
    origins.lastUpdates[key] == nil && !laterKeys.contains(key)
  }
}

extension InternalRaftRequest {
  /// Whether the request must change a key that has a state, once it is admitted.
  fileprivate func changes(_ key: [UInt8], holding pair: KeyValue?) -> Bool {
    guard case .txn(let txn) = request else {
      return operation.map { !$0.mayFail && $0.changes(key, exists: pair != nil) } ?? false
    }
    // Releases check either the chosen branch or both.
    if (txn.success + txn.failure).contains(where: { $0.request?.mayFail == true }) { return false }
    let own = txn.compare.filter { $0.key == key && $0.rangeEnd.isEmpty }
    let isMet = own.allSatisfy { $0.holds(for: pair.map { [$0] } ?? []) }
    let branches =
      !isMet
      ? [txn.failure]
      : own.count == txn.compare.count ? [txn.success] : [txn.success, txn.failure]
    return branches.allSatisfy { branch in
      branch.contains { $0.request?.changes(key, exists: pair != nil) == true }
    }
  }
}

extension RequestOp.Request {
  /// Whether the operation fails in some state, and its transaction with it.
  fileprivate var mayFail: Bool {
    switch self {
    case .put(let put): put.lease != 0 || put.ignoreValue || put.ignoreLease
    case .range(let range): range.revision != 0
    case .deleteRange: false
    case .txn: true
    }
  }

  fileprivate func changes(_ key: [UInt8], exists: Bool) -> Bool {
    switch self {
    case .put(let put): put.key == key
    case .deleteRange(let range): exists && range.keys.contains(key.rawSpan)
    case .range, .txn: false
    }
  }
}
