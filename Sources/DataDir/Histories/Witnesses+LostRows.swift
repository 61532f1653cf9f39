internal import ByteCoding
internal import DataDirCheck
internal import SchemaFormat

/// Shows that etcd has served from a database after that had lost rows.
///
/// Its clients have then read older versions of keys, and have compared with these:
///
///     WAL        put a=2 if mod(a)=7     put a=3 if mod(a)=7
///     database   (row lost)              a=3
///
/// On a database with all rows the second transaction fails, although etcd has acknowledged it.
/// That also shifts all later revisions, with which later transactions compare.
extension Witnesses {
  /// Returns the transactions that have succeeded only because an earlier row of their key was lost.
  ///
  /// - Returns: Their keys, and the first entry that can have another outcome; nil for none.
  /// - Throws: `FileError` if a file cannot be read.
  /// - Complexity: O(*n* log *n*) in the rows and writes
  package func writesOverLostRows() throws -> (keys: Set<UInt64>, firstIndex: UInt64)? {
    let (log, applied) = (try log(), consistentIndex ?? 0)
    let rows = try rows().rows.filter { $0.isReached && $0.isIntact }
    let ties = Ties(rows, log.writes) { Int64(clamping: $0) }.all
    let (stored, mayRefuse) = (Set(rows.lazy.map(\.content)), try log.mayRefuse || mayRefuse())
    // The writes of each key since the last one that has a row.
    var unseen: [UInt64: [WitnessWrite]] = [:]
    var (keys, firstIndex) = (Set<UInt64>(), UInt64.max)
    for write in log.writes.prefix(while: { $0.index <= applied }) {
      if write.kind == .range { unseen = [:] }
      guard write.kind == .put, stored.contains(write.content) else {
        if write.kind == .deletion { unseen[write.content.key] = nil }
        unseen[write.content.key, default: []].append(write)
        continue
      }
      guard let earlier = unseen.removeValue(forKey: write.content.key),
        let expected = write.expectedRevision,
        case let own = ties.partitioningIndex(where: { $0.entry >= write.index }),
        own < ties.count, ties[own].entry == write.index
      else { continue }
      let lost = earlier.firstIndex { other in
        let next = ties.partitioningIndex { $0.entry > other.index }
        guard next > 0, other.kind == .put || other.kind == .deletion && expected > 0,
          other.succeeds(at: expected) == true, expected <= ties[next - 1].revision,
          !log.hasAlarm(at: other.index)
        else { return false }
        // A refused write leaves no gap in the revisions.
        return !mayRefuse || lacksRevision(in: ties[next - 1].revision...ties[next].revision, rows)
      }
      guard let lost else { continue }
      keys.insert(write.content.key)
      firstIndex = min(firstIndex, (earlier.dropFirst(lost + 1).first ?? write).index)
    }
    return keys.isEmpty ? nil : (keys, firstIndex)
  }

  /// Whether some revisions include one without a row that no compaction explains.
  private func lacksRevision(in revisions: ClosedRange<Int64>, _ rows: [WitnessRow]) -> Bool {
    let first = rows.partitioningIndex { $0.sum.main >= revisions.lowerBound }
    let found = Set(rows[first...].lazy.map(\.sum.main).prefix(while: revisions.contains))
    return revisions.lowerBound >= compactRevision && found.count < revisions.count
  }
}
