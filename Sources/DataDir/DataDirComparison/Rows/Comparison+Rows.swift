internal import ByteCoding
internal import DataDirCheck
internal import DataDirReading
internal import Environment
internal import EtcdMessages
internal import Findings
internal import SchemaFormat

extension MemberComparer {
  /// Compares the rows of all databases of the cluster.
  func compareRows(_ state: inout Comparison) throws {
    var sides: [RowSide] = []
    for place in state.members.indices where state.hasComparableRows(place) {
      let member = state.members[place]
      guard let database = member.database else { continue }
      guard database.isWhole else {
        state.report.addUnproven("the rows of \(member.path): its database is damaged")
        continue
      }
      do {
        let browser = try BoltBrowser(
          file: try fileSystem.open(member.databasePath),
          path: member.databasePath
        )
        let rows = try RowStream(browser)
        sides.append(
          RowSide(
            position: place,
            rows: rows,
            revision: database.revision,
            compactRevision: rows.compactRevision
          )
        )
      } catch let error as BoltBrowserError {
        state.report.addUnproven("the rows of \(member.path): \(error.message)")
      }
    }
    guard sides.count > 1 else { return }
    var comparison = try RowComparison(sides, progress: progress)
    let differences = try comparison.differences()
    state.noteRevision(comparison, isSame: differences.isEmpty)
    for difference in differences {
      try judge(difference, &comparison, &state)
    }
  }

  /// Decides which side of a difference is wrong, and reports it.
  private func judge(
    _ difference: RowDifference,
    _ comparison: inout RowComparison,
    _ state: inout Comparison
  ) throws {
    let places = [difference.sides.first, difference.sides.second]
    let holdings = try comparison.holdings(at: difference.revision)
    var evidence: [RowEvidence] = []
    let witness = try state.witness(for: places).map { place in
      RowWitness(
        log: try WALDirectory(
          fileSystem: fileSystem,
          path: state.members[place].parts.layout.wal?.path ?? ""
        ),
        fileSystem: fileSystem,
        progress: progress
      )
    }
    for place in places {
      guard let witness, let side = comparison.sides.firstIndex(where: { $0.position == place })
      else { continue }
      var rows = comparison.sides[side].rows
      evidence.append(
        try witness.testify(on: &rows, at: difference.revision.main, key: difference.key)
      )
    }
    let verdict = RowVerdict(
      difference,
      evidence: evidence,
      holdings: zip(comparison.sides.map(\.position), holdings).map { ($0, $1) },
      isSound: places.map { state.members[$0].hasSoundDatabase }
    )
    let request = try verdict.maker.flatMap { try witness?.request(at: $0.index) }
    let agreesAgain = try comparison.endsAlike(places, after: difference.revision)
    state.take(verdict, of: difference, agreesAgain: agreesAgain, request: request)
  }
}

extension RowComparison {
  /// Whether two databases have the same row at their last common revision, after a difference.
  fileprivate mutating func endsAlike(_ places: [Int], after revision: Revision) throws(FileError)
    -> Bool
  {
    let both = sides.indices.filter { places.contains(sides[$0].position) }
    guard let last = both.map({ sides[$0].revision }).min(), last > revision.main else {
      return false
    }
    let rows = try holdings(at: Revision(main: last))
    return rows[both[0]] == rows[both[1]] && ![.nothing, .compacted].contains(rows[both[0]])
  }

  /// One difference for each database that differs from the reference, which is the one that equals
  /// the most others.
  ///
  /// - Throws: `FileError` if a database cannot be read.
  mutating func differences() throws(FileError) -> [RowDifference] {
    var found: [[RowDifference?]] = []
    for first in sides.indices {
      var row: [RowDifference?] = []
      for second in sides.indices {
        row.append(second < first ? found[second][first] : nil)
        if second > first { row[second] = try difference(first, second) }
      }
      found.append(row)
    }
    let counts = found.map { row in row.count { $0 != nil } }
    guard let fewest = counts.min(), fewest < counts.max() ?? 0 || fewest > 0,
      let reference = counts.firstIndex(of: fewest)
    else { return [] }
    return sides.indices.compactMap { side in
      guard var difference = found[reference][side] else { return nil }
      difference.sides = (sides[reference].position, sides[side].position)
      return difference
    }
  }
}

/// Decides which of two databases is wrong at a revision, with the proof.
struct RowVerdict {
  /// What proves a verdict.
  enum Proof: Equatable {
    /// The rows of only one side fit the entries of the log.
    case log
    /// More databases agree with one side than with the other.
    case majority
    /// Nothing: it is not known which side is right.
    case none
  }

  /// What each directory holds at the revision, with its position.
  let holdings: [(place: Int, holding: RowHolding)]
  /// Position of the directory that is probably right.
  private(set) var right: Int
  /// Position of the directory that is probably wrong.
  private(set) var wrong: Int
  /// The proof.
  private(set) var proof = Proof.none
  /// The entry that wrote the revision; nil if the log does not show it.
  private(set) var maker: RevisionMaker?

  /// Decides by the log, or else by the majority of the databases.
  init(
    _ difference: RowDifference,
    evidence: [RowEvidence],
    holdings: [(place: Int, holding: RowHolding)],
    isSound: [Bool]
  ) {
    self.holdings = holdings
    (right, wrong) = difference.sides
    if evidence.count == 2 {
      switch (evidence[0], evidence[1]) {
      case (.made(let entry), .refuted), (.made(let entry), .unknown):
        // The rows of this side fit the log, and those of the other do not.
        maker = entry
        proof = .log
      case (.refuted, .made(let entry)), (.unknown, .made(let entry)):
        maker = entry
        proof = .log
        swap(&right, &wrong)
      case (.unknown, .refuted): proof = .log
      case (.refuted, .unknown):
        proof = .log
        swap(&right, &wrong)
      case (.made, .made), (.refuted, .refuted), (.unknown, .unknown): break
      }
    }
    guard proof == .none else { return }
    // No majority speaks for a database in which its own report has found errors.
    if isSound == [false, true] { swap(&right, &wrong) }
    guard isSound[0] == isSound[1] else { return }
    let votes = [right, wrong].map { side in
      let own = holdings.first { $0.place == side }?.holding
      return holdings.count { $0.holding == own }
    }
    guard votes[0] != votes[1] else { return }
    proof = .majority
    if votes[0] < votes[1] { swap(&right, &wrong) }
  }

  /// What a directory holds at the revision.
  func holding(_ place: Int) -> RowHolding {
    holdings.first { $0.place == place }?.holding ?? .nothing
  }
}

extension Comparison {
  /// Whether a database belongs to the cluster, so that its rows must be the same.
  func hasComparableRows(_ place: Int) -> Bool {
    guard faults[place] == nil else { return false }
    switch grouping.standings[place] {
    case .voter, .learner, .olderCopy, .sameCopy, .removed, .unknown: return true
    case .secondHistory, .otherHistory, .foreign: return false
    case .database:
      // A backup has the members of the cluster that it was taken from.
      guard !grouping.places.isEmpty else { return true }
      let known = Set(grouping.roster.members.map(\.idText))
      let own = (members[place].database?.pairs(.members) ?? []).map {
        String(decoding: $0.key, as: UTF8.self)
      }
      return !known.isDisjoint(with: own)
    }
  }

  /// The best log to check some databases: of the logs that reach their consistent indexes, the one
  /// that begins first.
  fileprivate func witness(for places: [Int]) -> Int? {
    let applied = places.map { members[$0].appliedIndex }.max() ?? 0
    return grouping.places.filter { place in
      faults[place] == nil && members[place].log?.lastIndex ?? 0 >= applied
    }.min {
      (members[$0].log?.firstIndex ?? .max, $0) < (members[$1].log?.firstIndex ?? .max, $1)
    }
  }

  fileprivate mutating func noteRevision(_ comparison: RowComparison, isSame: Bool) {
    let revision = comparison.commonRevision
    report.commonRevision = revision
    guard isSame else { return }
    let last = comparison.sides.first { $0.revision == revision }
    report.commonHash = last.flatMap { members[$0.position].facts.hashKV }
  }

  /// Reports a difference, and marks the wrong directory as unusable for a recovery.
  ///
  /// A majority decides only between copies of one history, which have the same rows again after
  /// the difference.
  fileprivate mutating func take(
    _ verdict: RowVerdict,
    of difference: RowDifference,
    agreesAgain: Bool,
    request: String?
  ) {
    let (right, wrong) = (verdict.right, verdict.wrong)
    let revision = difference.revision.description
    faults[wrong] = "its rows are wrong from revision \(revision) on"
    let isRefuted = verdict.proof == .log || !members[wrong].hasSoundDatabase
    if !isRefuted, verdict.proof == .none || !agreesAgain { addRival(wrong) }
    let words = RowHolding.words(verdict.holding(wrong), verdict.holding(right))
    let proof: String?
    switch verdict.proof {
    case .log:
      proof =
        verdict.maker.map { "entry \($0.index) of term \($0.term) wrote it" }
        ?? "the entries of the log do not produce the rows of \(members[wrong].path)"
    case .majority: proof = "most databases have it"
    case .none: proof = nil
    }
    add(
      .rowsDiffer,
      wrong,
      index: verdict.maker?.index,
      revision: Place.Row(difference.revision),
      key: .text(difference.key, limit: 120),
      observed: words.own,
      expected: "\(words.other), as in \(members[right].path)"
        + (proof.map { ": \($0)" } ?? "; it is not known which of the two is right")
    )
    let divergence = MembersReport.Divergence(
      revision: revision,
      key: printable(difference.key, limit: 1024),
      index: verdict.maker?.index,
      term: verdict.maker?.term,
      request: request,
      holdings: verdict.holdings.map { place, holding in
        let pair = RowHolding.words(holding, verdict.holding(place == right ? wrong : right))
        return MembersReport.Divergence.Holding(path: members[place].path, text: pair.own)
      },
      wrongPaths: verdict.proof == .none ? [] : [members[wrong].path],
      proof: proof
    )
    if report.firstDivergence == nil || isFirst(difference.revision) {
      report.firstDivergence = divergence
      firstRevision = difference.revision
    }
  }

  private func isFirst(_ revision: Revision) -> Bool { firstRevision.map { revision < $0 } ?? true }
}

extension RowHolding {
  /// Describes two holdings, with excerpts of the values around the first difference.
  static func words(_ own: RowHolding, _ other: RowHolding) -> (own: String, other: String) {
    guard case .put(let left) = own, case .put(let right) = other else {
      return (own.text, other.text)
    }
    let excerpt = ValueExcerpt(left.value, right.value, limit: 32)
    return (left.text(excerpt.before), right.text(excerpt.after))
  }

  private var text: String {
    switch self {
    case .put(let value): value.text(printable(value.value, limit: 32))
    case .deletion(let key): "deletion of \(printable(key, limit: 120))"
    case .nothing: "no row"
    case .compacted: "no row; a compaction may have removed it"
    case .notReached: "nothing yet"
    }
  }
}

extension KeyValue {
  /// Describes the row, with an excerpt of its value.
  fileprivate func text(_ excerpt: String) -> String {
    let lease = lease == 0 ? "" : ", lease \(hexadecimal(UInt64(bitPattern: lease)))"
    return "put \(printable(key, limit: 120)) version \(version)\(lease), "
      + "\(value.count) bytes: \(excerpt)"
  }
}
