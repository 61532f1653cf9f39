internal import ByteCoding
internal import DataDirCheck
internal import DataDirReading
internal import EtcdMessages
internal import Findings
internal import ProtoWire

/// Predicts how a release starts on a directory, in the steps of the upstream code.
///
/// Each step uses the results for the parts, and either continues or ends the start. Files that the
/// server would create or rename are taken into account, but nothing is written.
///
/// > Source: upstream `server/etcdserver/bootstrap.go`; in 3.5 and before `etcdserver/server.go`,
/// > `NewServer`.
struct StartSequence {
  /// The release.
  let release: StartRelease
  /// Results for the parts.
  let parts: DirectoryParts
  /// Findings about the single parts.
  let findings: [Finding]
  /// Conditions of the forecast.
  var assumptions: [StartAssumption] = []

  /// Prepares the forecast for a release.
  init(_ release: StartRelease, _ parts: DirectoryParts, _ findings: [Finding]) {
    self.release = release
    self.parts = parts
    self.findings = findings
  }

  /// Records that the server reads from each segment; nil if it does not see a log.
  private var traces: [SegmentTrace]? {
    guard let wal = parts.wal else { return nil }
    let hasSegment = !wal.segments.isEmpty || wal.foreignNames.contains { $0.hasSuffix(".wal") }
    return hasSegment ? wal.traces : nil
  }

  /// Returns how the start ends.
  mutating func run() -> StartOutcome {
    do throws(StartEnd) {
      try openDatabase()
      guard let traces else { return try startWithoutLog() }
      guard !traces.isEmpty else { throw .refuses("wal: file not found") }
      let snapshot = try chooseSnapshot(traces)
      let index = try recoverDatabase(snapshot)
      try validateSchema()
      let start = LogAtStart.Start(index: snapshot?.index ?? 0, term: snapshot?.term ?? 0)
      let log = try LogAtStart(traces, from: start, release)
      // 3.7 needs a snapshot record; the empty one at the beginning of every log is enough.
      if release.line >= .v3_7, snapshot == nil { throw .panics("invalid memory address") }
      let owner = try restartRaft(log)
      let members = try recoverMembers(snapshot, log, owner: owner, consistentIndex: index)
      try restoreContent(hasSnapshot: snapshot != nil)
      try applyEntries(log)
      let outcome = serve(log, members, owner: owner, consistentIndex: index)
      if findings.contains(where: { $0.problem == .diskFull }) { assumptions.append(.freeSpace) }
      return outcome
    } catch {
      return error.outcome
    }
  }

  /// Starts raft, for which the member's id and the hard state must fit the entries.
  ///
  /// - Returns: The member's id.
  private func restartRaft(_ log: LogAtStart) throws(StartEnd) -> UInt64 {
    let bytes = log.metadata ?? []
    guard let metadata = MemberMetadata(ifValid: bytes) else {
      throw .panics("unmarshal should never fail")
    }
    guard metadata.nodeID != 0 else {
      throw .panics("cannot use none as id")
    }
    let commit = log.state.commit
    let isEmpty = commit == 0 && log.state.term == 0 && log.state.vote == 0
    guard isEmpty || (commit >= log.start.index && commit <= log.lastIndex) else {
      throw .panics("state.commit \(commit) is out of range [\(log.start.index), \(log.lastIndex)]")
    }
    return metadata.nodeID
  }
}

/// Why a start fails.
enum StartEnd: Error, Equatable, Sendable {
  /// The server ends with an error.
  case refuses(String)
  /// The server panics.
  case panics(String)
  /// The server hangs without a message, because a lease does not decode.
  case hangsOverLease

  /// A member that publishes its name is not in the member list.
  static let unknownMember = StartEnd.panics("failed to update; member unknown")

  /// The same end as an outcome in a forecast.
  var outcome: StartOutcome {
    switch self {
    case .refuses(let message): .refuses(message)
    case .panics(let message): .panics(message)
    case .hangsOverLease: .lacks(.hangsOverLease)
    }
  }
}
