internal import ByteCoding
internal import ClusterState
internal import DataDirAdvice
internal import DataDirCheck
internal import DataDirReading
internal import DataDirWriting
internal import Environment
internal import EtcdMessages
internal import Findings
internal import KubernetesObjects
internal import Replay
internal import SchemaFormat
internal import SystemIO
internal import Unpacking

extension Command {
  /// `assay restore`: makes the data directories of a new cluster from a database.
  static let snapRestore = Command(
    "restore",
    "makes the data directories of a new cluster from a backup",
    discussion: """
      PATH is a backup, a database file, or the data directory of a member that is stopped. It
      is checked first: nothing is written from a damaged database. Of a data directory, the
      entries of the WAL that its database lacks are applied, too. Keys of the v2 API are not
      restored, so a directory that has some needs --accept-loss.

      With --cluster, it writes the directories of all members at once, and says how to start
      them. With --data-dir, it writes one member, with the options and ids of `etcdutl
      snapshot restore`. Repeat that for each member, with the same PATH and cluster.

      With --in-place, the new files take the place of those in --data-dir and --wal-dir, which
      stay beside them. Owner and symbolic links are kept, and DIR can be a mount point. The
      member keeps its name and its peers, unless options give others; if its files do not show
      them, nothing is written. --deployment gives the name and both directories.

      --revision, --index, --before-delete and --source are those of `assay backup`.

      Clients with a cache, such as Kubernetes, can miss changes if the revision goes back. So
      --in-place raises the revision of PATH by a billion, the same on every member; --no-bump
      keeps it. Without --in-place, give --bump-revision N and --mark-compacted for that.
      """,
    arguments: [.databasePath],
    options: [
      wholeCluster, outputDirectory, dataDirectory, memberName, initialCluster, token, peerURLs,
      walDirectory, inPlace, skipHashCheck, acceptLoss, bumpRevision, markCompacted, .noBump,
      .deployment, .unit,
    ] + Option.moments + [.source] + Option.hosts,
    examples: [
      Example(
        "snap restore backup.db --output new --cluster a=http://10.0.0.1:2380,b=http://10.0.0.2:2380",
        "writes new/a and new/b"
      ),
      Example("snap restore backup.db --data-dir new.etcd", "writes a cluster of one member"),
    ],
    run: restore
  )
}

private let wholeCluster = Option.text(
  "cluster",
  "NAME=URL,...",
  "write all members of this cluster, by name and peer URL"
)
private let outputDirectory = Option.text(
  "output",
  "DIR",
  "directory for the members of --cluster; must not exist"
)
private let dataDirectory = Option.text(
  "data-dir",
  "DIR",
  "write one member here; must not exist, or be empty"
)
private let memberName = Option.text("name", "NAME", "name of that member (default: default)")
private let initialCluster = Option.text(
  "initial-cluster",
  "NAME=URL,...",
  "all members (default: NAME=http://localhost:2380)"
)
private let token = Option.text(
  "initial-cluster-token",
  "TEXT",
  "token of the new cluster (default: etcd-cluster)"
)
private let peerURLs = Option.text(
  "initial-advertise-peer-urls",
  "URL,...",
  "peer URLs of the member (default: those in --initial-cluster)"
)
private let walDirectory = Option.text("wal-dir", "DIR", "write the WAL here; must not exist")
private let inPlace = Option.flag(
  "in-place",
  "replace the files of the stopped member in --data-dir"
)
private let skipHashCheck = Option.flag(
  "skip-hash-check",
  "accept a backup whose checksum does not match"
)
private let acceptLoss = Option.flag(
  "accept-loss",
  "accept missing rows or entries, and the loss of v2 keys"
)
private let bumpRevision = Option.number(
  "bump-revision",
  "N",
  "raise the revision by N; needs --mark-compacted"
)
private let markCompacted = Option.flag(
  "mark-compacted",
  "mark all revisions before the raised one as compacted"
)

/// What the options ask for.
private struct RestorePlan {
  /// The members of the new cluster.
  var founders: InitialCluster
  /// The only member to write; nil for all.
  var member: MemberRecord?
  /// The directory to write; nil to write nothing.
  var target: String?
  /// How far to raise the revision; nil to keep it.
  var revisionBump: Int64?
  /// The member whose files are replaced; nil without `--in-place`.
  var old: OverwrittenMember?
  /// All that decides the result, by which a run knows the work of an interrupted one.
  var label = ""

  init(_ arguments: ParsedArguments, _ output: Output) throws {

    if arguments.has(bumpRevision) != arguments.has(markCompacted) {
      throw UsageError("--bump-revision and --mark-compacted need each other")
    }
    revisionBump = try arguments.integer(bumpRevision).map(Int64.init)
    if revisionBump == 0 { throw UsageError("--bump-revision must be at least 1") }
    if arguments.has(.noBump) { try arguments.refuse([bumpRevision], with: "--no-bump") }
    // It depends on nothing that the old member has, or the members would get different revisions.
    if arguments.has(inPlace), !arguments.has(.noBump) {
      revisionBump = revisionBump ?? MemberCommands.revisionBump
    }
    let isDeployed = arguments.has(.deployment) || arguments.has(.unit)
    if arguments.has(inPlace), !arguments.has(dataDirectory), !isDeployed {
      throw UsageError("--in-place needs --data-dir or --deployment")
    }
    if isDeployed, !arguments.has(inPlace) {
      throw UsageError("--deployment and --unit need --in-place")
    }
    guard let all = arguments.text(wholeCluster) else {
      if arguments.has(outputDirectory), !arguments.has(dataDirectory) {
        throw UsageError("--output needs --cluster; for one member, give --data-dir")
      }
      var (name, list) = (arguments.text(memberName), arguments.text(initialCluster))
      if arguments.has(inPlace) {
        let old = try OverwrittenMember(
          arguments.text(dataDirectory),
          walDirectory: arguments.text(walDirectory),
          try arguments.deployment(),
          output
        )
        (name, list) = try old.place(name: name, list: list, backup: arguments.one(.databasePath))
        self.old = old
      }
      let own = name ?? "default"
      founders = try Self.founders(
        list ?? "\(own)=http://localhost:2380",
        arguments,
        initialCluster
      )
      member = try Self.member(own, of: founders, peerURLs: arguments.text(peerURLs))
      target = old?.path ?? arguments.text(dataDirectory)
      try old?.requireUnforced(among: founders)
      return
    }

    let single = [dataDirectory, memberName, initialCluster, peerURLs, walDirectory, inPlace]
    if let other = single.first(where: arguments.has) {
      throw UsageError("--cluster and --\(other.name) cannot be used together")
    }
    guard let directory = arguments.text(outputDirectory) else {
      throw UsageError("--cluster needs --output")
    }
    founders = try Self.founders(all, arguments, wholeCluster)
    target = directory
  }

  private static func founders(
    _ list: String,
    _ arguments: ParsedArguments,
    _ option: Option
  ) throws(UsageError) -> InitialCluster {
    do throws(InitialClusterError) {
      return try InitialCluster(
        parsing: list,
        token: arguments.text(token) ?? InitialCluster.defaultToken
      )
    } catch {
      throw UsageError("--\(option.name): \(error.message)")
    }
  }

  /// Returns the member with a name, whose peer URLs must be those that were given.
  private static func member(
    _ name: String,
    of founders: InitialCluster,
    peerURLs urls: String?
  ) throws(UsageError) -> MemberRecord {
    guard let member = founders.member(named: name) else {
      throw UsageError("--initial-cluster has no member \(printable(Array(name.utf8)))")
    }
    guard let urls else { return member }
    let given = PeerURLs.validated(urls.split(separator: ",").map(String.init))
    guard given == member.peerURLs else {
      throw UsageError("--initial-advertise-peer-urls differs from the URLs in --initial-cluster")
    }
    return member
  }
}

private func restore(_ arguments: ParsedArguments, _ output: Output) throws -> ExitStatus {
  var plan = try RestorePlan(arguments, output)
  let path = arguments.one(.databasePath)
  if let old = plan.old {
    let isFile = try userFiles.status(path).kind == .file
    let source =
      "\(try userFiles.realPath(path)) \(isFile ? try userFiles.details(path)?.modified ?? 0 : 0)"
    plan.label =
      "restore of \(source) at \(try arguments.moment()) with \(arguments.texts(.source)) as "
      + "\(plan.member?.id ?? 0) of \(plan.founders.id), bumped by \(plan.revisionBump ?? 0)"
    if old.finished?.label == plan.label {
      output.line(
        "restored \(old.path) in place; start etcd as before, once all members are restored"
      )
      return .clean
    }
  }
  if !arguments.has(inPlace) {
    let outputs = [dataDirectory, walDirectory].flatMap(arguments.texts)
    try Command.snapRestore.keepOutsideSources(outputs, arguments)
  }
  guard arguments.namesHistory else { return try restore(path, plan, arguments, output) }
  let log = try oldLog(of: path, plan)
  let layout = try DataDirLayout(path, walDirectory: log, on: userFiles)
  let keys = try output.state(of: path, walDirectory: log, arguments)

  guard
    try !losesV2Keys(in: layout, arguments, output) && keys.damage.isEmpty
      || output.accepts(loss: arguments.has(acceptLoss))
  else { return .errorsFound }
  guard let target = plan.target else {
    output.line("nothing was written; give --data-dir for one member, or --cluster and --output")
    return .clean
  }
  // This folder is never completed, so it goes at the end.
  let beside = arguments.has(inPlace) ? target + "/member" : target.trimmingSlashes
  let folder = try StagedOutput(directory: beside + ".keys", on: userFiles)
  defer { extendLifetime(folder) }
  try ExportedDatabase(on: userFiles, runner: ThreadRunner(), progress: output.progress)
    .write(keys, to: folder.path + "/backup")
  return try restore(folder.path + "/backup", plan, arguments, output)
}

/// Warns that a restore drops the v2 keys; returns true if there are any and output is written.
private func losesV2Keys(
  in layout: DataDirLayout,
  _ arguments: ParsedArguments,
  _ output: Output
) throws -> Bool {
  guard let keys = try v2Keys(in: layout, output) else { return false }
  output.line("LOSES \(keys): a restore takes only the database")
  return [dataDirectory, outputDirectory, inPlace].contains(where: arguments.has)
}

/// Returns `--wal-dir` if the source is restored in place, so that its WAL is there; else nil.
private func oldLog(of path: String, _ plan: RestorePlan) throws -> String? {
  guard let old = plan.old, try userFiles.realPath(path) == userFiles.realPath(old.path) else {
    return nil
  }
  return old.layout.outerLogPath
}

private func restore(
  _ path: String,
  _ plan: RestorePlan,
  _ arguments: ParsedArguments,
  _ output: Output
) throws -> ExitStatus {
  let (disk, accepts) = (userFiles, arguments.has(acceptLoss))
  do {
    let source = try CheckedDatabase(
      path,
      walDirectory: try oldLog(of: path, plan),
      on: disk,
      runner: ThreadRunner(),
      ignoresChecksum: arguments.has(skipHashCheck),
      acceptsLoss: arguments.has(acceptLoss),
      progress: output.progress
    )
    defer { source.close() }
    let restore = try MemberRestore(
      source,
      as: plan.founders,
      revisionBump: plan.revisionBump,
      on: disk,
      runner: ThreadRunner(),
      progress: output.progress
    )
    let lacksWrites = restore.log.isOfMember && output.describeLosses(restore.log, source)
    guard
      try !losesV2Keys(in: source.layout, arguments, output) && !lacksWrites
        || output.accepts(loss: accepts)
    else { return .errorsFound }

    let advice = try advice(on: source, for: plan.founders, arguments)
    guard let target = plan.target else {
      output.line("the database is sound, at revision \(restore.revision)")
      for line in advice { output.line(line) }
      output.line("nothing was written; give --data-dir for one member, or --cluster and --output")
      return .clean
    }
    let bumped = arguments.has(inPlace) && plan.revisionBump != nil ? restore.revision : nil
    if try output.refusesBump(to: bumped, of: target, accepts: accepts) { return .errorsFound }
    for line in advice { output.remark(line) }
    if let member = plan.member, let old = plan.old {
      try output.describeLosses(of: old.layout, replacedBy: source)
      let (summary, replaced) = try restore.write(
        member,
        replacing: old.layout,
        asRead: old.files,
        label: plan.label
      )
      output.describe(restore, summary, of: member, in: target, replaced)
    } else if let member = plan.member {
      let summary = try restore.write(
        member,
        to: target,
        walDirectory: arguments.text(walDirectory)
      )
      output.describe(restore, summary, [(member, target)])
    } else {
      let summary = try restore.writeAll(to: target)
      let members = plan.founders.members.sorted { $0.name < $1.name }
      output.describe(restore, summary, members.map { ($0, target + "/" + $0.name) })
    }
    if plan.member != nil { try output.removeTombstone(in: target) }
    output.describeAlarms(source)
    return .clean
  } catch let refusal as DatabaseRefusal {
    return try output.describe(refusal)
  }
}

/// Returns the lines to print before a restore: warnings about rows, and recommended options.
private func advice(
  on source: CheckedDatabase,
  for founders: InitialCluster,
  _ arguments: ParsedArguments
)
  throws -> [String]
{
  var lines = source.report.rowWarnings
  if ![wholeCluster, memberName, initialCluster, inPlace].contains(where: arguments.has),
    let known = KnownVoters(source.report.facts.members),
    known.list != "default=http://localhost:2380"
  {
    let options = known.options(for: source.report.facts.memberName)
    lines.append("to keep the names and peer URLs that the database knows, give: \(options)")
  }

  guard !arguments.has(bumpRevision), !arguments.has(.noBump) else { return lines }
  if arguments.has(inPlace) {
    let others =
      "restore the other members with --in-place too, or with --bump-revision "
      + "\(MemberCommands.revisionBump) --mark-compacted: all need the same revision"
    return lines + (founders.members.count > 1 ? [others] : [])
  }
  var isKubernetes = false
  var rows = try openRows(of: source.path)
  try rows.forEach(progress: SilentProgress()) { row, value in
    isKubernetes = ObjectKey.title(of: value.array(row.view.key)) != nil
    return !isKubernetes
  }
  guard isKubernetes else { return lines }
  return lines + [
    "these are keys of Kubernetes: without --bump-revision \(MemberCommands.revisionBump) "
      + "--mark-compacted, an API server that still runs keeps stale lists"
  ]
}
