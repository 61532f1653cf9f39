internal import ByteCoding
package import DataDirCheck
internal import DataDirReading
internal import EtcdMessages
internal import SchemaFormat

/// Finds the entry at which etcd panics, because the lease of its key is missing.
package struct MissingLeases {
  private let member: SourceReader

  /// Prepares to look at a source.
  package init(_ member: SourceReader) { self.member = member }

  /// Returns the first unapplied put with `ignore_lease` on a key whose lease is missing.
  ///
  /// etcd panics when it applies that entry, and so at every start.
  ///
  /// - Parameter missing: The missing leases that keys refer to.
  /// - Returns: The index of the entry and its key; nil if there is no such put.
  /// - Throws: `FileError` if a file cannot be read.
  ///
  /// > Source: upstream `server/storage/mvcc/kvstore_txn.go`, `put`.
  package func firstPut(keepingOneOf missing: [LeaseReference]) throws -> (
    index: UInt64, key: [UInt8]
  )? {
    let (log, applied) = (try member.log(), member.consistentIndex ?? 0)
    let pending = log.writes.drop { $0.index <= applied }
    guard pending.contains(where: { $0.kind == .update }) else { return nil }
    let granted = log.grants.filter { $0.index > applied }.map(\.lease)
    let ids = Set(missing.map(\.lease)).subtracting(granted)
    let newest = NewestRows(RowList(try member.rows().rows), where: \.isReached).all
    var stranded = Dictionary(newest.filter { ids.contains($0.lease) }.map { ($0.content.key, $0) })
    { $1 }
    // If the database has an alarm, assume that puts are rejected until the next alarm entry.
    let alarmEnd =
      try member.pairs(of: .alarm).pairs.isEmpty
      ? 0 : log.alarms.first { $0.index > applied }?.index ?? .max
    var keys: [UInt64: [UInt64]] = [:]
    for write in pending where write.index > alarmEnd && !log.hasAlarm(at: write.index) {
      guard let row = stranded[write.content.key], write.succeeds(at: row.sum.main) != false else {
        continue
      }
      // Any other write takes the key off its lease.
      stranded[write.content.key] = nil
      if write.kind == .update, write.condition == .always || write.expectedRevision != nil {
        keys[write.index, default: []].append(write.content.key)
      }
    }
    guard let first = keys.keys.min() else { return nil }
    var found: (index: UInt64, key: [UInt8])?
    try member.forEachEntry(from: first) { entry, data in
      guard found == nil, let hashes = keys[entry.index], log.term(at: entry.index) == entry.term
      else { return }
      let deleted = log.ranges.filter { $0.index > applied && $0.index < entry.index }
      let put = InternalRaftRequest(ifValid: data)?.puts.first { put in
        put.ignoreLease && hashes.contains(WrittenContent(key: put.key.rawSpan).key)
          && !deleted.contains { $0.keys.contains(put.key.rawSpan) }
      }
      found = put.map { (entry.index, $0.key) }
    }
    return found
  }
}
