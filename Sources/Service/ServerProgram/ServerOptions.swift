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
  let settings: ServerSettings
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

  /// The patch release that a line of releases stands for.
  private static let patchReleases = [
    "3.4": "3.4.44", "3.5": "3.5.30", "3.6": "3.6.14", "3.7": "3.7.1", "3.8": "3.8.0",
  ]

  /// Checks the settings.
  ///
  /// - Throws: ``SettingsProblem`` for the first one that is not valid.
  init(_ settings: ServerSettings) throws(SettingsProblem) {
    self.settings = settings
    let named = settings[\.member.etcdVersion]
    guard let release = SemanticVersion(Self.patchReleases[named] ?? named), release.major == 3,
      (4...8).contains(release.minor)
    else { throw SettingsProblem(message: "--etcd-version must be a release from 3.4.0 to 3.8") }
    self.release = release
    gates = try FeatureGates(settings)
    guard let level = ServerLog.Level(name: settings[\.monitoring.logLevel]) else {
      throw SettingsProblem(message: "unknown log level \"\(settings[\.monitoring.logLevel])\"")
    }
    logLevel = settings[\.monitoring.debug] ? .debug : level
    name = settings[\.member.name]
    dataDirectory = settings[\.member.dataDir].isEmpty ? name + ".etcd" : settings[\.member.dataDir]
    peerAddresses = try Self.addresses(settings, \.member.listenPeerURLs)
    clientAddresses = try Self.addresses(settings, \.member.listenClientURLs)
    httpAddresses = try Self.addresses(settings, \.member.listenClientHTTPURLs)
    metricsAddresses = try Self.addresses(settings, \.monitoring.listenMetricsURLs)
    peerURLs = settings[\.clustering.initialAdvertisePeerURLs].sorted()
    clientURLs = settings[\.clustering.advertiseClientURLs]
    if settings.isSet(\.member.listenClientURLs), !settings.isSet(\.clustering.advertiseClientURLs)
    {
      throw SettingsProblem(
        message: "--advertise-client-urls is required when --listen-client-urls is set explicitly"
      )
    }
    try Self.checkTimes(settings)
    try Self.checkTLS(settings)
    try Self.checkChoices(settings, release)
    try Self.checkDiscovery(settings, release)
    let state = settings[\.clustering.initialClusterState]
    guard state == "new" || state == "existing" else {
      throw SettingsProblem(message: "unexpected initial cluster state \"\(state)\"")
    }
    joinsCluster = state == "existing"
    let list = settings[\.clustering.initialCluster]
    let own = peerURLs.map { [name] in "\(name)=\($0)" }.joined(separator: ",")
    do throws(InitialClusterError) {
      initialCluster = try InitialCluster(
        parsing: list.isEmpty ? own : list,
        token: settings[\.clustering.initialClusterToken]
      )
    } catch {
      throw SettingsProblem(message: "error setting up initial cluster: \(error.message)")
    }
  }

  private static func addresses(
    _ settings: ServerSettings,
    _ flag: KeyPath<ServerFlags, Setting<[String]>>
  ) throws(SettingsProblem) -> [ServerAddress] {
    var addresses: [ServerAddress] = []
    for url in settings[flag] {
      let address: ServerAddress
      do throws(NetworkError) { address = try ServerAddress(parsing: url) } catch {
        throw SettingsProblem(message: "--\(settings.name(flag)): \(error)")
      }
      if case .host(let host, _) = address.place, host != "localhost", !host.isIPAddress {
        throw SettingsProblem(message: "expected IP in URL for binding (\(url))")
      }
      addresses.append(address)
    }
    return addresses
  }

  private static func checkTLS(_ settings: ServerSettings) throws(SettingsProblem) {
    _ = try settings.protocolTLS()
    let listeners: [KeyPath<ServerFlags, Setting<[String]>>] = [
      \.member.listenClientURLs, \.monitoring.listenMetricsURLs, \.member.listenClientHTTPURLs,
    ]
    for flag in listeners
    where settings[\.security.client.certFile] == nil && !settings[\.security.client.autoTLS]
      && settings[flag].contains(where: { $0.hasPrefix("https") })
    {
      throw SettingsProblem(
        message: flag == \.monitoring.listenMetricsURLs
          ? "client TLS key/cert (--cert-file, --key-file) must be provided for metrics secure url"
          : "TLS key/cert (--cert-file, --key-file) must be provided for client urls with HTTPs scheme"
      )
    }
  }

  private static func checkChoices(_ settings: ServerSettings, _ release: SemanticVersion)
    throws(SettingsProblem)
  {
    let choices: KeyValuePairs<KeyPath<ServerFlags, Setting<String>>, [String]> = [
      \.member.backendBboltFreelistType: ["map", "array"],
      \.monitoring.logFormat: ["json", "console"],
      \.v2.v2Deprecation: [
        "not-yet", "write-only", "write-only-skip-check", "write-only-drop-data", "gone",
      ],
      \.v2.proxy: ["off"],
    ]
    for (flag, values) in choices where !values.contains(settings[flag]) {
      throw SettingsProblem(message: "--\(settings.name(flag)) must be one of \(values)", status: 2)
    }
    if release.minor >= 6, settings.isSet(\.v2.v2Deprecation),
      settings[\.v2.v2Deprecation] == "not-yet"
    {
      throw SettingsProblem(
        message: #"invalid value "not-yet" for flag -v2-deprecation: invalid value "not-yet""#,
        status: 2
      )
    }
    for name in settings.givenNames
    where release.minor == 6 && settings.givenNames.contains("experimental-" + name) {
      throw SettingsProblem(
        message:
          "cannot set --experimental-\(name) and --\(name) at the same time, please use --\(name) only"
      )
    }
    guard settings[\.v2.enableV2] else { return }
    guard settings[\.v2.enableV2v3].isEmpty else {
      throw SettingsProblem(message: "--experimental-enable-v2v3 is not supported", status: 2)
    }
    guard release.minor <= 5 else {
      throw SettingsProblem(message: "--enable-v2 needs an --etcd-version up to 3.5", status: 2)
    }
    let stage = settings[\.v2.v2Deprecation]
    guard stage == "not-yet" else {
      throw SettingsProblem(
        message: "--enable-v2 and --v2-deprecation=\(stage) are mutually exclusive"
      )
    }
  }

  private static func checkTimes(_ settings: ServerSettings) throws(SettingsProblem) {
    let heartbeat = settings[\.member.heartbeatInterval]
    let election = settings[\.member.electionTimeout]
    for flag in [\ServerFlags.member.heartbeatInterval, \.member.electionTimeout]
    where settings[flag] == 0 {
      throw SettingsProblem(message: "--\(settings.name(flag)) must be >0 (set to 0ms)")
    }
    guard settings[\.maintenance.compactHashCheckTime] > 0 else {
      throw SettingsProblem(message: "--compact-hash-check-time must be >0 (set to 0s)")
    }
    guard election / 5 >= heartbeat else {
      throw SettingsProblem(
        message: "--election-timeout[\(election)ms] should be at least as 5 times as "
          + "--heartbeat-interval[\(heartbeat)ms]"
      )
    }
    guard election <= 50_000 else {
      throw SettingsProblem(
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
    var path = settings[\.member.walDir]
    while path.count > 1, path.hasSuffix("/") { path.removeLast() }
    return path.isEmpty ? dataDirectory + "/member/wal" : path
  }

  /// Settings of the member.
  ///
  /// - Parameter start: What it does without a log.
  /// - Returns: The settings.
  /// - Throws: ``SettingsProblem``
  func member(_ start: MemberOptions.Start) throws(SettingsProblem) -> MemberOptions {
    let compaction = try autoCompaction()
    let (hasher, tokens) = (try passwordHasher(), try signedTokens())
    return MemberOptions(start) {
      $0.release = release
      ($0.name, $0.clientURLs) = (name, clientURLs)
      $0.heartbeatMilliseconds = settings[\.member.heartbeatInterval]
      $0.electionTicks = Int(settings[\.member.electionTimeout] / $0.heartbeatMilliseconds)
      $0.preVote =
        settings.isSet(\.clustering.preVote) ? settings[\.clustering.preVote] : release.minor >= 5
      $0.advancesElectionTicks = settings[\.clustering.initialElectionTickAdvance]
      $0.learnerCountMax = Int(settings[\.clustering.maxLearners])
      $0.logDirectory = logDirectory
      $0.electionSeed = ThisProcess.randomSeed()
      let count = settings[\.member.snapshotCount]
      $0.snapshotCount = count > 0 ? UInt64(count) : release.minor >= 6 ? 10_000 : 100_000
      $0.catchUpEntryCount = UInt64(max(0, settings[\.member.snapshotCatchupEntries]))
      $0.keptSnapshotCount = Int(settings[\.member.maxSnapshots])
      $0.keptSegmentCount = Int(settings[\.member.maxWALs])
      $0.requestByteCountMax = Int(settings[\.member.maxRequestBytes])
      $0.operationCountMax = Int(settings[\.member.maxTxnOps])
      $0.backend.batchLimit = Int(settings.positive(\.member.backendBatchLimit))
      $0.commitMilliseconds = settings.positive(\.member.backendBatchInterval)
      if settings[\.member.backendBboltFreelistType] == "array" {
        $0.backend.storage.freelistPolicy = .array
      }
      $0.quota = Quota(quotaBackendBytes: settings[\.member.quotaBackendBytes])
      $0.checksReconfiguration = settings[\.clustering.strictReconfigCheck]
      $0.autoCompaction = compaction
      ($0.hasher, $0.signedTokens) = (hasher, tokens)
      $0.usesTokens = !settings[\.auth.authToken].isEmpty
      $0.refusesV2Content = refusesV2Content
      $0.forcesNewCluster = settings[\.risky.forceNewCluster]
      $0.compactionRowCount = Int(settings.positive(\.maintenance.compactionBatchLimit))
      $0.compactionMilliseconds = settings.positive(\.maintenance.compactionSleepInterval)
      $0.tokenMilliseconds = settings.positive(\.auth.authTokenTTL) * 1_000
      $0.checksCorruptionAtStart = gates[.initialCorruptCheck]
      $0.corruptionCheckMilliseconds = settings[\.maintenance.corruptCheckTime]
      if gates[.compactHashCheck] {
        $0.compactionCheckMilliseconds = settings[\.maintenance.compactHashCheckTime]
      }
      $0.checkpointsLeases = gates[.leaseCheckpoint]
      $0.persistsCheckpoints = gates[.leaseCheckpointPersist]
      let progress = settings.positive(\.member.watchProgressNotifyInterval)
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
  private func autoCompaction() throws(SettingsProblem) -> MemberOptions.AutoCompaction {
    let retention = settings[\.maintenance.autoCompactionRetention]
    let number = Int64(retention)
    switch settings[\.maintenance.autoCompactionMode] {
    case "revision":
      guard let number, number >= 0 else {
        throw SettingsProblem(message: "error parsing CompactionRetention: \(retention)")
      }
      return number == 0 ? .off : .revision(count: number)
    case "periodic":
      // A number without a unit means hours.
      guard let time = GoValue.milliseconds(number == nil ? retention : retention + "h") else {
        throw SettingsProblem(message: "error parsing CompactionRetention: \(retention)")
      }
      return time == 0 ? .off : .periodic(milliseconds: time)
    case let mode: throw SettingsProblem(message: "unknown auto-compaction-mode \"\(mode)\"")
    }
  }
}

extension String {
  /// Whether the text is an IP address.
  fileprivate var isIPAddress: Bool {
    contains(":") || (split(separator: ".").count == 4 && allSatisfy { $0.isNumber || $0 == "." })
  }
}
