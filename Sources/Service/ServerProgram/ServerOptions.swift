internal import BackendStore
internal import BoltStore
internal import ByteCoding
internal import ClusterState
internal import EtcdMember
internal import Networking
internal import SchemaFormat
internal import SystemIO

/// Settings of the server, checked.
///
/// > Source: wire.md §20, Validation; `server/embed/config.go`, `Validate`, in etcd.
struct ServerOptions {
  let settings: Settings
  let release: SemanticVersion
  let gates: FeatureGates
  let logLevel: ServerLog.Level
  let name: String
  let dataDirectory: String
  let peerAddresses: [ServerAddress]
  let clientAddresses: [ServerAddress]
  /// Addresses for HTTP alone; the client addresses then serve gRPC alone.
  let httpAddresses: [ServerAddress]
  let metricsAddresses: [ServerAddress]
  /// The advertised peer URLs.
  let peerURLs: [String]
  /// The advertised client URLs.
  let clientURLs: [String]
  let initialCluster: InitialCluster
  let joinsCluster: Bool

  /// Checks the settings.
  ///
  /// - Throws: ``Settings/Problem`` for the first one that is not valid.
  init(_ settings: Settings) throws(Settings.Problem) {
    self.settings = settings
    guard let release = SemanticVersion(settings["etcd-version"]), release.major == 3,
      (4...8).contains(release.minor)
    else { throw Settings.Problem(message: "--etcd-version must be a release from 3.4.0 to 3.8") }
    self.release = release
    gates = try FeatureGates(settings)
    guard let level = ServerLog.Level(name: settings["log-level"]) else {
      throw Settings.Problem(message: "unknown log level \"\(settings["log-level"])\"")
    }
    logLevel = settings.bool("debug") ? .debug : level
    name = settings["name"]
    dataDirectory = settings["data-dir"].isEmpty ? name + ".etcd" : settings["data-dir"]
    peerAddresses = try Self.addresses(settings, "listen-peer-urls")
    clientAddresses = try Self.addresses(settings, "listen-client-urls")
    httpAddresses = try Self.addresses(settings, "listen-client-http-urls")
    metricsAddresses = try Self.addresses(settings, "listen-metrics-urls")
    peerURLs = settings.list("initial-advertise-peer-urls").sorted()
    clientURLs = settings.list("advertise-client-urls")
    if settings.isSet("listen-client-urls"), !settings.isSet("advertise-client-urls") {
      throw Settings.Problem(
        message: "--advertise-client-urls is required when --listen-client-urls is set explicitly"
      )
    }
    try Self.checkTimes(settings)
    try Self.checkTLS(settings)
    try Self.checkChoices(settings, release)
    try Self.checkDiscovery(settings, release)
    let state = settings["initial-cluster-state"]
    guard state == "new" || state == "existing" else {
      throw Settings.Problem(message: "unexpected initial cluster state \"\(state)\"")
    }
    joinsCluster = state == "existing"
    let list = settings["initial-cluster"]
    let own = peerURLs.map { [name] in "\(name)=\($0)" }.joined(separator: ",")
    do throws(InitialClusterError) {
      initialCluster = try InitialCluster(
        parsing: list.isEmpty ? own : list,
        token: settings["initial-cluster-token"]
      )
    } catch {
      throw Settings.Problem(message: "error setting up initial cluster: \(error.message)")
    }
  }

  private static func addresses(
    _ settings: Settings,
    _ flag: String
  ) throws(Settings.Problem) -> [ServerAddress] {
    var addresses: [ServerAddress] = []
    for url in settings.list(flag) {
      let address: ServerAddress
      do throws(NetworkError) { address = try ServerAddress(parsing: url) } catch {
        throw Settings.Problem(message: "--\(flag): \(error)")
      }
      if case .host(let host, _) = address.place, host != "localhost", !host.isIPAddress {
        throw Settings.Problem(message: "expected IP in URL for binding (\(url))")
      }
      addresses.append(address)
    }
    return addresses
  }

  private static func checkTLS(_ settings: Settings) throws(Settings.Problem) {
    _ = try settings.protocolTLS(suites: "cipher-suites")
    for flag in ["listen-client-urls", "listen-metrics-urls", "listen-client-http-urls"]
    where settings["cert-file"].isEmpty && !settings.bool("auto-tls")
      && settings.list(flag).contains(where: { $0.hasPrefix("https") })
    {
      throw Settings.Problem(
        message: flag == "listen-metrics-urls"
          ? "client TLS key/cert (--cert-file, --key-file) must be provided for metrics secure url"
          : "TLS key/cert (--cert-file, --key-file) must be provided for client urls with HTTPs scheme"
      )
    }
  }

  private static func checkChoices(_ settings: Settings, _ release: SemanticVersion) throws(Settings
    .Problem)
  {
    let choices: KeyValuePairs = [
      "backend-bbolt-freelist-type": ["map", "array"], "log-format": ["json", "console"],
      "v2-deprecation": [
        "not-yet", "write-only", "write-only-skip-check", "write-only-drop-data", "gone",
      ],
      "proxy": ["off"], "enable-v2v3": [""],
    ]
    for (flag, values) in choices where !values.contains(settings[flag]) {
      throw Settings.Problem(message: "--\(flag) must be one of \(values)", status: 2)
    }
    guard settings.bool("enable-v2") else { return }
    guard release.minor <= 5 else {
      throw Settings.Problem(message: "--enable-v2 needs an --etcd-version up to 3.5", status: 2)
    }
    let stage = settings["v2-deprecation"]
    guard stage == "not-yet" else {
      throw Settings.Problem(
        message: "--enable-v2 and --v2-deprecation=\(stage) are mutually exclusive"
      )
    }
  }

  private static func checkTimes(_ settings: Settings) throws(Settings.Problem) {
    let heartbeat = settings.number("heartbeat-interval")
    let election = settings.number("election-timeout")
    for flag in ["heartbeat-interval", "election-timeout"] where settings.number(flag) == 0 {
      throw Settings.Problem(message: "--\(flag) must be >0 (set to 0ms)")
    }
    guard settings.milliseconds("compact-hash-check-time") > 0 else {
      throw Settings.Problem(message: "--compact-hash-check-time must be >0 (set to 0s)")
    }
    guard election / 5 >= heartbeat else {
      throw Settings.Problem(
        message: "--election-timeout[\(election)ms] should be at least as 5 times as "
          + "--heartbeat-interval[\(heartbeat)ms]"
      )
    }
    guard election <= 50_000 else {
      throw Settings.Problem(
        message:
          "--election-timeout[\(election)ms] is too long, and should be set less than 50000ms"
      )
    }
  }

  /// Whether clients may also come without TLS to an address.
  func servesPlainText(at address: ServerAddress) -> Bool {
    clientAddresses.contains { !$0.isSecure && $0.place == address.place }
  }

  /// Directory of the write-ahead log.
  var logDirectory: String {
    var path = settings["wal-dir"]
    while path.count > 1, path.hasSuffix("/") { path.removeLast() }
    return path.isEmpty ? dataDirectory + "/member/wal" : path
  }

  /// Settings of the member.
  ///
  /// - Parameter start: What it does without a log.
  /// - Returns: The settings.
  /// - Throws: ``Settings/Problem``
  func member(_ start: MemberOptions.Start) throws(Settings.Problem) -> MemberOptions {
    let compaction = try autoCompaction()
    let (hasher, tokens) = (try passwordHasher(), try signedTokens())
    return MemberOptions(start) {
      $0.release = release
      ($0.name, $0.clientURLs) = (name, clientURLs)
      $0.heartbeatMilliseconds = settings.number("heartbeat-interval")
      $0.electionTicks = Int(settings.number("election-timeout") / $0.heartbeatMilliseconds)
      $0.preVote = settings.isSet("pre-vote") ? settings.bool("pre-vote") : release.minor >= 5
      $0.advancesElectionTicks = settings.bool("initial-election-tick-advance")
      $0.learnerCountMax = Int(settings.number("max-learners"))
      $0.logDirectory = logDirectory
      $0.electionSeed = ThisProcess.randomSeed()
      let count = settings.number("snapshot-count")
      $0.snapshotCount = count > 0 ? UInt64(count) : release.minor >= 6 ? 10_000 : 100_000
      $0.catchUpEntryCount = UInt64(max(0, settings.number("snapshot-catchup-entries")))
      $0.keptSnapshotCount = Int(settings.number("max-snapshots"))
      $0.keptSegmentCount = Int(settings.number("max-wals"))
      $0.requestByteCountMax = Int(settings.number("max-request-bytes"))
      $0.operationCountMax = Int(settings.number("max-txn-ops"))
      $0.backend.batchLimit = Int(settings.positive("backend-batch-limit"))
      $0.commitMilliseconds = settings.positive("backend-batch-interval")
      if settings["backend-bbolt-freelist-type"] == "array" {
        $0.backend.storage.freelistPolicy = .array
      }
      $0.quota = Quota(quotaBackendBytes: settings.number("quota-backend-bytes"))
      $0.checksReconfiguration = settings.bool("strict-reconfig-check")
      $0.autoCompaction = compaction
      ($0.hasher, $0.signedTokens) = (hasher, tokens)
      $0.usesTokens = !settings.list("auth-token").isEmpty
      $0.forcesNewCluster = settings.bool("force-new-cluster")
      $0.compactionRowCount = Int(settings.positive("compaction-batch-limit"))
      $0.compactionMilliseconds = settings.positive("compaction-sleep-interval")
      $0.tokenMilliseconds = settings.positive("auth-token-ttl") * 1_000
      $0.checksCorruptionAtStart = gates[.initialCorruptCheck]
      $0.corruptionCheckMilliseconds = settings.milliseconds("corrupt-check-time")
      if gates[.compactHashCheck] {
        $0.compactionCheckMilliseconds = settings.milliseconds("compact-hash-check-time")
      }
      $0.checkpointsLeases = gates[.leaseCheckpoint]
      $0.persistsCheckpoints = gates[.leaseCheckpointPersist]
      let progress = settings.positive("watch-progress-notify-interval")
      $0.watchProgressMilliseconds = max(100, progress)
    }
  }

  /// The IP address that connections to other members come from; nil for the system's choice.
  func localAddress() -> String? {
    guard gates[.setMemberLocalAddr] else { return nil }
    for url in peerURLs {
      guard case .success(let address) = Result(catching: { try ServerAddress(parsing: url) }),
        case .host(let host, _) = address.place, host.isIPAddress, !host.hasPrefix("127."),
        !["0.0.0.0", "::", "::1"].contains(host)
      else { continue }
      return host
    }
    return nil
  }

  /// Settings of automatic compaction.
  ///
  /// > Source: wire.md §18; `parseCompactionRetention` in `server/embed/etcd.go`, in etcd.
  private func autoCompaction() throws(Settings.Problem) -> MemberOptions.AutoCompaction {
    let retention = settings["auto-compaction-retention"]
    let number = Int64(retention)
    switch settings["auto-compaction-mode"] {
    case "revision":
      guard let number, number >= 0 else {
        throw Settings.Problem(message: "error parsing CompactionRetention: \(retention)")
      }
      return number == 0 ? .off : .revision(count: number)
    case "periodic":
      // A number without a unit means hours.
      guard let time = GoValue.milliseconds(number == nil ? retention : retention + "h") else {
        throw Settings.Problem(message: "error parsing CompactionRetention: \(retention)")
      }
      return time == 0 ? .off : .periodic(milliseconds: time)
    case let mode: throw Settings.Problem(message: "unknown auto-compaction-mode \"\(mode)\"")
    }
  }
}

extension String {
  /// Whether the text is an IP address.
  fileprivate var isIPAddress: Bool {
    contains(":") || (split(separator: ".").count == 4 && allSatisfy { $0.isNumber || $0 == "." })
  }
}
