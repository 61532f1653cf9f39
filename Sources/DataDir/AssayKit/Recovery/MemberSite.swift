internal import ByteCoding
internal import DataDirAdvice
internal import DataDirCheck
internal import DataDirComparison
internal import DataDirReading
internal import DataDirRepair
internal import Deployments
internal import EtcdMessages
internal import Findings
internal import SchemaFormat

/// One verified path, with the steps for findings that need neither a repair nor a plan.
struct MemberSite {
  /// The report on it.
  let report: TargetReport
  /// Results for its parts.
  let parts: DirectoryParts
  private var members: [MemberRecord]
  /// The member whose directory this is; nil if the log does not show it and there are several.
  private let owner: MemberRecord?
  /// Whether this member was removed, and the directory of its replacement is also given.
  private var isSucceeded = false

  /// How it is started; nil if that is not known.
  var start: MemberStart?

  /// Takes the facts from a report; nil if it is about a single segment or snapshot.
  init?(_ report: TargetReport) {
    guard let parts = report.parts else { return nil }
    (self.report, self.parts) = (report, parts)
    members = parts.members
    owner = parts.owner ?? (members.count == 1 ? members[0] : nil)
  }

  /// Takes the members from a comparison, whose other directories may know of later changes.
  mutating func learn(from comparison: MembersReport) {
    guard !comparison.isUndecided, !comparison.roster.isEmpty,
      let standing = comparison.members.first(where: { $0.path == report.path })?.standing,
      standing.isMember || standing == .removed
    else { return }
    members = comparison.roster
    isSucceeded = comparison.successor(of: parts) != nil
  }

  /// The path as it was named.
  var path: String { report.path }
  var kind: TargetKind { report.kind }
  /// Whether a finding asks for a change of its files that only a plan can give.
  var needsRepair: Bool { report.findings.contains(where: \.asksForRecovery) }
  /// Path of the data directory; nil if only a part of one was checked.
  var root: String? { parts.layout.rootPath }
  /// The product that runs the member; nil for none.
  var product: RancherProduct? { root.flatMap(RancherProduct.init(owning:)) }
  /// Whether it needs other members for a quorum.
  var needsOthers: Bool { parts.needsOthers }

  /// The path that steps name.
  var directory: String { root ?? parts.layout.path }

  /// Index of the last WAL entry; nil if etcd is running.
  var lastEntry: UInt64? {
    report.isRunning ? nil : parts.wal?.lastValidIndex ?? 0
  }

  /// The path from which a command reads it; a digest has no rows to give.
  var source: String { report.origin == nil ? report.path : parts.layout.path }

  /// `--wal-dir` for a restore in place, which asks where the WAL belongs if it finds none.
  var replacedLogOption: [String] {
    let path = parts.wal == nil ? parts.layout.wal?.path : parts.layout.outerLogPath
    return path.map { ["--wal-dir", $0] } ?? []
  }

  /// Whether it is the database of a member whose WAL was not named; a restore then asks.
  var liesInMember: Bool {
    kind != .dataDir && parts.layout.database.map { ("/" + $0.path).hasSuffix("/snap/db") } == true
  }

  /// Returns the steps for a finding that need no planner; empty if there are none.
  func steps(for finding: Finding) -> [RecoveryStep] {
    let isError = finding.severity == .error
    if isError, finding.isRepairable, let root, parts.isUnstarted {
      return (start?.joinsExisting == true ? joinAnew : nil) ?? [
        .setAside(parts.layout, endingAt: lastEntry, .setEmptyAside, loses: []),
        .allowStart(in: root, .allowFirstStart),
      ]
    }
    let steps: [RecoveryStep]? =
      switch finding.problem {
      case .startFails: addAgain
      case .indexBeyondLog, .memberUnnamed: isError ? restoreCopy : nil
      // A copy that `etcdutl backup` has made serves only after one forced start.
      case .copiedMember:
        root.map { root in
          let start =
            product?.reset(of: root) ?? ["etcd", "--data-dir", root, "--force-new-cluster"]
          return [RecoveryStep(start, .startCopy)]
        }
      case .votersNeverStarted: dropAbsentVoters
      case .noSpaceAlarm: makeSpace
      case .unreachable: defragment
      case .leaseRow where !isError, .termLeftover: delete(at: finding.place)
      case .fileTooShort: isError ? fillBackup : fillDatabase
      case .backupUnsealed, .backupDigest, .backupSize: restoreBackup ?? fillBackup
      case _: nil
      }
    return steps ?? []
  }

  /// What a member does not get that joins with the log of this one.
  var lossOfUnloggedRows: [DataLoss] {
    report.hasUnloggedRows ? [DataLoss(.mayBeLost, .unloggedRows(of: report.path))] : []
  }
}

// MARK: With running members

extension MemberSite {
  /// Returns whether there is no quorum if so many other members have lost their files.
  func lacksQuorum(emptyCount: Int) -> Bool {
    let count = members.count { !$0.isLearner }
    return count > 1 && count - emptyCount <= count / 2
  }

  /// Plans to make the member the only one of its cluster; nil without a data directory.
  var goOnAlone: ShellCommand? {
    root.map { RepairGoal { $0.goesOnAlone = true }.command(for: [$0], in: parts.layout) }
  }

  /// Adds a member again that the cluster removed; its id cannot be used again.
  private var addAgain: [RecoveryStep]? {
    guard let owner = parts.removedOwner, !members.isEmpty, !isSucceeded, let root,
      let goOnAlone
    else { return nil }
    var steps = newMember(owner).replacing(controlOfOthers, isRemoved: true)
    steps[0].hints.append(.ifAlone(goOnAlone))
    if report.isDatabaseSound {
      steps[0].hints.append(.orRestore(ShellCommand.restore(root, to: root + ".restored")))
    }
    return steps
  }

  /// Replaces the member that its deployment names; nil if that shows no other members.
  ///
  /// One that was started empty under its old id would only fail again.
  var joinAnew: [RecoveryStep]? {
    guard let start, !start.otherPeerURLs.isEmpty, let name = start.name else {
      return nil
    }
    var new = newMember(MemberRecord(id: 0, peerURLs: start.peerURLs, name: name))
    new.isKnown = false
    return new.replacing(controlOfOthers)
  }

  /// The owner with an empty directory, and with etcd's defaults for what is not known of it.
  private func newMember(_ owner: MemberRecord) -> NewMember {
    var own = owner
    if own.name.isEmpty { own.name = "default" }
    if own.lacksPeerURL { own.peerURLs = [MemberRecord.defaultPeerURL] }
    // `member replace` removes a later member that has the same peer URL.
    let others = members.filter { $0.id != own.id && $0.peerURLs != own.peerURLs }
    let cluster = (others + [own]).ordered { $0.id < $1.id }
    return NewMember(
      member: own,
      cluster: cluster,
      directory: directory,
      log: parts.layout.logOption,
      losses: lossOfUnloggedRows
    )
  }

  private var controlOfOthers: Control {
    control(of: members.filter { $0.id != owner?.id }, hasPlaceholder: true)
  }

  /// Returns the options for some members, with `--user` if authentication is on.
  ///
  /// Up to 3.5, only the log and the snapshot files have the client URLs, and they may be damaged.
  /// The command then has a placeholder, or else its default endpoint.
  func control(of targets: [MemberRecord], hasPlaceholder: Bool = false) -> Control {
    var urls = targets.flatMap(\.clientURLs)
    let isSecure = (members + targets).flatMap(\.clientURLs).contains { $0.hasPrefix("https:") }
    var hints: [RecoveryStep.Hint] = isSecure ? [.addCertificates] : []
    if urls.isEmpty, hasPlaceholder { (urls, hints) = (["ENDPOINT"], [.replaceEndpoint] + hints) }
    let endpoints = urls.isEmpty ? [] : ["--endpoints=" + urls.joined(separator: ",")]
    // The WAL is only the second choice, because it also has requests that have failed.
    let stored = parts.backend?.auth(.authEnabled).map { $0.value == [1] }
    let hasAuth = stored ?? parts.wal?.lastAuthSwitch ?? false
    guard hasAuth else { return Control(options: endpoints, hints: hints) }
    return Control(options: endpoints + ["--user=root"], hints: [.setPassword] + hints)
  }

  /// Frees space in a cluster that refuses writes because its quota is exceeded.
  private var makeSpace: [RecoveryStep]? {
    guard let backend = parts.backend else { return nil }
    // A learner answers none of these requests.
    let voters = members.filter { !$0.isLearner }
    let one = control(of: owner.map { $0.isLearner ? Array(voters.prefix(1)) : [$0] } ?? [])
    // The alarm would soon return after a compaction and a defragmentation.
    if let percent = report.reclaimablePercent, percent < 10 {
      let disarm = one.command.adding(["alarm", "disarm"])
      return [
        RecoveryStep(
          ["assay", "space", directory],
          .findLargeKeys(percent: percent, disarm: disarm.text)
        )
      ]
    }
    // With several endpoints, `etcdctl` may use a token before another member knows it.
    let isEachAlone = one.options.contains("--user=root") && voters.count > 1
    let defragmentations = (isEachAlone ? voters.map { [$0] } : [voters]).map {
      RecoveryStep(control(of: $0).command.adding(["defrag"]), .defragmentCluster)
    }
    let compaction = RecoveryStep(
      one.command.adding(["compact", "\(backend.revision)"]),
      .compact,
      hints: one.hints,
      loses: [DataLoss(.lost, .history(before: backend.revision))]
    )
    return (backend.revision > backend.finishedCompactRevision ?? 0 ? [compaction] : [])
      + defragmentations + [RecoveryStep(one.command.adding(["alarm", "disarm"]), .disarm)]
  }
}

// MARK: With files that need no repair

extension MemberSite {
  /// Removes the voters that never started, if no other voter can have a write that this one lacks.
  private var dropAbsentVoters: [RecoveryStep]? {
    let started = members.filter { !$0.isLearner && !parts.absentVoters.contains($0) }
    guard let goOnAlone, report.isLogSound, let owner, started == [owner] else { return nil }
    return [RecoveryStep(goOnAlone.adding(["--in-place"]), .dropAbsentVoters)]
  }

  /// Makes a new cluster from the database of a copy, because a start with its log would drop
  /// writes.
  private var restoreCopy: [RecoveryStep]? {
    guard parts.isCopy, report.isDatabaseSound, let root, let backend = parts.backend,
      let database = parts.layout.database?.path
    else { return nil }
    let isDamaged = report.findings.contains { $0.severity == .error && $0.problem.layer == .wal }
    let command = ShellCommand.restore(database, to: root + ".restored")
      .adding(isDamaged ? ["--accept-loss"] : [])
    let later = DataLoss(.mayBeLost, .entriesAfter(backend.consistentIndex ?? 0))
    return [
      RecoveryStep(
        command,
        .restoreCopy(revision: backend.revision),
        loses: isDamaged ? [later] : []
      )
    ]
  }

  /// Defragments the database, which removes its unreachable pages.
  private var defragment: [RecoveryStep]? {
    guard report.isDatabaseSound, let root else { return nil }
    let tool = (report.facts.minor ?? 5) >= 5 ? "etcdutl" : "etcdctl"
    return [RecoveryStep([tool, "defrag", "--data-dir", root], .defragmentFile)]
  }

  /// Copies the database, then deletes the pair at a place.
  private func delete(at place: Place) -> [RecoveryStep]? {
    guard let root, let path = parts.layout.database?.path,
      let deletion = parts.backend?.deletion(at: place)
    else { return nil }
    let isPlain = !deletion.key.isEmpty && deletion.key.allSatisfy { (0x61...0x7a).contains($0) }
    let key =
      isPlain
      ? String(decoding: deletion.key, as: UTF8.self)
      : "0x" + deletion.key.map { hexadecimal(UInt64($0), digits: 2) }.joined()
    let script = ShellCommand(["printf", "delete \(deletion.bucket) \(key)\\ncommit\\n"])
    return [
      RecoveryStep(["cp", "-p", path, root + "/db.before"], .keepDatabase),
      RecoveryStep(
        script.followed(by: .pipe, ["assay", "bolt", "exec", path]),
        .deleteKey(bucket: deletion.bucket)
      ),
    ]
  }

  private var errors: [Problem] { report.findings.filter { $0.severity == .error }.map(\.problem) }

  /// The database size according to the meta page; nil if it overflows.
  private var fullByteCount: UInt64? {
    guard let backend = parts.backend else { return nil }
    let size = backend.pageCount.multipliedReportingOverflow(by: UInt64(backend.pageByteCount))
    return size.overflow ? nil : size.partialValue
  }

  /// Extends the database of a member that was cut off after its last used page.
  private var fillDatabase: [RecoveryStep]? {
    guard root != nil, errors.isEmpty, let path = parts.layout.database?.path, let fullByteCount
    else { return nil }
    // With `>`, the command never shrinks a file that has grown since.
    return [RecoveryStep(["truncate", "-s", ">\(fullByteCount)", path], .extendDatabase)]
  }

  /// Extends a backup that was cut off after its last used page, and restores it.
  private var fillBackup: [RecoveryStep]? {
    guard parts.layout.isSealable, !errors.isEmpty,
      errors.allSatisfy([Problem.backupSize, .fileTooShort].contains),
      let path = parts.layout.database?.path, let backend = parts.backend, backend.rowCount > 0,
      let byteCount = fullByteCount
    else { return nil }
    let whole = path + ".whole"
    return [
      RecoveryStep(["cp", path, whole], .keepBackup),
      RecoveryStep(["truncate", "-s", "\(byteCount)", whole], .extendBackup),
      restore(backup: whole, backend, loses: [DataLoss(.doubtful, .backup(hasDigest: false))]),
    ]
  }

  /// Restores a backup whose digest is missing or does not match.
  private var restoreBackup: [RecoveryStep]? {
    guard parts.layout.isSealable, report.isDatabaseSound, let path = parts.layout.database?.path,
      let backend = parts.backend
    else { return nil }
    let losses = errors.contains(.backupDigest) ? [DataLoss(.lost, .backup(hasDigest: true))] : []
    return [restore(backup: path, backend, loses: losses)]
  }

  private func restore(backup: String, _ backend: BackendFacts, loses: [DataLoss]) -> RecoveryStep {
    RecoveryStep(
      ShellCommand.restore(backup, to: "restored.etcd").adding(["--skip-hash-check"]),
      .restoreBackup(revision: backend.revision),
      loses: loses
    )
  }
}
