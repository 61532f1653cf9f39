internal import AssayKit
internal import ByteCoding
internal import ClusterState
internal import DataDirAdvice
internal import DataDirCheck
internal import DataDirReading
internal import DataDirWriting
internal import Deployments
internal import Environment
internal import SchemaFormat
internal import SystemIO
internal import Unpacking

/// The member whose files `restore --in-place` replaces, and its place in its cluster.
///
/// A restore without the right peers founds a cluster of one on each host, and all look healthy.
struct OverwrittenMember {
  /// The data directory.
  let path: String
  /// Its parts.
  let layout: DataDirLayout
  /// Its files before anything was read of them.
  let files: DirectoryState

  /// The exchange of an interrupted run, if this one has finished it.
  let finished: ReplacedMember?

  private let deployment: Deployment?
  private let progress: any ProgressSink

  /// Finds the directory, and finishes any exchange that a killed run has left in it.
  init(_ named: String?, walDirectory: String?, _ deployment: Deployment?, _ output: Output) throws
  {
    (self.deployment, progress) = (deployment, output.progress)
    let found = try Assay(userFiles, progress: progress)
      .member(among: named.map { [$0] } ?? [], walDirectory: walDirectory, deployment)
    if let named, named != found.path {
      throw UsageError("the deployment runs \(shown(found.path)), and not \(shown(named))")
    }
    path = found.path
    finished = try output.finishExchange(in: path)
    if try userFiles.list(path).allSatisfy({ DataDirLayout.isLeftover($0.name) }) {
      throw UsageError(
        "\(shown(path)) is empty; mount its disk. To restore a new one, give --data-dir, --name and "
          + "--initial-cluster, and --bump-revision \(MemberCommands.revisionBump) --mark-compacted in "
          + "the place of --in-place"
      )
    }
    let log = found.walDirectory ?? finished?.log?.path
    layout = try DataDirLayout(path, walDirectory: log, on: userFiles)
    if log == nil, deployment == nil, let wal = layout.wal, try !userFiles.exists(wal.path),
      let database = layout.database, try userFiles.exists(database.path)
    {
      throw UsageError(
        "\(shown(path)) has no WAL. If etcd runs with --wal-dir, give that option: etcd would apply its "
          + "old WAL to the backup. If it does not, give --wal-dir \(shellWord(layout.defaultLogPath ?? ""))"
      )
    }

    files = try DirectoryState(layout, on: userFiles)
  }

  /// Returns its name and all founders as for `--initial-cluster`, where the options leave them open.
  ///
  /// - Throws: ``UsageError`` if nothing shows them.
  func place(name: String?, list: String?, backup: String) throws -> (name: String?, list: String?)
  {
    if name != nil, list != nil { return (name, list) }
    // If the WAL cannot be read, the database still shows the members.
    let report =
      report(on: path, walDirectory: layout.outerLogPath)
      ?? layout.database.flatMap { self.report(on: $0.path) }

    let members = report?.showsMembers == true ? report?.parts?.members ?? [] : []
    let owner = report?.parts?.owner ?? (members.count == 1 ? members[0] : nil)
    let own = name ?? owner.flatMap { $0.name.isEmpty ? nil : $0.name } ?? deployment?["name"]

    if list != nil { return (own, list) }
    if owner?.isLearner == true {
      throw UsageError(
        "\(shown(path)) is a learner; restore the voters, and then run `assay member replace` here"
      )
    }
    let stored = KnownVoters(members)
    if let stored, let own {
      if stored.members.count == 1 { return (own, KnownVoters.list(own, stored.members[0])) }
      if stored.members.contains(where: { $0.name == own && owner?.id ?? $0.id == $0.id }) {
        return (own, stored.list)
      }
    }
    if stored != nil, let name, let owner {
      throw UsageError(
        "\(shown(path)) is the member \(shown(owner.name)), and not \(shown(name)); leave --name out"
      )
    }
    let saved = KnownVoters(self.report(on: backup)?.facts.members ?? [])
    // kubeadm lists only the members that were there when this one joined.
    if stored == nil, let own, let deployed = deployment?["initial-cluster"],
      Set(deployed.split(separator: ",")) == saved.map({ Set($0.list.split(separator: ",")) })
    {
      return (own, deployed)
    }
    let options = (stored ?? saved)?.options(for: nil) ?? "--name and --initial-cluster"

    throw UsageError(
      "the files of \(shown(path)) do not show which member of which cluster it is; give " + options
    )
  }

  /// Throws if its next start would remove the other members of a restored cluster.
  func requireUnforced(among founders: InitialCluster) throws(UsageError) {
    guard founders.members.count > 1, let deployment, deployment.forcesNewCluster else { return }
    throw UsageError("\(shown(deployment.path)) has --force-new-cluster; take that flag away first")
  }

  /// Verifies a path; nil if it cannot be read, which must not keep a restore from replacing it.
  private func report(on path: String, walDirectory: String? = nil) -> TargetReport? {
    let files = SectorSkippingFileSystem(userFiles)
    let found = Result {
      try Verifier(files, runner: ThreadRunner(), progress: progress).verify(
        path,
        walDirectory: walDirectory
      )
    }
    guard case .success(let report) = found else { return nil }
    return report
  }
}

extension TargetReport {
  /// Whether the WAL or the database is sound enough to show the last members.
  fileprivate var showsMembers: Bool {
    guard let parts, !parts.hasForeignMembers else { return false }
    if let wal = parts.wal, wal.isWhole, logEnd?.isKnown == true,
      parts.logsMembers(at: wal.lastValidIndex)
    {
      return true
    }
    return isDatabaseSound && parts.backend?.consistentIndex ?? 0 > 0
  }
}

/// The voters that a member or a backup lists.
struct KnownVoters {
  /// The voters, by name.
  let members: [MemberRecord]

  /// Takes the voters among some members; nil unless each has a peer URL and a name of its own.
  init?(_ all: [MemberRecord]) {
    members = all.filter { !$0.isLearner }.sorted { $0.name < $1.name }
    guard !members.isEmpty, Set(members.map(\.name)).count == members.count,
      members.allSatisfy({ !$0.name.isEmpty && !$0.lacksPeerURL })
    else { return nil }
  }

  /// The voters as for `--initial-cluster`.
  var list: String { members.map { Self.list($0.name, $0) }.joined(separator: ",") }

  /// Returns the peer URLs of a member under a name, in that form.
  static func list(_ name: String, _ member: MemberRecord) -> String {
    (member.peerURLs ?? []).map { "\(name)=\($0)" }.joined(separator: ",")
  }

  /// Returns the options that restore one of them; without a name, the operator must choose it.
  func options(for name: String?) -> String {
    let own = name ?? (members.count == 1 ? members[0].name : nil)
    let names = listed(members.map { shown($0.name) })
    return ShellCommand(["--name", own ?? "NAME", "--initial-cluster", list]).text
      + (own == nil ? " (NAME is that of this host, among \(names))" : "")
  }
}
