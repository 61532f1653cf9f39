internal import ByteCoding
package import DataDirCheck
internal import EtcdMessages
internal import SchemaFormat

/// The writes that a server applies when it starts on a database, and the rows that they can make.
///
/// Each entry makes at most one revision. A row with the content of one entry shows how many of the
/// earlier entries have made none, and so lowers the last revision.
package struct PendingWrites {
  /// The revision of the database.
  private let revision: Int64
  /// The highest revision that the writes can lead to.
  package private(set) var lastRevision: Int64
  /// Numbers of the entries that write, from 1: the last one for each content and for each key.
  private var puts: [WrittenContent: (number: Int64, isOnly: Bool)] = [:]
  private var changes: [UInt64: Int64] = [:]
  private var updates: [UInt64: Int64] = [:]
  private var deletions: [UInt64: Int64] = [:]
  /// Hashes of the values of all puts.
  private var values: Set<UInt64> = []
  /// The last one that deletes a range or the keys of a lease.
  private var lastWideDeletion: Int64 = 0

  /// Numbers the writes.
  ///
  /// - Parameters:
  ///   - writes: The writes after the last entry that the database has applied, in order.
  ///   - revision: The revision of the database.
  ///   - rows: Later rows that any page has.
  package init(_ writes: [HashedWrite], after revision: Int64, rows: [HashedRow]) {
    var (count, index) = (Int64(0), UInt64?.none)
    for write in writes {
      if write.index != index { (count, index) = (count + 1, write.index) }
      let key = write.content.key
      switch write.kind {
      case .put:
        puts[write.content] = (count, puts[write.content]?.number ?? count == count)
        changes[key] = count
        values.insert(write.content.value)
      case .update: (updates[key], changes[key]) = (count, count)
      case .deletion: deletions[key] = count
      case .range, .revocation: lastWideDeletion = count
      }
    }
    (self.revision, lastRevision) = (revision, min(revision, .max - count) + count)
    for row in rows where !row.isTombstone && row.sum.main > revision {
      guard let (number, isOnly) = puts[row.content], isOnly, row.sum.main - revision <= number
      else { continue }
      lastRevision = min(lastRevision, row.sum.main &+ (count - number))
    }
  }

  /// Returns whether the writes can make a later row.
  ///
  /// - Parameters:
  ///   - row: The row.
  ///   - isExact: Whether its value must be that of an entry; otherwise it may be damaged.
  /// - Returns: false if the log ends before its entry, or is not the log that has made it.
  package func canMake(_ row: HashedRow, isExact: Bool) -> Bool {
    guard row.sum.main <= lastRevision else { return false }
    let key = row.content.key
    // Damage leaves the key or the value of a put.
    if row.isRefuted {
      return row.isTombstone || row.isTouched || changes[key] != nil
        || values.contains(row.content.value)
    }
    let number =
      row.isTombstone
      ? max(deletions[key] ?? 0, lastWideDeletion)
      : isExact ? max(puts[row.content]?.number ?? 0, updates[key] ?? 0) : changes[key] ?? 0
    return row.sum.main - revision <= number
  }
}

extension SourceReader {
  /// Returns the hashes of the stored keys that some entries delete by a range or with a lease.
  ///
  /// - Throws: `FileError` if a file cannot be read.
  package func keys(inWideDeletionsAt indexes: Set<UInt64>) throws -> Set<UInt64> {
    guard let deletions = WideDeletions(of: try log(), at: indexes.contains) else { return [] }
    var deleted: Set<UInt64> = []
    try forEachRow { row, view, value in
      guard row.isReached else { return }
      deleted.remove(row.content.key)
      if !row.isTombstone, deletions.delete(value.extracting(view.key), lease: row.lease) {
        deleted.insert(row.content.key)
      }
    }
    return deleted
  }

  /// Returns the given free pages that were written after the restore, and are not from the backup.
  ///
  /// Such a page has the newest put of the database, or a later row. The WAL must contain the last two
  /// puts: a single one could be a client's retry of the last write in the backup.
  ///
  /// - Throws: `FileError` if a file cannot be read.
  package func pagesWrittenSinceRestore(among pages: [UInt64]) throws -> [UInt64] {
    guard report?.parts?.wal?.isRestored == true, let index = consistentIndex,
      case let log = try log(), log.runs.count == 1, log.entry(at: 1) != nil
    else { return [] }
    let logged = Set(log.writes.filter { $0.index <= index && $0.kind == .put }.map(\.content))
    let tree = try rows().rows
    guard let newest = tree.last(where: { $0.isReached && $0.isPut }),
      let before = tree.last(where: { $0.isReached && $0.isPut && $0.sum.main < newest.sum.main }),
      logged.isSuperset(of: [newest.content, before.content]), newest.content != before.content
    else { return [] }
    let own = Dictionary(
      tree.filter { $0.isReached && $0.revision >= newest.revision }.map {
        ($0.revision, $0.content)
      }
    ) { first, _ in first }
    return try pages.filter { try rows(on: [$0]).contains { own[$0.revision] == $0.content } }
  }

  /// Returns the later rows on some free pages that the unapplied entries cannot have made.
  ///
  /// - Parameter pages: Their numbers.
  /// - Returns: Each row with the applied entry that writes it, if there is one.
  /// - Throws: `FileError` if a file cannot be read.
  /// - Complexity: O(*n*) in the bytes of the log
  package func unexplainedRows(on pages: [UInt64]) throws -> [(revision: Int64, index: UInt64?)] {
    guard let revision = report?.parts?.backend?.revision, let index = consistentIndex else {
      return []
    }
    let rows = try rows(on: pages).filter { $0.sum.main > revision }
    let writes = try log().writes
    let pending = PendingWrites(writes.filter { $0.index > index }, after: revision, rows: rows)
    let puts = writes.lazy.filter { $0.index <= index && $0.kind == .put }
    let applied = Dictionary(puts.map { ($0.content, $0.index) }) { $1 }
    return rows.filter { !pending.canMake($0, isExact: $0.isIntact) }
      .map { ($0.sum.main, applied[$0.content]) }
  }
}
