internal import PropertyTesting

/// An index under random changes, beside the list of all of them.
final class IndexRun {
  /// What the cases count, by its name in a report.
  enum Event: String {
    case change, compaction, restart
    case deletion = "kept deletion"
  }

  /// Large inputs that only some cases have.
  enum Freedom: String, CaseIterable {
    case largeRevisions = "revisions beyond 32 bits"
    case longTransactions = "a transaction of hundreds of changes"
    case manyKeys = "hundreds of keys"
  }

  /// First revisions of a case: 1, or just below a power of two that a double holds exactly.
  private static let firstRevisions: [(weight: Int, value: Int64)] =
    [(15, 1)] + [8, 16, 31, 32, 52].map { (1, 1 << $0 - 6) }
  /// The first keys are drawn most often; the many others let a tree split its nodes.
  private static let keys = ["a", "b", "a/1", "a/2", "ab", "c"] + (10..<900).map { "b\($0)" }

  private let part: RevisionIndexLaws.Part
  private let choices: Choices
  private let make: () throws -> any RevisionIndex
  private let keyCount: Int
  private var index: any RevisionIndex
  /// The changes of each key, oldest first.
  private var history: [String: [IndexRow]] = [:]
  /// The rows that a store would still have, by what the index has told it.
  private var stored: [IndexRow] = []
  private let first: Int64
  private var current: Int64
  /// Number of the transactions with hundreds of changes that may still come.
  private var longCount: Int
  private var compacted: Int64 = 0

  init(
    _ part: RevisionIndexLaws.Part,
    _ choices: Choices,
    _ make: @escaping () throws -> any RevisionIndex
  ) throws {
    (self.part, self.choices, self.make, index) = (part, choices, make, try make())
    longCount = choices.chance(1, in: 25) ? 2 : 0
    keyCount = choices.weighted([(2, 1), (3, 2), (4, 6), (1, 86), (5 * longCount, Self.keys.count)])
    first = choices.weighted(Self.firstRevisions)
    current = first
  }

  func run() throws {
    try choices.steps(planned: 24) { _ in
      if part != .reads, compacted < current, choices.chance(1, in: 3) {
        try compact(at: someRevision(from: max(compacted + 1, first)))
      } else if part == .restarts, choices.chance(1, in: 4) {
        try restart()
      } else {
        try change()
      }
      try read(at: someRevision(from: max(compacted, first)))
    }
    // A wrong row may show only at a revision or a key that no step has read.
    for main in max(compacted, first)...current { try read(from: "a", to: "z", at: main) }
    if current >> 32 > 0 { choices.count(Freedom.largeRevisions.rawValue) }
    if history.count > 200 { choices.count(Freedom.manyKeys.rawValue) }
  }

  private func someKey() -> String { choices.element(of: Self.keys.prefix(keyCount)) }

  private func someRevision(from first: Int64) -> Int64 {
    choices.bool() ? choices.integer(in: first...current) : current
  }

  /// Returns the last change of each key up to a main revision, in the order of the keys.
  private func last(upTo main: Int64) -> [IndexRow] {
    history.keys.sorted().compactMap { history[$0]?.last { $0.revision.main <= main } }
  }

  /// Reads all keys, or those between bounds that are keys or lie just after keys.
  private func read(at main: Int64) throws {
    guard choices.chance(2, in: 3) else { return try read(from: "a", to: "z", at: main) }
    let bounds = (0..<2).map { _ in someKey() + (choices.chance(1, in: 3) ? "0" : "") }.sorted()
    try read(from: bounds[0], to: bounds[0] == bounds[1] ? "z" : bounds[1], at: main)
  }

  private func read(from key: String, to end: String, at main: Int64) throws {
    let live = last(upTo: main).filter { !$0.isTombstone }
    try choices.equal(
      try index.range(from: key, to: end, at: main),
      live.filter { $0.key >= key && $0.key < end },
      "the keys from \(key) to \(end) at \(main)"
    )
    guard part == .hashes else { return }
    try choices.equal(
      try index.keep(at: main).sorted(),
      live.map(\.revision).sorted(),
      "keep at \(main)"
    )
  }

  /// Records a transaction; it may change a key several times.
  private func change() throws {
    current += 1
    let count = choices.weighted([
      (4, 1), (2, 2), (1, 3), (keyCount > 6 ? 8 : 0, 12), (4 * longCount, 300),
    ])
    if count > 12 {
      longCount -= 1
      choices.count(Freedom.longTransactions.rawValue)
    }
    for sub in 0..<Int64(count) {
      let key = someKey()
      let old = history[key]?.last.flatMap { $0.isTombstone ? nil : $0 }
      var row = IndexRow(
        key: key,
        revision: IndexRevision(main: current, sub: sub),
        created: old?.created ?? current,
        version: (old?.version ?? 0) + 1
      )
      if old != nil, choices.chance(2, in: 5) { (row.created, row.version) = (0, 0) }
      choices.note("\(row)")
      try index.record(row)
      history[key, default: []].append(row)
      stored.append(row)
    }
    choices.count(Event.change.rawValue, count)
  }

  private func restart() throws {
    choices.note("restart")
    choices.count(Event.restart.rawValue)
    index = try make()
    try index.restore(stored)
  }

  private func compact(at main: Int64) throws {
    choices.note("compact at \(main)")
    choices.count(Event.compaction.rawValue)
    compacted = main
    let kept = try index.compact(at: main).filter { $0.main <= main }
    let useful = last(upTo: main).filter { !$0.isTombstone || $0.revision.main == main }
    for row in useful where !row.isTombstone || part == .watches {
      try choices.hold(
        kept.contains(row.revision),
        "the compaction drops the row '\(row)'\(knownBug(dropping: row, at: main))"
      )
      if row.isTombstone { choices.count(Event.deletion.rawValue) }
    }
    // A watcher from the revision of the compaction has a use for each change of that revision.
    let surplus = kept.filter { $0.main < main }.subtracting(useful.map(\.revision))
    try choices.hold(
      surplus.isEmpty || part != .compaction,
      "the compaction keeps \(surplus.sorted()), which nothing needs"
    )
    let doomed = stored.map(\.revision).filter { $0.main <= main && !kept.contains($0) }
    if part == .restarts, choices.bool() {
      // A store deletes rows in the order of their revisions, and a start resumes the compaction.
      let done = Set(doomed.prefix(doomed.count - choices.int(in: 0...doomed.count)))
      choices.note("\(done.count) of \(doomed.count) compacted rows are deleted")
      stored.removeAll { done.contains($0.revision) }
      try restart()
      try choices.equal(
        try index.compact(at: main).filter { $0.main <= main }.sorted(),
        kept.sorted(),
        "the rows that stay when the compaction at \(main) is resumed"
      )
    }
    stored.removeAll { $0.revision.main <= main && !kept.contains($0.revision) }
  }

  /// Returns the words for the bug of etcd that drops such a row; empty if there is none.
  private func knownBug(dropping row: IndexRow, at main: Int64) -> String {
    if row.isTombstone { return "; etcd does so before 3.4.34 and 3.5.16 (etcd#18089)" }
    let followsDeletion = history[row.key]?.contains { $0.isTombstone && $0.revision.main == main }
    return followsDeletion == true
      ? "; etcd does so after a deletion in that revision (etcd#22376)" : ""
  }
}
