public import PropertyTesting

/// The laws of compaction for an index of your own.
public enum RevisionIndexLaws {
  /// What a law asks for, besides right reads.
  fileprivate enum Part: String, CaseIterable {
    case reads, compaction, watches, hashes, restarts

    var statement: String {
      switch self {
      case .reads: "a read finds the last put of each key that exists at its revision"
      case .compaction: "a compaction changes no later read, and keeps nothing that none needs"
      case .watches: "a compaction keeps a deletion at its own revision, for watchers from there"
      case .hashes: "the rows that are hashed at a revision do not depend on earlier compactions"
      case .restarts: "an index that is restored from the rows that are left answers as before"
      }
    }
  }

  /// Returns the laws `revisions reads`, `revisions compaction`, `revisions watches`,
  /// `revisions hashes` and `revisions restarts`.
  ///
  /// - Parameter make: Returns an empty index.
  /// - Returns: The suite `revision index`.
  public static func suite(_ make: @escaping @Sendable () throws -> any RevisionIndex) -> LawSuite {
    let members = Part.allCases.map { part in
      let law = Law(part.statement, cases: 300) { choices in
        let run = try IndexRun(part, choices, make)
        try choices.steps(1...20) { _ in try run.step() }
      }
      return LawSuite.Member("revisions \(part.rawValue)", law)
    }
    return LawSuite("revision index", members)
  }

  /// Returns the same laws for a program that speaks JSON lines; it is started once for each thread.
  public static func suite(program command: String) -> LawSuite {
    let pool = ProgramPool(command)
    return suite { PipedIndex(try pool.lend()) }
  }

  /// Throws unless a program answers a read of an empty index.
  package static func probe(program command: String) throws {
    _ = try PipedIndex(try ProgramPool(command).lend()).range(from: "a", to: "b", at: 1)
  }
}

/// An index under random changes, beside the list of all of them.
private final class IndexRun {
  private static let keys = ["a", "b", "a/1", "a/2", "ab", "c"]

  private let part: RevisionIndexLaws.Part
  private let choices: Choices
  private let make: () throws -> any RevisionIndex
  private var index: any RevisionIndex
  private var history: [IndexRow] = []
  /// The rows that a store would still have, by what the index has told it.
  private var stored: [IndexRow] = []
  private var current: Int64 = 1
  private var compacted: Int64 = 0

  init(
    _ part: RevisionIndexLaws.Part,
    _ choices: Choices,
    _ make: @escaping () throws -> any RevisionIndex
  ) throws {
    (self.part, self.choices, self.make, index) = (part, choices, make, try make())
  }

  func step() throws {
    if part != .reads, compacted < current, choices.chance(1, in: 3) {
      try compact(at: choices.bool() ? choices.integer(in: compacted + 1...current) : current)
    } else if part == .restarts, choices.chance(1, in: 3) {
      choices.note("restart")
      index = try make()
      try index.restore(stored)
    } else {
      try change()
    }
    let main = choices.integer(in: max(compacted, 1)...current)
    let (key, end) =
      choices.bool()
      ? (choices.element(of: Self.keys), choices.element(of: Self.keys) + "0") : ("a", "z")
    let live = last(upTo: main).filter { !$0.isTombstone }
    let inside = live.filter { $0.key >= key && $0.key < end }
    try choices.equal(
      try index.range(from: key, to: end, at: main),
      inside,
      "the keys from \(key) to \(end) at \(main)"
    )
    guard part == .hashes else { return }
    try choices.equal(
      try index.keep(at: main).sorted(),
      live.map(\.revision).sorted(),
      "keep at \(main)"
    )
  }

  /// Returns the last change of each key up to a main revision, in the order of the keys.
  private func last(upTo main: Int64) -> [IndexRow] {
    Self.keys.sorted().compactMap { key in
      history.last { $0.key == key && $0.revision.main <= main }
    }
  }

  private func change() throws {
    current += 1
    var keys = Self.keys
    for sub in 0..<choices.weighted([(4, 1), (1, 2), (1, 3)]) {
      let key = keys.remove(at: choices.weighted([(3, 0), (2, 1), (1, 2), (1, 3)]))
      let old = history.last { $0.key == key }.flatMap { $0.isTombstone ? nil : $0 }
      var row = IndexRow(
        key: key,
        revision: IndexRevision(main: current, sub: Int64(sub)),
        created: old?.created ?? current,
        version: (old?.version ?? 0) + 1
      )
      if old != nil, choices.bool() { (row.created, row.version) = (0, 0) }
      choices.note("\(row)")
      try index.record(row)
      history.append(row)
      stored.append(row)
    }
  }

  private func compact(at main: Int64) throws {
    choices.note("compact at \(main)")
    compacted = main
    let kept = try index.compact(at: main)
    let useful = last(upTo: main).filter { !$0.isTombstone || $0.revision.main == main }
    for row in useful where !row.isTombstone || part == .watches {
      let bug = row.isTombstone ? "; etcd does so before 3.4.34 and 3.5.16 (etcd#18089)" : ""
      try choices.hold(kept.contains(row.revision), "the compaction drops the row '\(row)'\(bug)")
    }
    let surplus = kept.filter { $0.main <= main }.subtracting(useful.map(\.revision))
    try choices.hold(
      surplus.isEmpty || part != .compaction,
      "the compaction keeps \(surplus.sorted()), which nothing needs"
    )
    stored.removeAll { $0.revision.main <= main && !kept.contains($0.revision) }
  }
}
