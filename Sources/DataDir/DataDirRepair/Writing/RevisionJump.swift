internal import Applying
internal import BackendStore
internal import ByteCoding
internal import ClusterState
internal import DataDirAdvice
internal import DataDirCheck
internal import DataDirReading
internal import Environment
internal import EtcdMessages
internal import Histories
internal import MVCCStore
internal import RepairProof
internal import Replay
internal import SchemaFormat
internal import WALStore

/// The last stage of a repair that may lack acknowledged writes: the revision jumps past them.
///
/// Clients may have seen the lost revisions. If etcd gave them to other writes, a watch from one of
/// them would get the wrong events. The entries that the database lacks are applied first, because
/// their transactions compare the old revisions. A new WAL then begins after them.
struct RevisionJump: Sendable {
  /// The revision of the result.
  let revision: Int64
  /// A bound for the revision before the jump.
  let lastRevisionMax: Int64
  /// The entries that are applied first; nil for none.
  let pending: ClosedRange<UInt64>?
  /// The members before these entries, and the WAL that would have them.
  private let log: ContinuedLog
  private let entries: EntrySequence
  private let choices: ApplyChoices
  private let lastIndex: UInt64
  private let v2: V2History

  /// Adds the jump to a plan for the only voter that is not proven to be whole.
  ///
  /// A result that is put together from keys has its revision already.
  ///
  /// - Throws: ``RepairRefusal`` if no new WAL can be made; `FileError`.
  static func add(to plan: inout RepairPlan, _ input: RepairInput) throws {
    guard case .repair(let steps, let promise) = plan.verdict, let proof = plan.proof,
      plan.losesData, plan.basis?.isAlone == true, plan.state == .latest,
      plan.report.kind == .dataDir, !input.goal.keepsRevision
    else { return }
    let log =
      try plan.log
      ?? LogContinuation(input, MembershipChange(input)).continuedLog(
        after: DatabaseChoice(promise)
      ).0
    let (applied, last) = (promise.consistentIndex, max(promise.consistentIndex, promise.lastIndex))
    let lastRevisionMax = promise.revision + Int64(clamping: last - applied)
    let jump = RevisionJump(
      revision: try revision(above: promise.revision, input),
      lastRevisionMax: lastRevisionMax,
      pending: applied < last ? applied + 1...last : nil,
      log: log,
      entries: proof.entries,
      choices: plan.applyChoices,
      lastIndex: max(last, lastIndex(in: input)),
      v2: applied < last ? try V2History(of: input.related, through: last) : log.v2
    )
    let index = jump.lastIndex + 1
    let added: [RepairStep?] = [
      jump.pending.map(RepairStep.applyEntries), .jump(to: jump.revision),
      .newLog(after: index, entryCount: 0, areOwn: true),
    ]
    plan.jump = jump
    plan.verdict = .repair(
      steps.filter(\.outlastsJump) + added.compactMap { $0 },
      RepairPromise(consistentIndex: index, lastIndex: index, revision: jump.revision)
    )
  }

  /// Returns the highest index that a WAL or a database of the history shows.
  static func lastIndex(in input: RepairInput) -> UInt64 {
    let marks =
      ([input.parts] + input.peers.map(\.parts)).flatMap {
        [$0.wal?.lastKnownIndex, $0.backend?.consistentIndex]
      } + [input.related.own.consistentIndex]
    return marks.compactMap { $0 }.filter { $0 < WALReport.indexBound }.max() ?? 0
  }

  /// Returns the revision after a jump from one, and from all that a source or a request shows.
  ///
  /// These show an earlier jump, also if the rows since then are lost.
  static func revision(above revision: Int64, _ input: RepairInput) throws -> Int64 {
    let stored = ([input.parts] + input.peers.map(\.parts)).compactMap(\.backend?.revision)
    let named =
      try (input.parts.wal?.compactions.map(\.revision) ?? [])
      + input.related.own.log().writes.compactMap(\.expectedRevision)
      + input.related.relatives.map { try $0.source.revision() }
    // A request can name any number.
    let known =
      (stored + [revision]).filter { $0 < .max / 2 }
      + named.filter { $0 < MemberCommands.plausibleRevisionBound }
    return (known.max() ?? 0) + MemberCommands.revisionBump
  }

  /// Applies the entries to a written database, and raises its revision.
  ///
  /// - Returns: The WAL that continues the database.
  /// - Throws: `FileError`, `ApplyError`, or ``RepairError/logChanged``.
  func carryOut(on path: String, of files: any WritableFileSystem) throws -> ContinuedLog {
    func setMembers(_ members: Membership) -> DatabaseChange {
      .replaceMembers(members, hasConfState: log.release != .v3_4)
    }
    var members = log.membership
    if let pending {
      try [setMembers(members)].apply(to: path, of: files)
      members = try apply(pending, to: path, of: files)
    }
    let next = log.applied(through: lastIndex, members: members, v2: v2)
    let term = log.release == .v3_4 ? nil : next.start.term
    try [
      .bump(to: revision), .setPosition(index: next.start.index, term: term), setMembers(members),
    ]
    .apply(to: path, of: files)
    return next
  }

  /// Returns the members after the entries.
  private func apply(
    _ pending: ClosedRange<UInt64>,
    to path: String,
    of files: any WritableFileSystem
  )
    throws -> Membership
  {
    let start = pending.lowerBound - 1
    try [DatabaseChange.setPosition(index: start, term: nil)].apply(to: path, of: files)
    var options = choices.options
    options.keepsLastVoter = true
    let machine = try StateMachine(
      in: files,
      path: path,
      options,
      arbiter: choices.arbiter(after: start)
    )
    // The database and its transactions refer to each other; closing it breaks the cycle.
    defer { _ = Result { try machine.close() } }
    let last = try entries.forEach(after: start, through: pending.upperBound) { entry, data in
      if entry.type == .normal || !log.dropsMemberChanges { try machine.replay(entry, data) }
    }
    guard last == pending.upperBound else { throw RepairError.logChanged }
    try machine.commit()
    var members = log.membership
    members.members = machine.cluster.members
    members.removed = machine.cluster.removed
    members.version = machine.cluster.version?.description ?? members.version
    return members
  }
}

extension RepairStep {
  /// Whether it is still needed if the revision jumps, and the WAL begins anew.
  fileprivate var outlastsJump: Bool {
    switch self {
    case .newLog, .cutTail, .dropSegments, .compact: false
    case _: true
    }
  }
}
