/// A flag of the server.
///
/// Each can also be given as an environment variable, `--data-dir` as `ETCD_DATA_DIR`, and in a
/// configuration file. What etcd up to 3.5 calls `--experimental-NAME` is `--NAME` since 3.6; both
/// names are accepted.
///
/// > Source: wire.md §20; drop-in.md §2.
struct Flag {
  /// The type of a flag's value.
  enum Kind: Equatable {
    /// Any text.
    case text
    /// Texts with commas between them; each use of the flag adds some.
    case list
    /// `true` or `false`; the flag alone means `true`.
    case bool
    /// A whole number of a range.
    case number(ClosedRange<Int64>)
    /// A time, such as `1h0m0s` or `100ms`.
    case duration
  }

  let name: String
  let kind: Kind
  let initial: String
  /// Help text; nil if the flag is accepted without effect.
  let help: String?

  static func text(_ name: String, _ initial: String, _ help: String?) -> Flag {
    Flag(name: name, kind: .text, initial: initial, help: help)
  }

  static func list(_ name: String, _ initial: String, _ help: String?) -> Flag {
    Flag(name: name, kind: .list, initial: initial, help: help)
  }

  static func bool(_ name: String, _ initial: Bool, _ help: String?) -> Flag {
    Flag(name: name, kind: .bool, initial: "\(initial)", help: help)
  }

  static func number(
    _ name: String,
    _ initial: Int64,
    in range: ClosedRange<Int64> = 0...(1 << 40),
    _ help: String?
  ) -> Flag {
    Flag(name: name, kind: .number(range), initial: "\(initial)", help: help)
  }

  static func duration(_ name: String, _ initial: String, _ help: String?) -> Flag {
    Flag(name: name, kind: .duration, initial: initial, help: help)
  }
}

/// A group of flags in the help.
struct FlagGroup {
  let title: String
  let flags: [Flag]

  /// Its lines in the help.
  var help: [String] {
    let lines = flags.flatMap {
      ["  --\($0.name) '\($0.initial)'"] + ($0.help.map { ["    " + $0] } ?? [])
    }
    return ["\(title):"] + lines + [""]
  }

  /// All groups of the server, as the help shows them.
  static let all = [
    member, connections, clustering, discovery, v2, security, auth, maintenance, monitoring, risky,
    ignored,
  ]

  private static let member = FlagGroup(
    title: "Member",
    flags: [
      .text("name", "default", "Name of this member."),
      .text("data-dir", "", "Path to the data directory; ${name}.etcd if not given."),
      .text("wal-dir", "", "Path to the write-ahead log, if it is not in the data directory."),
      .text("listen-peer-urls", "http://localhost:2380", "URLs to listen on for other members."),
      .text("listen-client-urls", "http://localhost:2379", "URLs to listen on for clients."),
      .text(
        "listen-client-http-urls",
        "",
        "URLs for HTTP alone; the client URLs then serve gRPC alone."
      ),
      .number("snapshot-count", 0, "Applied entries after which a snapshot is taken."),
      .number("snapshot-catchup-entries", 5_000, "Entries that stay for members that lag behind."),
      .number("heartbeat-interval", 100, "Time between two heartbeats in milliseconds."),
      .number("election-timeout", 1_000, "Time after which a member calls an election."),
      .number(
        "quota-backend-bytes",
        0,
        in: .min ... .max,
        "Size limit of the database; 0 means 2 GiB, a negative number no limit."
      ),
      .number("backend-batch-limit", 10_000, "Changes after which the database is committed."),
      .duration("backend-batch-interval", "100ms", "Time after which the database is committed."),
      .text("backend-bbolt-freelist-type", "map", "How free pages are found: `map` or `array`."),
      .bool("memory-mlock", false, "Keep the pages of the database and of the server in memory."),
      .number("max-wals", 5, "Segments of the log to keep; 0 for all."),
      .number("max-snapshots", 5, "Snapshot files to keep; 0 for all."),
      .number("max-request-bytes", 1_572_864, "Largest request in bytes."),
      .number("max-txn-ops", 128, "Largest number of operations in a transaction."),
      .number("max-concurrent-streams", 4_294_967_295, "HTTP/2 streams of one connection."),
      .duration("watch-progress-notify-interval", "10m0s", "Time between reports to watchers."),
      .text("config-file", "", "YAML or JSON file; etcd's other flags are then ignored."),
      .text("etcd-version", "3.5.30", "Release of etcd that is emulated."),
      .bool("busy-polling", true, "Poll for a moment between requests that are close together."),
    ]
  )

  private static let connections = FlagGroup(
    title: "Connections",
    flags: [
      .bool("enable-grpc-gateway", true, "Serve the gRPC methods as JSON below /v3."),
      .duration("grpc-keepalive-interval", "2h0m0s", "Idle time before a client gets a ping."),
      .duration("grpc-keepalive-timeout", "20s", "Time limit for the reply to that ping."),
      .bool("socket-reuse-port", false, "Let other processes listen on the same ports."),
      .duration("raft-read-timeout", "5s", "Time limit for reading from a member; at least 5s."),
      .duration("raft-write-timeout", "5s", "Time limit for writing to a member; at least 5s."),
    ]
  )

  private static let clustering = FlagGroup(
    title: "Clustering",
    flags: [
      .text(
        "initial-advertise-peer-urls",
        "http://localhost:2380",
        "Peer URLs that the other members are told."
      ),
      .text("initial-cluster", "", "Members of a new cluster: NAME=URL, separated by commas."),
      .text("initial-cluster-state", "new", "`new`, or `existing` to join a running cluster."),
      .text("initial-cluster-token", "etcd-cluster", "Token that tells clusters apart."),
      .text("advertise-client-urls", "http://localhost:2379", "Client URLs that are told to all."),
      .bool(
        "strict-reconfig-check",
        true,
        "Refuse membership changes that put the quorum at risk."
      ),
      .bool("pre-vote", true, "Ask whether an election could be won before calling it."),
      .bool("initial-election-tick-advance", true, "Let a lone member lead soon after a restart."),
      .number("max-learners", 1, "Largest number of learners; the same on all members."),
    ]
  )

  private static let discovery = FlagGroup(
    title: "Discovery",
    flags: [
      .text("discovery-srv", "", "DNS domain whose SRV records name the members."),
      .text("discovery-srv-name", "", "Suffix of the service in these records."),
      .text("discovery", "", "URL of a v2 discovery service."),
      .text("discovery-proxy", "", "HTTP proxy for a v2 discovery service without TLS."),
      .text("discovery-token", "", "Name of the cluster in a v3 discovery service."),
      .text("discovery-endpoints", "", "Endpoints of that service, separated by commas."),
      .duration("discovery-dial-timeout", "2s", "Time limit for connecting to it."),
      .duration("discovery-request-timeout", "5s", "Time limit for a request to it."),
      .duration("discovery-keepalive-time", "2s", "Silence before it is pinged; raised to 10s."),
      .duration("discovery-keepalive-timeout", "6s", "Time limit for the answer to a ping."),
      .bool("discovery-insecure-transport", true, "Connect without TLS if no file is given."),
      .bool("discovery-insecure-skip-tls-verify", false, "Accept any certificate of the service."),
      .text("discovery-cert", "", "Certificate with which this member calls the service."),
      .text("discovery-key", "", "Key of that certificate."),
      .text("discovery-cacert", "", "Authorities that the service must be certified by."),
      .text("discovery-user", "", "User name at the service."),
      .text("discovery-password", "", "Password of that user."),
    ]
  )

  private static let v2 = FlagGroup(
    title: "v2 API, up to release 3.5",
    flags: [
      .bool("enable-v2", false, "Serve the v2 API."),
      .text("v2-deprecation", "not-yet", "`write-only` refuses the v2 API and stored v2 keys."),
      .text("proxy", "off", "Must be `off`: there is no v2 proxy."),
      .text("enable-v2v3", "", "Must be empty: v2 keys are not kept in the v3 store."),
    ]
  )

  private static let security = FlagGroup(
    title: "Security",
    flags: ["", "peer-"].flatMap { prefix in
      let end = prefix.isEmpty ? "clients" : "other members"
      return [
        .text(prefix + "cert-file", "", "Certificate for \(end)."),
        .text(prefix + "key-file", "", "Key of the certificate for \(end)."),
        .text(prefix + "trusted-ca-file", "", "Authorities that \(end) must be certified by."),
        .bool(prefix + "client-cert-auth", false, "Ask \(end) for a certificate."),
        .text(prefix + (prefix.isEmpty ? "client-" : "") + "crl-file", "", "Revoked certificates."),
        .bool(prefix + "auto-tls", false, "Make a certificate at the start."),
      ] as [Flag]
    } + [
      .text("client-cert-allowed-cn", "", "Common name that clients must have."),
      .text("peer-client-cert-file", "", "Certificate with which this member calls the others."),
      .text("peer-client-key-file", "", "Key of that certificate."),
      .text("client-cert-allowed-hostname", "", "Host name that clients must have."),
      .text("peer-cert-allowed-cn", "", "Common name that the others must have."),
      .text("peer-cert-allowed-hostname", "", "Host name that the others must have."),
      .bool(
        "peer-skip-client-san-verification",
        false,
        "Let other members have a certificate for another address."
      ),
      .number(
        "self-signed-cert-validity",
        1,
        in: 1...1_000,
        "Years for which self-signed certificates are valid."
      ),
      .text("cipher-suites", "", "Cipher suites by their Go names, separated by commas."),
      .text("tls-min-version", "TLS1.2", "Lowest version of TLS."),
      .text("tls-max-version", "", "Highest version of TLS."),
      .text("cors", "*", "Origins that browsers may call from."),
      .text("host-whitelist", "*", "Host names that HTTP requests without TLS may use."),
    ]
  )

  private static let auth = FlagGroup(
    title: "Authentication",
    flags: [
      .text("auth-token", "simple", "Kind of tokens: `simple`, or `jwt` with its options."),
      .number("bcrypt-cost", 10, "Work for hashing a password, from 4 to 31."),
      .number("auth-token-ttl", 300, "Lifetime of a simple token in seconds."),
    ]
  )

  private static let maintenance = FlagGroup(
    title: "Maintenance",
    flags: [
      .text("auto-compaction-mode", "periodic", "`periodic` or `revision`."),
      .text("auto-compaction-retention", "0", "Hours, a time, or a number of revisions; 0 is off."),
      .number("compaction-batch-limit", 1_000, "Rows that a compaction visits in one step."),
      .duration("compaction-sleep-interval", "10ms", "Time between two steps."),
      .bool("enable-lease-checkpoint", false, "Keep what is left of leases when leaders change."),
      .bool("enable-lease-checkpoint-persist", false, "Keep that across restarts, too."),
      .bool(
        "initial-corrupt-check",
        false,
        "Compare the keys with the other members' at the start."
      ),
      .duration(
        "corrupt-check-time",
        "0s",
        "Time between two comparisons of all members; 0 is off."
      ),
      .bool("stop-grpc-service-on-defrag", false, "Fail gRPC's health checks while defragmenting."),
      .bool("compact-hash-check-enabled", false, "Compare the members after compactions."),
      .duration("compact-hash-check-time", "1m0s", "Time between two of these comparisons."),
      .number(
        "bootstrap-defrag-threshold-megabytes",
        0,
        "Defragment at the start if so much space is free; 0 is off."
      ),
      .text("feature-gates", "", "Features to switch on or off: NAME=BOOL, separated by commas."),
    ]
  )

  private static let monitoring = FlagGroup(
    title: "Logging and monitoring",
    flags: [
      .text("log-level", "info", "`debug`, `info`, `warn`, `error`, `panic` or `fatal`."),
      .text("log-outputs", "default", "`stderr`, `stdout` or files, separated by commas."),
      .text("log-output", "default", "Name of --log-outputs in 3.4."),
      .bool("debug", false, "Name of --log-level=debug in 3.4."),
      .text("log-format", "json", "`json` or `console`."),
      .bool("enable-log-rotation", false, "Begin a new log file when it is full."),
      .text("log-rotation-config-json", "{}", "`maxsize` in MiB, `maxage` in days, `maxbackups`."),
      .text("metrics", "basic", "`extensive` adds the durations of gRPC calls."),
      .duration("warning-apply-duration", "100ms", "Time after which an entry or read is logged."),
      .text("listen-metrics-urls", "", "More URLs for /metrics and /health."),
      .duration("warning-unary-request-duration", "300ms", "Time after which a request is logged."),
      .bool("version", false, "Print the version and exit."),
      .bool("help", false, "Print this help and exit."),
    ]
  )

  private static let risky = FlagGroup(
    title: "Unsafe",
    flags: [
      .bool("force-new-cluster", false, "Go on as the only member of a new cluster."),
      .bool("unsafe-no-fsync", false, "Do not sync files; a power failure then loses data."),
    ]
  )

  private static let ignored = FlagGroup(
    title: "Accepted without effect",
    flags: [
      .text("logger", "zap", nil), .text("log-package-levels", "", nil),
      .bool("enable-pprof", false, nil), .duration("grpc-keepalive-min-time", "5s", nil),
      .bool("socket-reuse-address", true, nil), .text("discovery-fallback", "exit", nil),
      .duration("downgrade-check-time", "5s", nil),
      .bool("txn-mode-write-with-shared-buffer", true, nil),
      .bool("next-cluster-version-compatible", false, nil),
      .text("client-cert-file", "", nil), .text("client-key-file", "", nil),
      .bool("enable-distributed-tracing", false, nil),
    ]
      + [
        "distributed-tracing-address", "distributed-tracing-service-name",
        "distributed-tracing-instance-id", "distributed-tracing-sampling-rate",
        "proxy-failure-wait", "proxy-refresh-interval", "proxy-dial-timeout", "proxy-write-timeout",
        "proxy-read-timeout", "cluster-active-size", "cluster-remove-delay",
        "cluster-sync-interval",
        "config", "max-result-buffer", "max-retry-attempts", "peer-heartbeat-interval",
        "peer-election-timeout", "retry-interval", "test.coverprofile", "test.outputdir",
      ].map { Flag.text($0, "", nil) }
      + ["force", "snapshot", "v", "vv"].map { Flag.bool($0, false, nil) }
  )

  /// Finds a flag by its name, or by the `experimental-` name before 3.6.
  static func flag(named name: String, in groups: [FlagGroup] = all) -> Flag? {
    let late = name.hasPrefix("experimental-") ? String(name.dropFirst(13)) : name
    return groups.lazy.flatMap(\.flags).first { $0.name == name || $0.name == late }
  }
}
