/// The flags of the server, in the order of its help.
///
/// > Source: wire.md §20; drop-in.md §2.
struct ServerFlags: ProgramFlags {
  let member = MemberFlags()
  let connections = ConnectionFlags()
  let clustering = ClusteringFlags()
  let discovery = DiscoveryFlags()
  let v2 = V2Flags()
  let security = SecurityFlags()
  let auth = AuthFlags()
  let maintenance = MaintenanceFlags()
  let monitoring = MonitoringFlags()
  let risky = UnsafeFlags()
  let ignored = IgnoredFlags(ignoredServerFlags)
}

struct MemberFlags: FlagGroup {
  static let title = "Member"

  let name = Setting.text("name", "default", "Name of this member.")
  let dataDir = Setting.text(
    "data-dir",
    "",
    "Path to the data directory; ${name}.etcd if not given."
  )
  let walDir = Setting.text(
    "wal-dir",
    "",
    "Path to the write-ahead log, if it is not in the data directory."
  )
  let listenPeerURLs = Setting.list(
    "listen-peer-urls",
    "http://localhost:2380",
    "URLs to listen on for other members."
  )
  let listenClientURLs = Setting.list(
    "listen-client-urls",
    "http://localhost:2379",
    "URLs to listen on for clients."
  )
  let listenClientHTTPURLs = Setting.list(
    "listen-client-http-urls",
    "",
    "URLs for HTTP alone; the client URLs then serve gRPC alone."
  )
  let snapshotCount = Setting.number(
    "snapshot-count",
    0,
    "Applied entries after which a snapshot is taken."
  )
  let snapshotCatchupEntries = Setting.number(
    "snapshot-catchup-entries",
    5_000,
    "Entries that stay for members that lag behind."
  )
  let heartbeatInterval = Setting.number(
    "heartbeat-interval",
    100,
    "Time between two heartbeats in milliseconds."
  )
  let electionTimeout = Setting.number(
    "election-timeout",
    1_000,
    "Time after which a member calls an election."
  )
  let quotaBackendBytes = Setting.number(
    "quota-backend-bytes",
    0,
    in: .min ... .max,
    "Size limit of the database; 0 means 2 GiB, a negative number no limit."
  )
  let backendBatchLimit = Setting.number(
    "backend-batch-limit",
    10_000,
    "Changes after which the database is committed."
  )
  let backendBatchInterval = Setting.duration(
    "backend-batch-interval",
    "100ms",
    "Time after which the database is committed."
  )
  let backendBboltFreelistType = Setting.text(
    "backend-bbolt-freelist-type",
    "map",
    "How free pages are found: `map` or `array`."
  )
  let memoryMlock = Setting.bool(
    "memory-mlock",
    false,
    "Keep the pages of the database and of the server in memory."
  )
  let maxWALs = Setting.number("max-wals", 5, "Segments of the log to keep; 0 for all.")
  let maxSnapshots = Setting.number("max-snapshots", 5, "Snapshot files to keep; 0 for all.")
  let maxRequestBytes = Setting.number("max-request-bytes", 1_572_864, "Largest request in bytes.")
  let maxTxnOps = Setting.number(
    "max-txn-ops",
    128,
    "Largest number of operations in a transaction."
  )
  let maxConcurrentStreams = Setting.number(
    "max-concurrent-streams",
    4_294_967_295,
    "HTTP/2 streams of one connection."
  )
  let watchProgressNotifyInterval = Setting.duration(
    "watch-progress-notify-interval",
    "10m0s",
    "Time between reports to watchers."
  )
  let configFile = Setting.file(
    "config-file",
    "YAML or JSON file; etcd's other flags are then ignored."
  )
  let etcdVersion = Setting.text("etcd-version", "3.5.30", "Release of etcd that is emulated.")
  let busyPolling = Setting.bool(
    "busy-polling",
    true,
    "Poll for a moment between requests that are close together."
  )
}

struct ConnectionFlags: FlagGroup {
  static let title = "Connections"

  let enableGRPCGateway = Setting.bool(
    "enable-grpc-gateway",
    true,
    "Serve the gRPC methods as JSON below /v3."
  )
  let grpcKeepaliveInterval = Setting.duration(
    "grpc-keepalive-interval",
    "2h0m0s",
    "Idle time before a client gets a ping."
  )
  let grpcKeepaliveTimeout = Setting.duration(
    "grpc-keepalive-timeout",
    "20s",
    "Time limit for the reply to that ping."
  )
  let socketReusePort = Setting.bool(
    "socket-reuse-port",
    false,
    "Let other processes listen on the same ports."
  )
  let raftReadTimeout = Setting.duration(
    "raft-read-timeout",
    "5s",
    "Time limit for reading from a member; at least 5s."
  )
  let raftWriteTimeout = Setting.duration(
    "raft-write-timeout",
    "5s",
    "Time limit for writing to a member; at least 5s."
  )
}

struct V2Flags: FlagGroup {
  static let title = "v2 API, up to release 3.5"

  let enableV2 = Setting.bool("enable-v2", false, "Serve the v2 API.")
  let v2Deprecation = Setting.text(
    "v2-deprecation",
    "not-yet",
    "`write-only` refuses the v2 API and stored v2 keys."
  )
  let proxy = Setting.text("proxy", "off", "Must be `off`: there is no v2 proxy.")
  let enableV2v3 = Setting.text(
    "enable-v2v3",
    "",
    "Must be empty: v2 keys are not kept in the v3 store."
  )
}

struct MaintenanceFlags: FlagGroup {
  static let title = "Maintenance"

  let autoCompactionMode = Setting.text(
    "auto-compaction-mode",
    "periodic",
    "`periodic` or `revision`."
  )
  let autoCompactionRetention = Setting.text(
    "auto-compaction-retention",
    "0",
    "Hours, a time, or a number of revisions; 0 is off."
  )
  let compactionBatchLimit = Setting.number(
    "compaction-batch-limit",
    1_000,
    "Rows that a compaction visits in one step."
  )
  let compactionSleepInterval = Setting.duration(
    "compaction-sleep-interval",
    "10ms",
    "Time between two steps."
  )
  let enableLeaseCheckpoint = Setting.bool(
    "enable-lease-checkpoint",
    false,
    "Keep what is left of leases when leaders change."
  )
  let enableLeaseCheckpointPersist = Setting.bool(
    "enable-lease-checkpoint-persist",
    false,
    "Keep that across restarts, too."
  )
  let initialCorruptCheck = Setting.bool(
    "initial-corrupt-check",
    false,
    "Compare the keys with the other members' at the start."
  )
  let corruptCheckTime = Setting.duration(
    "corrupt-check-time",
    "0s",
    "Time between two comparisons of all members; 0 is off."
  )
  let stopGRPCServiceOnDefrag = Setting.bool(
    "stop-grpc-service-on-defrag",
    false,
    "Fail gRPC's health checks while defragmenting."
  )
  let compactHashCheckEnabled = Setting.bool(
    "compact-hash-check-enabled",
    false,
    "Compare the members after compactions."
  )
  let compactHashCheckTime = Setting.duration(
    "compact-hash-check-time",
    "1m0s",
    "Time between two of these comparisons."
  )
  let bootstrapDefragThresholdMegabytes = Setting.number(
    "bootstrap-defrag-threshold-megabytes",
    0,
    "Defragment at the start if so much space is free; 0 is off."
  )
  let featureGates = Setting.list(
    "feature-gates",
    "",
    "Features to switch on or off: NAME=BOOL, separated by commas."
  )
}

struct MonitoringFlags: FlagGroup {
  static let title = "Logging and monitoring"

  let logLevel = Setting.text(
    "log-level",
    "info",
    "`debug`, `info`, `warn`, `error`, `panic` or `fatal`."
  )
  let logOutputs = Setting.list(
    "log-outputs",
    "default",
    "`stderr`, `stdout` or files, separated by commas."
  )
  let logOutput = Setting.list("log-output", "default", "Name of --log-outputs in 3.4.")
  let debug = Setting.bool("debug", false, "Name of --log-level=debug in 3.4.")
  let logFormat = Setting.text("log-format", "json", "`json` or `console`.")
  let enableLogRotation = Setting.bool(
    "enable-log-rotation",
    false,
    "Begin a new log file when it is full."
  )
  let logRotationConfigJSON = Setting.text(
    "log-rotation-config-json",
    "{}",
    "`maxsize` in MiB, `maxage` in days, `maxbackups`."
  )
  let metrics = Setting.text("metrics", "basic", "`extensive` adds the durations of gRPC calls.")
  let warningApplyDuration = Setting.duration(
    "warning-apply-duration",
    "100ms",
    "Time after which an entry or read is logged."
  )
  let listenMetricsURLs = Setting.list(
    "listen-metrics-urls",
    "",
    "More URLs for /metrics and /health."
  )
  let warningUnaryRequestDuration = Setting.duration(
    "warning-unary-request-duration",
    "300ms",
    "Time after which a request is logged."
  )
  let version = Setting.bool("version", false, "Print the version and exit.")
  let help = Setting.bool("help", false, "Print this help and exit.")
}

struct UnsafeFlags: FlagGroup {
  static let title = "Unsafe"

  let forceNewCluster = Setting.bool(
    "force-new-cluster",
    false,
    "Go on as the only member of a new cluster."
  )
  let unsafeNoFsync = Setting.bool(
    "unsafe-no-fsync",
    false,
    "Do not sync files; a power failure then loses data."
  )
}

private let ignoredServerFlags: [any FlagList] = [
  Setting.text("logger", "zap", nil), Setting.text("log-package-levels", "", nil),
  Setting.bool("enable-pprof", false, nil), Setting.duration("grpc-keepalive-min-time", "5s", nil),
  Setting.bool("socket-reuse-address", true, nil), Setting.text("discovery-fallback", "exit", nil),
  Setting.duration("downgrade-check-time", "5s", nil),
  Setting.bool("txn-mode-write-with-shared-buffer", true, nil),
  Setting.bool("next-cluster-version-compatible", false, nil),
  Setting.text("client-cert-file", "", nil), Setting.text("client-key-file", "", nil),
  Setting.bool("enable-distributed-tracing", false, nil),
  [
    "distributed-tracing-address", "distributed-tracing-service-name",
    "distributed-tracing-instance-id", "distributed-tracing-sampling-rate",
    "proxy-failure-wait", "proxy-refresh-interval", "proxy-dial-timeout", "proxy-write-timeout",
    "proxy-read-timeout", "cluster-active-size", "cluster-remove-delay",
    "cluster-sync-interval",
    "config", "max-result-buffer", "max-retry-attempts", "peer-heartbeat-interval",
    "peer-election-timeout", "retry-interval", "test.coverprofile", "test.outputdir",
  ].map { Setting.text($0, "", nil) },
  ["force", "snapshot", "v", "vv"].map { Setting.bool($0, false, nil) },
]
