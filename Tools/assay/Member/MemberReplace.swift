internal import AssayKit
internal import ByteCoding
internal import ClusterState
internal import DataDirReading
internal import DataDirWriting
internal import Deployments
internal import Environment
internal import SystemIO
internal import Unpacking

extension Command {
  /// `assay member replace`: gives a member a new id and the data of the others.
  static let memberReplace = Command(
    "replace",
    "replaces a member of a running cluster",
    discussion: """
      Run it on the host of the member. It first checks that all other voters answer, are a
      quorum without this member, agree with each other, and have what its files hold. For that it
      fetches a snapshot from the leader into TMPDIR. Then it shows its plan, and changes nothing
      without --yes. If the others have just been started, give them time with --timeout.

      It stops etcd, removes the member, sets its files aside, adds a learner, changes the flags,
      starts etcd, compares the keys of the learner with those of the others, and promotes it.
      If it fails before the removal, it starts again what it has stopped. If it is interrupted
      or fails later, run the same command again: it goes on where it was.

      ETCDCTL_USER, _PASSWORD, _CACERT, _CERT, _KEY, _INSECURE_SKIP_TLS_VERIFY and _ENDPOINTS
      count where an option is not given.

      The deployment gives DIR, the certificates, the flags and the supervisor. Where it does not
      show what starts etcd, stop etcd yourself and give --no-start. Start
      the learner, and run the same command again, which promotes it. k3s and RKE2 need --no-start,
      and add their member themselves.

      Exits with 0 when it is done, and with 4 if it has only shown the plan, has refused, or
      has not come to its end.
      """,
    arguments: [directory],
    options: [
      .deployment, .unit, yes, noStart, endpoints, memberName, peerURLs, .logDirectory,
      .acceptRepairLoss,
      wait,
    ] + Option.connection,
    examples: [
      Example("member replace --deployment etcd.env", "the proof and the plan"),
      Example("member replace --deployment etcd.env --yes", "carries the plan out"),
    ],
    alwaysWritesInPlace: true,
    run: replace
  )
}

private let directory = Argument("DIR", "data directory of the member", count: .optional)
private let yes = Option.flag("yes", "carry the plan out")
private let noStart = Option.flag("no-start", "leave the stop and the start of etcd to you")
private let endpoints = Option.text("endpoints", "URL,...", "client URLs of the other members")
private let memberName = Option.text(
  "name",
  "NAME",
  "the member, if neither its files nor FILE tell"
)
private let peerURLs = Option.text(
  "peer-urls",
  "URL,...",
  "its peer URLs, if it is removed already and has no WAL"
)
private let wait = Option.number("wait", "SECONDS", "how long one step may take (default: 600)")

private func replace(_ arguments: ParsedArguments, _ output: Output) throws -> ExitStatus {
  var deployment = try arguments.deployment()
  let given = arguments.all(directory).first?.trimmingSlashes
  if deployment == nil, let given, try userFiles.exists(given),
    try RancherProduct(owning: given) ?? RancherProduct(owning: userFiles.realPath(given)) != nil
  {
    deployment = try Deployment(given + "/config", host: .current, on: userFiles)
  }
  guard let root = given ?? deployment?.dataDirectory?.trimmingSlashes else {
    throw UsageError("name DIR, or a --deployment that shows where it is")
  }
  if arguments.has(yes) { try output.finishExchange(in: root) }
  let log = arguments.text(.logDirectory) ?? deployment?["wal-dir"]
  for path in [root, log].compactMap({ $0 }) where try !userFiles.exists(path) {
    throw AssayError.lostDirectory(path)
  }
  guard try userFiles.status(root).kind == .directory else {
    throw FileError.wrongKind(path: root, wanted: .directory)
  }
  if let own = deployment?.dataDirectory, try userFiles.realPath(own) != userFiles.realPath(root) {
    throw UsageError("the deployment runs \(shown(own)), and not \(shown(root))")
  }
  if let product = deployment?.product, !arguments.has(noStart) {
    throw UsageError("stop and start \(product.title) yourself, and give --no-start")
  }
  if deployment?.supervisor == nil, !arguments.has(noStart) {
    let missing = deployment == nil ? "--deployment or --unit" : "the --unit that reads this file"
    throw UsageError(
      "nothing is known that starts etcd; give \(missing), or stop and start it yourself and give "
        + "--no-start"
    )
  }
  if log == nil, deployment?.unresolved.contains("wal-dir") == true {
    throw UsageError("the WAL is not found; give --wal-dir")
  }
  let connection = connection(arguments, deployment)
  let request = Replacement.Request(
    name: arguments.text(memberName),
    peerURLs: try arguments.text(peerURLs).map(checkedPeerURLs),
    endpoints: arguments.text(endpoints)?.split(separator: ",").map(String.init) ?? [],
    lastEndpoints: variable(of: endpoints)?.split(separator: ",").map(String.init) ?? [],
    startsServer: !arguments.has(noStart),
    acceptsLoss: arguments.has(.acceptRepairLoss),
    proofSeconds: Int(try arguments.timeoutMilliseconds() / 1_000),
    waitSeconds: try arguments.integer(wait, in: 1...86_400) ?? 600
  )
  do {
    let files = MemberDirectory(root: root, log: log, files: userFiles)
    let replacement = try Replacement(files, deployment, request, on: ThisHost(connection, output))
    guard try replacement.showPlan() else { return .clean }
    guard arguments.has(yes) else {
      if let untried = deployment?.untriedSteps(in: root) {
        output.line(
          "this has not been tried under \(untried.supervisor); first copy the stopped member:"
        )
        for command in untried.copyCommands { output.line("  " + command.text) }
      }
      output.line("nothing was changed; to carry it out, add --yes")
      return .errorsFound
    }
    try replacement.carryOut()
    return .clean
  } catch let refusal as Refusal {
    output.remark("assay member replace: \(refusal.reason)")
    return .errorsFound
  }
}

/// Returns the variable that `etcdctl` takes for an option; nil if it is not set, or empty.
private func variable(of option: Option) -> String? {
  let name = String(option.name.uppercased().map { $0 == "-" ? "_" : $0 })
  return ThisProcess.environment("ETCDCTL_" + name).flatMap { $0.isEmpty ? nil : $0 }
}

/// Fills the options for connections from the variables of `etcdctl`, and then from the deployment.
private func connection(_ arguments: ParsedArguments, _ deployment: Deployment?) -> ParsedArguments
{
  var connection = arguments
  // `etcdctl` has no --timeout.
  for option in Option.connection where !arguments.has(option) && option.name != "timeout" {
    let value = variable(of: option) ?? deployment?.certificates.first { $0.0 == option.name }?.1
    guard let value else { continue }
    if option.placeholder != nil || Bool(goText: value) == true {
      connection.append(value, to: option)
    }
  }
  return connection
}

/// Parses a comma-separated list of peer URLs; throws if a URL is invalid.
private func checkedPeerURLs(_ list: String) throws(UsageError) -> [String] {
  let urls = list.split(separator: ",", omittingEmptySubsequences: false).map(String.init)
  do throws(InitialClusterError) {
    _ = try InitialCluster(parsing: urls.map { "member=" + $0 }.joined(separator: ","))
    return urls
  } catch {
    throw UsageError("--peer-urls: \(error.message)")
  }
}
