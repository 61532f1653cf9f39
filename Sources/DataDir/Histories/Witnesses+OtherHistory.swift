internal import DataDirCheck
internal import SchemaFormat

/// Signs that a database has another history than the WAL beside it, as after a copy of `db`.
///
///     WAL        a  b  c  d  e
///     database   a  b  x  y  z      x, y and z are foreign rows; c, d and e are undone writes
extension Witnesses {
  /// Damage does not change the values of so many adjacent rows and leave their pages well-formed.
  private static let foreignRunCountMin = 4

  /// Returns the rows that no entry writes, from the first run of them that damage cannot explain.
  ///
  /// - Parameter revision: The WAL has every entry up to this revision; later rows prove nothing.
  /// - Returns: Such rows up to that revision; empty if there is no such run.
  /// - Throws: `FileError` if a file cannot be read.
  /// - Complexity: O(*n*) in the rows and writes
  package func foreignRows(upTo revision: Int64) throws -> [WitnessRow] {
    let rows = try comparablePuts()
    var runCount = 0
    let end = rows.firstIndex { _, isLogged in
      runCount = isLogged ? 0 : runCount + 1
      return runCount == Self.foreignRunCountMin
    }
    guard let end else { return [] }
    let found = rows[(end + 1 - runCount)...].filter { !$1 && $0.sum.main <= revision }
    // One such row may have a flipped bit, and be the last before the WAL ends.
    return found.count > 1 ? found.map(\.row) : []
  }

  /// Returns whether etcd has applied an entry of the WAL after a row that no entry writes.
  ///
  /// - Throws: `FileError` if a file cannot be read.
  package func hasServedForeignRows() throws -> Bool {
    let rows = try comparablePuts()
    return rows.last?.isLogged == true && rows.contains { !$0.isLogged }
  }

  /// Returns the last writes of a WAL that ends before the database, if the rows show some undone.
  ///
  /// A compaction never keeps an older row of a key in the place of a newer one. So a put whose key
  /// still has an older row was refused, or the database has never applied it.
  ///
  /// - Returns: The writes after the last one that has a row; empty if refusals explain the rows.
  /// - Throws: `FileError` if a file cannot be read.
  /// - Complexity: O(*n*) in the rows and writes
  package func undoneWrites() throws -> [WitnessWrite] {
    guard try isSound(), let made = try comparablePuts().last(where: \.isLogged)?.row else {
      return []
    }
    let (log, rows) = (try log(), try rows().rows)
    let index = log.writes.last { $0.content == made.content }?.index ?? .max
    let later = log.writes.filter { $0.index > index && $0.index <= consistentIndex ?? 0 }
    let newest = Dictionary(rows.lazy.map { ($0.content.key, $0) }) { $1 }
    let (contents, isCompacted) = (Set(rows.lazy.map(\.content)), compactRevision > made.sum.main)
    let undone = later.filter { write in
      guard write.kind == .put, !contents.contains(write.content), !log.hasAlarm(at: write.index),
        log.committed.contains(write.index)
      else { return false }
      let row = newest[write.content.key]
      let isOlder = row.map { $0.revision <= made.revision } ?? !isCompacted
      let revision = isOlder ? row.map { $0.isTombstone ? 0 : $0.sum.main } ?? 0 : -1
      return (isOlder || !isCompacted) && write.succeeds(at: revision) == true
    }
    // Tolerate rejected puts: one that triggered NOSPACE, or a few with auth or alarms.
    let refusedCount = try log.mayRefuse || mayRefuse() ? Self.foreignRunCountMin : 1
    return Set(undone.map(\.content.key)).count > refusedCount ? later : []
  }

  /// Returns the put rows that can be compared with the WAL, and whether each has a matching entry.
  private func comparablePuts() throws -> [(row: WitnessRow, isLogged: Bool)] {
    let writes = try log().writes
    let contents = Set(writes.lazy.map(\.content))
    let updated = Set(writes.lazy.filter { $0.kind == .update }.map(\.content.key))
    return try rows().rows.compactMap { row in
      guard row.isReached, !row.isTombstone else { return nil }
      if contents.contains(row.content) { return (row, true) }
      // An overflow page has no header, so a lost write of one does not show.
      return row.isTouched || row.overflows || updated.contains(row.content.key)
        ? nil : (row, false)
    }
  }
}
