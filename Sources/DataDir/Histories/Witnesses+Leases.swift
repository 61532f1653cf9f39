internal import ByteCoding
package import DataDirCheck
internal import DataDirReading
internal import EtcdMessages
internal import ProtoWire
internal import SchemaFormat

extension Witnesses {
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
    let (log, applied) = (try log(), consistentIndex ?? 0)
    let pending = log.writes.drop { $0.index <= applied }
    guard pending.contains(where: { $0.kind == .update }) else { return nil }
    let granted = log.grants.filter { $0.index > applied }.map(\.lease)
    let ids = Set(missing.map(\.lease)).subtracting(granted)
    let reached = try rows().rows.lazy.filter(\.isReached)
    var stranded = Dictionary(reached.map { ($0.content.key, $0) }) { $1 }
      .filter { ids.contains($1.lease) }
    var keys: [UInt64: UInt64] = [:]
    for write in pending {
      // Any other write takes the key off its lease.
      guard let row = stranded.removeValue(forKey: write.content.key), write.kind == .update,
        write.condition == .always || write.expectedRevision == row.sum.main
      else { continue }
      keys[write.index] = write.content.key
    }
    guard let first = keys.keys.min() else { return nil }
    var found: (index: UInt64, key: [UInt8])?
    try forEachEntry(from: first) { entry, data in
      guard found == nil, let key = keys[entry.index], log.term(at: entry.index) == entry.term
      else { return }
      for put in InternalRaftRequest(ifValid: data)?.puts ?? []
      where put.ignoreLease && WrittenContent(key: put.key.rawSpan).key == key {
        found = (entry.index, put.key)
      }
    }
    return found
  }
}
