internal import Applying
internal import DataDirAdvice
internal import DataDirCheck
internal import DataDirReading
internal import Environment
internal import EtcdMember
internal import Findings
internal import MVCCStore
internal import RaftCore
internal import Replay

/// Checks the verdicts of `assay verify` on disks whose history is known.
struct DiskCheck {
  private let host: Host

  init(_ host: Host) { self.host = host }

  /// Requires that the disk, which had no storage faults, has no errors.
  ///
  /// - Parameter replays: Whether the rows are compared with a replay of the log, too.
  /// - Returns: False if there is no log yet, and so nothing to verify.
  /// - Throws: ``BrokenClusterLaw``
  func requireSound(replays: Bool) throws -> Bool {
    let disk = host.files.afterKill()
    guard try disk.exists("/member/wal") else { return false }
    // Two errors are right: a removed member does not start, and one that has just joined knows no
    // voter.
    let report = try report(on: disk, replays: replays)
    var errors = report.findings.filter { $0.severity == .error }
    if report.relevantStart.last?.outcome == .removed {
      errors.removeAll { $0.problem == .startFails }
    }
    if try hasLostReserve(disk) { errors.removeAll { $0.problem == .truncated } }

    if case .join = host.options.start { errors.removeAll { $0.problem == .noVoter } }
    try ClusterLaw.soundDisks.require(
      errors.isEmpty,
      "verify says of \(host.name): \(errors.map(Self.text).joined(separator: "; "))"
    )
    return true
  }

  /// Requires a finding about a damaged disk, if the rules of ``DiskDamage`` demand one.
  ///
  /// - Parameters:
  ///   - damaged: The damaged disk.
  ///   - path: The damaged file; nil after a lost sync.
  ///   - damage: Description of the damage.
  ///   - intact: The disk without the damage.
  /// - Returns: What came of the damage.
  /// - Throws: ``BrokenClusterLaw``
  func requireReport(
    on damaged: InMemoryFileSystem,
    at path: String?,
    _ damage: String,
    intact: InMemoryFileSystem
  ) throws -> ClusterCount {
    let known = try report(on: intact).findings.map(Self.text)
    let report = try report(on: damaged)
    if report.findings.contains(where: { $0.severity != .notice && !known.contains(Self.text($0)) })
    {
      return .reportedDamage
    }
    let expected = try state(afterStartOn: intact)
    let consequence: String
    do {
      let found = try state(afterStartOn: damaged)
      if found == expected { return .harmlessDamage }
      if path == nil || path == DiskDamage.databasePath && !report.unproven.isEmpty {
        return .unprovableDamage
      }
      consequence = "starts with \(found), not with \(expected)"
    } catch let error as MemberError {
      consequence = "does not start: \(error.message)"
    }
    throw BrokenClusterLaw(
      law: .damageFound,
      evidence:
        "the disk of \(host.name) \(damage); verify is silent, but the member \(consequence)"
    )
  }

  /// Whether a crash has left the last segment without the zeros that were reserved for it.
  ///
  /// etcd cuts that file and reserves it again at each start, and its last write goes beyond the
  /// reserve. A crash at these moments leaves the very bytes that a truncation leaves.
  private func hasLostReserve(_ disk: InMemoryFileSystem) throws -> Bool {
    guard let last = try WALDirectory(fileSystem: disk, path: "/member/wal").segments.last else {
      return false
    }
    let end = try disk.open(last.path).bytes(at: last.byteCount - 16, byteCount: 16)
    return last.byteCount != host.options.segmentByteCount || end.contains { $0 != 0 }
  }

  private func report(on disk: InMemoryFileSystem, replays: Bool = true) throws -> TargetReport {
    replays
      ? try ReplayAudit(disk).verify("").report
      : try Verifier(disk, runner: SerialRunner()).verify("")
  }

  private static func text(_ finding: Finding) -> String {
    "\(finding.problem.id) \(finding.observed), expected \(finding.expected)"
  }

  /// Starts a member on a disk, and describes what it remembers.
  private func state(afterStartOn disk: InMemoryFileSystem) throws -> String {
    let member = try Member(in: disk, "", host.options, now: host.clock.instant(at: 0))
    let (raft, machine) = (member.summary, member.machine)
    let text =
      "term \(raft.term), vote \(raft.vote), last entry \(raft.lastIndex), "
      + "revision \(machine.revision), hash \(try machine.hashKV())"
    try machine.close()
    return text
  }
}
