internal import ByteCoding
internal import DataDirCheck
internal import SchemaFormat

/// Sets the entries that the first state has applied beside its rows, from the last one back.
///
/// An entry makes at most one revision, and every revision above the compaction has its rows. So each
/// of these revisions is the next entry back that asks for such rows, and those between made none:
///
///     entries     put a   txn b   put c   txn a   put b
///     revisions     7       8       9       -      10
struct Overlap {
  /// An entry that has made a revision.
  struct RevisionEntry {
    let writes: ArraySlice<HashedWrite>
    /// Whether the rows are all that it makes, with the right `version` and `create_revision`.
    let isExact: Bool

    var index: UInt64 { writes[writes.startIndex].index }
  }

  /// An entry that asks for a write, and has made no revision.
  struct NoOpEntry {
    let writes: ArraySlice<HashedWrite>
    /// Whether the keys or an alarm at that time show that it changed nothing; nil if they do not tell.
    ///
    /// False if nothing can have refused it: its row is missing.
    let isExplained: Bool?

    var index: UInt64 { writes[writes.startIndex].index }
  }

  /// The entries without a revision, the last one first.
  private(set) var noOps: [NoOpEntry] = []
  /// The entries with a revision, the last one first.
  private(set) var makers: [RevisionEntry] = []
  /// The last entry that an alarm or auth may have refused.
  private let lastRefusable: UInt64
  /// Where an alarm is raised or cleared.
  private let alarms: [(index: UInt64, isRaised: Bool)]
  private let rows: RowList
  private let revision: Int64
  /// For each row, the position of the row of its key before it.
  private var earlier: [Int32?] = []
  /// The position of the newest row of each key.
  private var newest: ContentTable
  /// The number of keys of each lease.
  private var keyCounts: [Int64: Int] = [:]

  /// - Complexity: O(*n* log *n*) in the rows and writes
  init(_ start: Claim.Start, _ run: EntrySequence) {
    (rows, revision) = (start.rows, start.revision)
    newest = ContentTable(for: rows.indices, key: { [rows] in rows[$0].content.key })
    let switches = run.pieces.flatMap(\.log.changes).filter {
      $0.bucket == .alarm || $0.bucket == .auth
    }
    lastRefusable = Settings(start.buckets).mayRefuse ? .max : switches.map(\.index).max() ?? 0
    let logged = run.pieces.flatMap { piece in
      piece.log.alarms.filter { piece.indexes.contains($0.index) }
    }
    // Without such an entry, an alarm of the first state has been there all along.
    alarms =
      logged.isEmpty ? [(UInt64(0), !Settings(start.buckets).names(in: .alarm).isEmpty)] : logged
    var writes = run.writes[0...start.index]
    guard run.entry(at: start.index) != nil, !writes.isEmpty else { return }
    for position in rows.indices {
      earlier.append(newest[rows[position].content.key].map(Int32.init))
      setNewest(position, of: rows[position].content.key)
    }
    while let index = writes.last?.index, case let main = revision - Int64(makers.count),
      main > start.compaction, case let made = rows.at(main), !made.isEmpty || main == 1
    {
      let asked = writes[index...index]
      writes.removeLast(asked.count)
      guard !made.isEmpty, made.indices.allSatisfy({ isAsked($0, by: asked) }) else {
        noOps.append(NoOpEntry(writes: asked, isExplained: explains(asked)))
        continue
      }
      let hasNumbers = made.indices.allSatisfy(hasRightNumbers)
      for position in made.indices.reversed() {
        setNewest(earlier[position].map(Int.init), of: rows[position].content.key)
      }
      makers.append(RevisionEntry(writes: asked, isExact: hasNumbers && isAll(made, of: asked)))
    }
  }

  /// Returns the entry that has made a revision; nil if the entries do not lead back to it.
  func maker(of main: Int64) -> RevisionEntry? {
    main <= revision && revision - main < makers.count ? makers[Int(revision - main)] : nil
  }

  /// Whether a write may have been refused for a reason that the keys do not show.
  func mayBeRefused(_ write: HashedWrite) -> Bool {
    write.index <= lastRefusable
      || write.kind != .revocation && write.succeeds(at: write.expectedRevision ?? 0) != true
  }

  /// Whether an alarm was active at an entry, so that etcd rejected its puts.
  func hasAlarm(at index: UInt64) -> Bool { alarms.last { $0.index < index }?.isRaised == true }

  private func live(_ position: Int?) -> HashedRow? {
    position.flatMap { rows[$0].isPut ? rows[$0] : nil }
  }

  private mutating func setNewest(_ position: Int?, of key: UInt64) {
    if let old = live(newest[key]), old.lease != 0 { keyCounts[old.lease, default: 0] -= 1 }
    if let new = live(position), new.lease != 0 { keyCounts[new.lease, default: 0] += 1 }
    if let position { newest.insert(position) } else { newest.remove(key: key) }
  }

  private func isAsked(_ position: Int, by writes: ArraySlice<HashedWrite>) -> Bool {
    let (row, before) = (rows[position], live(earlier[position].map(Int.init)))
    return writes.contains { write in
      guard write.succeeds(at: before?.sum.main ?? 0) != false else { return false }
      return switch write.kind {
      case .put, .deletion: write.content == row.content
      case .update: row.isPut && write.content.key == row.content.key
      case .range: row.isTombstone
      case .revocation: row.isTombstone && before?.lease == write.lease
      }
    }
  }

  private func hasRightNumbers(_ position: Int) -> Bool {
    let (row, before) = (rows[position], live(earlier[position].map(Int.init)))
    return row.isTombstone
      ? before != nil : row.numbers == (before?.numbers ?? .init()).afterPut(at: row.sum.main)
  }

  /// Whether some rows are all that an entry makes, by the keys before it.
  private func isAll(_ made: Slice<RowList>, of writes: ArraySlice<HashedWrite>) -> Bool {
    if let write = writes.first, write.kind == .revocation {
      return keyCounts[write.lease] == made.count
    }
    let asked = writes.filter { $0.kind != .deletion || live(newest[$0.content.key]) != nil }
    return asked.allSatisfy { $0.kind == .put || $0.kind == .deletion }
      && asked.map(\.content) == made.map(\.content)
  }

  private func explains(_ writes: ArraySlice<HashedWrite>) -> Bool? {
    guard let first = writes.first else { return true }
    let succeeds = first.succeeds(at: live(newest[first.content.key])?.sum.main ?? 0)
    let findsNoKey = writes.allSatisfy { write in
      write.kind == .deletion && live(newest[write.content.key]) == nil
        || write.kind == .revocation && keyCounts[write.lease, default: 0] == 0
    }
    if succeeds == false || findsNoKey || first.kind == .put && hasAlarm(at: first.index) {
      return true
    }
    return first.kind == .put && writes.count == 1 && !mayBeRefused(first) ? false : nil
  }
}
