internal import ByteCoding
internal import DataDirAdvice
internal import DataDirCheck
internal import DataDirComparison
internal import DataDirReading
internal import DataDirRepair
internal import DataDirWriting
internal import Deployments
internal import Environment
internal import Findings
internal import Histories
internal import RemoteFiles
internal import Replay
internal import SystemIO
internal import Unpacking

/// The order of a verification: each path alone, all of them together, and then the recovery.
extension Assay {
  func verification(_ member: DeployedPaths, _ options: VerifyOptions) throws -> Verification {
    let view = frozenFiles ?? FrozenFileSystem(fileSystem)
    return try view.repeatingAfterChange(progress: progress) {
      try verification(member, options, in: view)
    }
  }

  private func verification(
    _ member: DeployedPaths,
    _ options: VerifyOptions,
    in view: FrozenFileSystem
  ) throws -> Verification {
    let replays = options.replays
    var result = Verification([])
    (result.remarks, result.failures) = (member.remarks, member.failures)
    var replay = try checkEach(member, in: view, replays: replays, into: &result)
    result.notes += member.notes
    let alone = result.reports
    for position in alone.indices {
      EmptyBackup.allow(in: &result.reports[position], among: alone)
      result.reports[position].acceptAsNewMember(among: alone)
      result.reports[position].refuseAsNewMember(among: alone)
    }
    let (files, runner) = (SectorSkippingFileSystem(view), ThreadRunner())
    var comparison: MembersReport?
    if result.reports.count(where: { $0.parts != nil }) > 1 {
      var sources = try result.reports.compactMap {
        try SourceReader($0, on: files, runner: runner, progress: progress)
      }
      if replays { try compareWithBackup(&sources, &result.reports, on: files) }
      comparison = try MemberComparer(files, progress: progress).compare(sources)
      comparison?.unproven += result.failures.map { "what is missing here: \($0)" }
      result.histories = try SourcePairs(sources)
    }
    let planner = RepairPlanner(view, runner: runner, progress: progress)
    var setting = replays ? Recovery.Setting(planner, replay: replay.take()) : Recovery.Setting()
    setting.fetch = { report in
      try check(
        report.path,
        walDirectory: report.parts?.layout.outerLogPath,
        replays: true,
        on: view
      ).report
    }
    setting.goal.flags = member.flags
    setting.goal.member = member.record
    setting.goal.deploymentOptions = member.deployment?.options ?? []
    try supervise(member, options, &result, &setting)
    setting.hosts = try otherHosts(result.reports, member.paths)
    setting.hostOptions = hostOptions(for: member.paths)
    (setting.areOthersLost, setting.backup) = (options.areOthersLost, options.backup)
    setting.gaps = result.gaps
    setting.copies = member.copies
    setting.histories = result.histories
    setting.unpacking = unpacking
    setting.setAsidePaths = fileSystem.setAsidePaths
    setting.progress = progress
    let recovery = try Recovery(of: result.reports, comparison: comparison, setting)
    (result.reports, result.comparison) = (recovery.reports, recovery.comparison)
    result.plan = recovery.plan
    member.forecastStart(in: &result, on: fileSystem)
    return result
  }

  /// Finds out how the members are started, and what earlier runs have left unfinished.
  private func supervise(
    _ member: DeployedPaths,
    _ options: VerifyOptions,
    _ result: inout Verification,
    _ setting: inout Recovery.Setting
  ) throws {
    // A lone member that runs without a finding needs no step, and its check may run each minute.
    let isWell =
      member.paths.count == 1 && !options.areOthersLost
      && result.reports.first.map {
        $0.isRunning && $0.findings.isEmpty && $0.parts?.needsOthers != true
      } == true
    setting.supervision = try MemberStarts(assay: self, member: member).supervision(
      of: result,
      searches: !isWell
    )
    setting.supervision.endpoints = options.endpoints
    setting.supervision.certificateOptions = options.certificateOptions
    result.work = try UnfinishedWork(result, setting.supervision, on: fileSystem)
    result.gaps.replacing = result.work.replacing
    for (directory, start) in setting.supervision.starts.sorted(by: { $0.key < $1.key }) {
      guard let product = start.product, let words = start.keep else { continue }
      result.remarks.append(
        "\(shown(directory)): at its next start, \(product) sets this directory aside, because "
          + "the member was removed; to keep it, first run `\(ShellCommand(words).text)`"
      )
    }
  }

  /// Notes a local data directory without a database, if a server still has the deleted one open.
  private func lookForDeletedDatabase(of path: String, _ gaps: inout PathGaps) throws {
    guard RemotePath(path) == nil, !fileSystem.isUnpacked(path) else { return }
    let root = path.trimmingSlashes
    guard try fileSystem.exists(root.parentDirectory) else { return }
    let real =
      try fileSystem.exists(root)
      ? fileSystem.realPath(root)
      : fileSystem.realPath(root.parentDirectory) + "/" + (root.split(separator: "/").last ?? "")
    if let file = DeletedFile.openPath(of: real + "/member/snap/db") {
      gaps.deleted.append((path, file))
    }
  }

  /// Checks a member against a backup; does nothing if the paths belong to several members.
  private func compareWithBackup(
    _ sources: inout [SourceReader],
    _ reports: inout [TargetReport],
    on files: any FileSystem
  ) throws {
    let members = reports.indices.filter { reports[$0].kind == .dataDir }
    guard Set(members.map { reports[$0].facts.memberID }).count == 1, members.count < sources.count,
      let position = sources.firstIndex(where: { $0.path == reports[members[0]].path })
    else { return }
    let own = sources[position]
    let backup = try BaseBackup(RelatedSources(own, sources.filter { $0 !== own }))
    (sources[position], reports[members[0]]) = try ReplayAudit(
      files,
      runner: ThreadRunner(),
      progress: progress
    )
    .compare(own, with: backup)
  }

  /// Adds the report on each path, and returns the replay of the only one if a repair can use it.
  private func checkEach(
    _ member: DeployedPaths,
    in view: FrozenFileSystem,
    replays: Bool,
    into result: inout Verification
  ) throws -> FinishedReplay? {
    var paths = member.paths
    let digests = try Digest.take(from: &paths, on: fileSystem)
    func log(of position: Int) -> String? { position == 0 ? member.walDirectory : nil }
    if let log = log(of: 0), !member.isLogOfDeployment, paths.first.flatMap(RemotePath.init) == nil
    {
      try requireLogDirectory(log, of: member.paths[0])
    }
    for (position, path) in paths.enumerated() {
      beginRemoteCheck(path, walDirectory: log(of: position), replays: replays)
    }
    let need: FactNeed =
      keepsFacts || member.paths.count > 1 ? .always : replays ? .ifDamaged : .never
    var (replay, checkCount, found) = (
      FinishedReplay?.none, 0, [(given: String, report: TargetReport)]()
    )
    for (position, path) in paths.enumerated() {
      do {
        let log = try log(of: position) ?? deployedLog(of: path)
        let report =
          try reportOrGap(path, walDirectory: log, replays: replays)
          ?? view.report(path, walDirectory: log, progress: progress) {
            // Drop the earlier replay: it uses much memory, and a running member has changed since.
            replay = nil
            let found = try check(
              path,
              walDirectory: log,
              replays: replays,
              keepingFacts: need,
              on: view
            )
            checkCount += 1
            if checkCount == 1, paths.count == 1 { replay = found.replay }
            return found.report
          }
        if report.path != path, report.path + "/" != path {
          result.namedPaths[report.path] = path
          result.notes.append("\(path): checked \(report.path) in it")
        }
        if report.kind == .dataDir, report.parts?.backend == nil {
          try lookForDeletedDatabase(of: path, &result.gaps)
        }
        found.append((path, report))
      } catch let error as FileError {
        // A missing directory cannot hold later writes, so the plan need not wait for it.
        if case .notFound = error {
          if position == 0, paths.count > 1, !path.sharesExtension(with: paths.dropFirst()) {
            result.gaps.missing.append(path)
            result.gaps.empty.append(path)
          }
          try lookForDeletedDatabase(of: path, &result.gaps)
        } else {
          result.gaps.unread.append(path)
        }
        result.failures.append(error.messageWithHint)
      } catch let error as NotEtcd {
        try noteGap(at: path, error, of: member, among: paths.count, in: &result)
      }
    }
    try add(found, and: digests, inOrderOf: member.paths, in: view, to: &result)
    return replay
  }

  /// Notes a path that is not of etcd; it may be the empty directory of a member.
  private func noteGap(
    at path: String,
    _ error: NotEtcd,
    of member: DeployedPaths,
    among count: Int,
    in result: inout Verification
  ) throws {
    let isEmpty = try hasNoMember(path)
    if error.isSetAside { result.gaps.setAside.append(path) }
    if error.isSetAside, RemotePath(path) == nil,
      try PendingExchange(in: path, on: fileSystem) != nil
    {
      result.remarks.append("\(shown(path)): \(Problem.exchangeUnfinished.title)")
    }
    if isEmpty || error.isSetAside, count > 1 { result.gaps.empty.append(path) }
    try lookForDeletedDatabase(of: path, &result.gaps)
    let note =
      count > 1
      ? " (the report holds without it; the plan takes its files for lost)" : member.adviceIfEmpty
    result.failures.append(error.message + (isEmpty ? note : ""))
  }

  /// Adds the reports on the paths and on the digests of other members; the other digests prove rows.
  private func add(
    _ reports: [(given: String, report: TargetReport)],
    and digests: [Digest],
    inOrderOf paths: [String],
    in view: FrozenFileSystem,
    to result: inout Verification
  ) throws {
    var found = reports[...]
    let isAlone = digests.count == paths.count
    let standing = try members(
      among: letsDigestsStand ? digests : [],
      beside: found.map(\.report),
      isAlone: isAlone
    )
    let proofs = digests.filter { standing[$0.path] == nil }
    if isAlone, let first = proofs.first {
      let reason = "this digest only proves other files; name a data directory or a backup, too"
      throw AssayError(description: "\(shown(first.path)): \(reason)")
    }
    // Without a directory, the digests of members also prove the rows of the backups.
    let hasDirectory = found.contains { $0.report.kind == .dataDir }
    let proving = digests.filter { digest in
      standing[digest.path].map { !hasDirectory && $0.verdict != .errors } ?? true
    }
    for path in paths {
      if let report = standing[path] { result.reports.append(report) }
      guard found.first?.given == path else { continue }
      result.reports.append(try proven(found.removeFirst().report, by: proving, in: view))
    }
    result.refuseUnfit(proofs.map(\.path))
  }

  private func proven(_ report: TargetReport, by digests: [Digest], in view: FrozenFileSystem)
    throws
    -> TargetReport
  {
    func prove() throws -> TargetReport {
      var proven = report
      let files = SectorSkippingFileSystem(view)
      try proven.prove(by: digests, on: files, runner: ThreadRunner(), progress: progress)
      return proven
    }
    guard !digests.isEmpty, report.origin == nil else { return try prove() }
    return try view.reading(
      report.path,
      walDirectory: report.parts?.layout.outerLogPath,
      progress: progress,
      prove
    )
  }
}

extension String {
  /// Whether one of `paths` has the same file extension, which suggests a mistyped backup name.
  fileprivate func sharesExtension(with paths: ArraySlice<String>) -> Bool {
    guard let dot = lastIndex(of: ".") else { return false }
    return paths.contains { $0.hasSuffix(self[dot...]) }
  }
}
