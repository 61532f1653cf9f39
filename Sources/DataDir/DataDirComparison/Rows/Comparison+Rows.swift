internal import ByteCoding
internal import DataDirCheck
internal import DataDirReading
internal import Environment
internal import EtcdMessages
internal import Findings
internal import Histories
internal import SchemaFormat

extension MemberComparer {
  /// Compares the rows of all databases of the cluster.
  func compareRows(_ state: inout Comparison) throws {
    var sides: [RowSide] = []
    for position in state.members.indices where state.hasComparableRows(position) {
      let member = state.members[position]
      guard let database = member.database else { continue }
      guard database.isWhole, !member.reader.damage.lacksRestoredData else {
        state.report.addUnproven("the rows of \(member.path): its database is damaged")
        continue
      }
      sides.append(RowSide(position: position, source: member.reader, revision: database.revision))
    }
    guard sides.count > 1 else { return }
    let differences = try sides.areAllEqual() ? [] : sides.differences()
    let faultCount = state.faults.count
    for difference in differences { try state.setAsideSources(beforeRepairOf: difference, sides) }
    if state.faults.count > faultCount { return try compareRows(&state) }
    state.noteRevision(sides, isSame: differences.isEmpty)
    for difference in differences { try judge(difference, sides, &state) }
  }

  /// Decides which side of a difference is wrong, and reports it.
  private func judge(_ difference: RowDifference, _ sides: [RowSide], _ state: inout Comparison)
    throws
  {
    let (positions, revision) = (
      [difference.sides.first, difference.sides.second], difference.row.revision
    )
    let both = positions.compactMap { position in sides.first { $0.position == position } }
    let holdings = try both.map { try $0.holding(at: revision) }
    let logged = state.memberWithLog(for: positions).map { state.members[$0] }
    var evidence: [RowMakers.Evidence] = []
    // That an entry has made a row does not show whether a compaction had to remove it.
    if let logged, !holdings.contains(.compacted) {
      let makers = try RowMakers(log: logged.reader, both[0].source, both[1].source)
      evidence = holdings.map { $0.row.map(makers.evidence) ?? .unknown }
    }
    let all = try sides.map { ($0.position, try $0.holding(at: revision)) }
    var verdict = RowVerdict(
      difference,
      evidence: evidence,
      holdings: all,
      isSound: zip(positions, holdings).map { state.trusts($1, of: $0, among: all) },
      mayVote: try !both[0].source.hasLeft(both[1].source)
    )
    if let index = verdict.index, let logged {
      (verdict.term, verdict.request) = (
        logged.log?.term(at: index), try request(at: index, of: logged)
      )
    }
    let named = verdict.holdings.first {
      $1.row?.content.key == difference.row.content.key && $1.pair != nil
    }
    let holder = holdings[0].row?.isSame(as: difference.row) == true ? both[0] : both[1]
    let key = try named?.holding.pair?.key ?? holder.source.name(of: difference.row)
    // Copies of one history agree at their last common revision. Skip a corrupt last row.
    let ends = try both.map { try $0.revision - ($0.source.lastPut()?.isIntact == false ? 1 : 0) }
    let last = Revision(main: min(ends[0], ends[1]))
    let rows = try both.map { try $0.holding(at: last) }
    let agreesAgain = last.main > revision.main && rows[0] == rows[1] && rows[0].row != nil
    let rivalCount = state.rivals.count
    state.take(verdict, at: revision, key: key, agreesAgain: agreesAgain)
    if state.rivals.count > rivalCount, verdict.proof == .none,
      try SourceRelation(both[0].source, both[1].source).kind == .same
    {
      state.disputedCopyCount += 1
    }
  }

  /// Describes the request of an entry; nil if the log is on another host.
  private func request(at index: UInt64, of member: ComparedMember) throws(FileError) -> String? {
    guard !member.reader.isFar, let path = member.parts.layout.wal?.path else { return nil }
    var request: String?
    var entries = LogEntries(try WALDirectory(fileSystem: fileSystem, path: path), in: fileSystem)
    try entries.forEach(progress: progress) { entry, payload in
      if entry.index == index { request = payload.textWithoutValues }
      return entry.index > index
    }
    return request
  }
}

extension [RowSide] {
  /// Returns whether all databases have the same rows, comparing each backup only with the next.
  ///
  /// That is enough if their compact revisions never decrease. A later backup then has no old row
  /// that an earlier one has already compacted.
  fileprivate func areAllEqual() throws -> Bool {
    let backups = indices.filter { self[$0].source.isSealed }.ordered {
      (self[$0].revision, self[$0].compactRevision) < (self[$1].revision, self[$1].compactRevision)
    }
    let isChain = zip(backups, backups.dropFirst()).allSatisfy {
      self[$0].compactRevision <= self[$1].compactRevision
    }
    return try ComparedPairs.among(count, chain: isChain ? backups : []).allSatisfy {
      try self[$0].difference(from: self[$1]) == nil
    }
  }

  /// One difference for each database that differs from the reference, which is the one that equals
  /// the most others.
  ///
  /// An old reference equals databases that differ after its end, so these are compared in turn.
  ///
  /// - Throws: `FileError` if a database cannot be read.
  fileprivate func differences() throws -> [RowDifference] {
    var found: [[RowDifference?]] = []
    for first in indices {
      found.append(
        try indices.map { second in
          second < first
            ? found[second][first]
            : second == first ? nil : try self[first].difference(from: self[second])
        }
      )
    }
    var (open, differences) = ([Int](indices), [RowDifference]())
    let forks = try indices.map { side in
      try indices.filter {
        try found[side][$0] != nil && self[side].source.hasLeft(self[$0].source)
      }
    }
    func conflictCount(_ side: Int) -> Int {
      let others = open.filter { found[side][$0] != nil }
      return others.isEmpty ? -1 : others.count { !forks[side].contains($0) }
    }
    while let reference = open.min(by: { conflictCount($0) < conflictCount($1) }) {
      for side in open {
        guard var difference = found[reference][side] else { continue }
        difference.sides = (self[reference].position, self[side].position)
        differences.append(difference)
      }
      let isFirst = open.count == count
      open.removeAll { $0 == reference || found[reference][$0] != nil }
      guard isFirst else { continue }
      for one in open {
        for other in open where try found[one][other] != nil && areBranches(one, other) {
          (found[one][other], found[other][one]) = (nil, nil)
        }
      }
    }
    return differences
  }

  /// Whether a backup is of another history, as some in a folder are after any restore.
  private func areBranches(_ one: Int, _ other: Int) throws -> Bool {
    let both = (self[one].source, self[other].source)
    guard both.0.layout.isSealable || both.1.layout.isSealable else { return false }
    let (member, backup) = both.0.layout.isSealable ? (both.1, both.0) : both
    let relation = try SourceRelation(member, backup)
    return try relation.kind != .same && !relation.forks(backup, insideLogOf: member)
  }
}

extension SourceReader {
  /// Whether this member has another history than a backup; no number of backups then outvotes it.
  fileprivate func hasLeft(_ backup: SourceReader) throws -> Bool {
    guard layout.kind == .dataDir, backup.layout.isSealable else { return false }
    return try SourceRelation(self, backup).isConflict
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
  let holdings: [(position: Int, holding: RowHolding)]
  /// Position of the directory that is probably right.
  private(set) var right: Int
  /// Position of the directory that is probably wrong.
  private(set) var wrong: Int
  /// The proof.
  private(set) var proof = Proof.none
  /// Index of the entry that wrote the revision; nil if the log does not show it.
  private(set) var index: UInt64?
  /// Term and request of that entry.
  var term: UInt64?
  var request: String?

  /// Decides by the log, or else by the majority of the databases.
  init(
    _ difference: RowDifference,
    evidence: [RowMakers.Evidence],
    holdings: [(position: Int, holding: RowHolding)],
    isSound: [Bool],
    mayVote: Bool
  ) {
    self.holdings = holdings
    (right, wrong) = difference.sides
    if evidence.count == 2 {
      switch (evidence[0], evidence[1]) {
      case (.made(let entry), .refuted), (.made(let entry), .unknown):
        // The rows of this side fit the log, and those of the other do not.
        index = entry
        proof = .log
      case (.refuted, .made(let entry)), (.unknown, .made(let entry)):
        index = entry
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
    // Blame the value with a zeroed sector first, although that proves nothing.
    if holding(right).zeroCount >= holding(wrong).zeroCount + 256 { swap(&right, &wrong) }
    guard mayVote else { return }
    let votes = [right, wrong].map { side in
      let own = holdings.first { $0.position == side }?.holding
      return holdings.count { $0.holding == own }
    }
    guard votes[0] != votes[1] else { return }
    proof = .majority
    if votes[0] < votes[1] { swap(&right, &wrong) }
  }

  /// What a directory holds at the revision.
  func holding(_ position: Int) -> RowHolding {
    holdings.first { $0.position == position }?.holding ?? .nothing
  }
}

extension Comparison {
  /// Whether a database belongs to the cluster, so that its rows must be the same.
  func hasComparableRows(_ position: Int) -> Bool {
    guard faults[position] == nil else { return false }
    switch grouping.standings[position] {
    case .voter, .learner, .olderCopy, .sameCopy, .removed, .unknown: return true
    case .secondHistory, .otherHistory, .foreign: return false
    case .database: return grouping.positions.isEmpty || listsKnownMember(position)
    }
  }

  /// Whether a database lists a member of the cluster, as a backup that was taken from it does.
  func listsKnownMember(_ position: Int) -> Bool {
    let own = (members[position].database?.pairs(.members) ?? []).map {
      String(decoding: $0.key, as: UTF8.self)
    }
    return !Set(grouping.roster.members.map(\.idText)).isDisjoint(with: own)
  }

  /// Whether a row has a vote; in a database with wrong rows, a sound source must have it too.
  fileprivate func trusts(_ holding: RowHolding, of position: Int, among all: [(Int, RowHolding)])
    -> Bool
  {
    guard !members[position].hasSoundDatabase else { return true }
    let damage = members[position].reader.damage
    return holding.row?.isIntact == true && !damage.isMixed && !damage.contradictsLog
      && all.contains { $1 == holding && members[$0].hasSoundDatabase }
  }

  /// The best log to check some databases: of the logs that reach their consistent indexes, the one
  /// that begins first.
  fileprivate func memberWithLog(for positions: [Int]) -> Int? {
    let applied = positions.map { members[$0].appliedIndex }.max() ?? 0
    return grouping.positions.filter { position in
      faults[position] == nil && members[position].log?.lastIndex ?? 0 >= applied
    }.min {
      (members[$0].log?.firstIndex ?? .max, $0) < (members[$1].log?.firstIndex ?? .max, $1)
    }
  }

  fileprivate mutating func noteRevision(_ sides: [RowSide], isSame: Bool) {
    let revision = sides.map(\.revision).min()
    report.commonRevision = revision
    report.isCommonRevisionCompacted = sides.contains { $0.source.compactRevision > revision ?? 0 }
    guard isSame else { return }
    let last = sides.first { $0.revision == revision }
    report.commonHash = last.flatMap { members[$0.position].facts.hashKV }
  }

  /// Reports a difference, and marks the wrong directory as unusable for a recovery.
  ///
  /// A majority decides only between copies of one history, which have the same rows again after
  /// the difference.
  fileprivate mutating func take(
    _ verdict: RowVerdict,
    at row: Revision,
    key: [UInt8],
    agreesAgain: Bool
  ) {
    let (right, wrong) = (verdict.right, verdict.wrong)
    let revision = row.description
    faults[wrong] = "its rows are wrong from revision \(revision) on"
    let isRefuted = verdict.proof == .log || !members[wrong].hasSoundDatabase
    if !isRefuted, verdict.proof == .none || !agreesAgain { addRival(wrong) }
    let model = verdict.holding(right)
    let proof: String?
    switch verdict.proof {
    case .log:
      proof =
        verdict.index.map { "entry \($0) of term \(verdict.term ?? 0) wrote it" }
        ?? "the entries of the WAL do not produce the rows of \(members[wrong].path)"
    case .majority: proof = "most databases have it"
    case .none: proof = nil
    }
    add(
      .rowsDiffer,
      wrong,
      index: verdict.index,
      revision: Place.Row(row),
      key: .text(key, limit: 120),
      observed: verdict.holding(wrong).text(beside: model),
      expected: "\(model.text), as in \(members[right].path)"
        + (proof.map { ": \($0)" } ?? "; it is not known which of the two is right"),
      consequence: members[wrong].parts.layout.kind == .backup && !grouping.positions.isEmpty
        ? "a restore of this backup gives other data than the members have; if it is of an earlier "
          + "cluster or an abandoned history, verify again without it" : nil
    )
    let divergence = MembersReport.Divergence(
      revision: revision,
      key: printable(key, limit: 1024),
      index: verdict.index,
      term: verdict.term,
      request: verdict.request,
      holdings: verdict.holdings.map { position, holding in
        MembersReport.Divergence.Holding(
          path: members[position].path,
          text: holding.text(beside: model)
        )
      },
      wrongPaths: verdict.proof == .none ? [] : [members[wrong].path],
      proof: proof
    )
    if report.firstDivergence == nil || isFirst(row) {
      report.firstDivergence = divergence
      firstRevision = row
    }
  }

  private func isFirst(_ revision: Revision) -> Bool { firstRevision.map { revision < $0 } ?? true }
}

extension RowHolding {
  /// Describes it, and where its value differs from that of another holding.
  fileprivate func text(beside other: RowHolding) -> String {
    guard let own = pair?.value, let theirs = other.pair?.value, row?.isTombstone == false,
      other.row?.isTombstone == false, own != theirs
    else { return text }
    return text + ", another value from byte \(zip(own, theirs).prefix { $0 == $1 }.count) on"
  }

  /// Number of zero bytes in the value.
  fileprivate var zeroCount: Int { pair?.value.count { $0 == 0 } ?? 0 }

  fileprivate var text: String {
    switch self {
    case .row(let row, let pair?):
      row.isTombstone
        ? "deletion of \(printable(pair.key, limit: 120))"
        : pair.text
    case .row(let row, nil):
      "\(row.isTombstone ? "deletion" : "put") of #\(hexadecimal(row.content.key, digits: 16)), "
        + "checksum \(hexadecimal(UInt64(row.sum.crc), digits: 8))"
    case .nothing: "no row"
    case .compacted: "no row; a compaction may have removed it"
    case .notReached: "nothing yet"
    }
  }
}

extension KeyValue {
  /// Describes the row; people share reports, so its value is left out.
  fileprivate var text: String {
    let lease = lease == 0 ? "" : ", lease \(hexadecimal(UInt64(bitPattern: lease)))"
    return "put \(printable(key, limit: 120)) version \(version)\(lease), "
      + counted(value.count, "byte")
  }
}
