/// The flags of the gRPC proxy, in the order of its help.
struct GRPCProxyFlags: SubcommandFlags {
  let common = EndpointFlags()
  let proxy = ProxyingFlags()
  let cluster = UpstreamFlags()
  let clients = DownstreamFlags()
  let ignored = IgnoredFlags([
    Setting.bool("enable-pprof", false, nil), Setting.bool("permit-without-stream", false, nil),
    Setting.duration("grpc-keepalive-min-time", "5s", nil),
  ])
}

struct ProxyingFlags: FlagGroup {
  static let title = "Proxy"

  let namespace = Setting.text("namespace", "", "Prefix that is put before all keys.")
  let advertiseClientURL = Setting.text(
    "advertise-client-url",
    "127.0.0.1:23790",
    "Address in the member list, if not --listen-addr; empty to list the cluster."
  )
  let resolverPrefix = Setting.text(
    "resolver-prefix",
    "",
    "Prefix below which the proxies of a group register."
  )
  let resolverTTL = Setting.number(
    "resolver-ttl",
    0,
    "Seconds for which a registration outlives its proxy."
  )
  let metricsAddr = Setting.text("metrics-addr", "", "One more URL for /metrics and /health.")
  let serializableOrdering = Setting.bool(
    "serializable-ordering",
    false,
    "Never answer a read from an older revision."
  )
  let enableGRPCLogging = Setting.bool(
    "enable-grpc-logging",
    false,
    "Log the method and the client of each call."
  )
  let leasingPrefix = Setting.text(
    "leasing-prefix",
    "",
    "Must be empty: keys are not leased to proxies."
  )
}

struct UpstreamFlags: FlagGroup {
  static let title = "Connections to the cluster"

  let endpointsAutoSyncInterval = Setting.duration(
    "endpoints-auto-sync-interval",
    "0s",
    "How often the member list is read."
  )
  let dialKeepaliveTime = Setting.duration(
    "dial-keepalive-time",
    "0s",
    "Silence after which a server is pinged."
  )
  let dialKeepaliveTimeout = Setting.duration(
    "dial-keepalive-timeout",
    "20s",
    "Time limit for the answer to a ping."
  )
  let maxSendBytes = Setting.number("max-send-bytes", 2 << 20, "Largest request in bytes.")
  let maxRecvBytes = Setting.number(
    "max-recv-bytes",
    Int64(Int32.max),
    "Largest response in bytes."
  )
  let cert = Setting.file("cert", "Certificate of the proxy, without a common name.")
  let key = Setting.file("key", "Key of that certificate.")
  let cacert = Setting.file("cacert", "Authorities that sign the certificates of the servers.")
  let insecureSkipTLSVerify = Setting.bool(
    "insecure-skip-tls-verify",
    false,
    "Accept any certificate of a server."
  )
}

struct DownstreamFlags: FlagGroup {
  static let title = "Connections of clients"

  let certFile = Setting.file("cert-file", "Certificate that clients see.")
  let keyFile = Setting.file("key-file", "Key of that certificate.")
  let trustedCAFile = Setting.file(
    "trusted-ca-file",
    "Authorities that sign the certificates of clients."
  )
  let clientCRLFile = Setting.file("client-crl-file", "Revoked certificates.")
  let autoTLS = Setting.bool("auto-tls", false, "Use a self-signed certificate.")
  let selfSignedCertValidity = Setting.number(
    "self-signed-cert-validity",
    1,
    in: 1...1_000,
    "Years for which it is valid."
  )
  let dataDir = Setting.text("data-dir", "default.proxy", "Where it is kept.")
  let listenCipherSuites = Setting.repeatedList(
    "listen-cipher-suites",
    "",
    "Cipher suites, separated by commas."
  )
  let tlsMinVersion = Setting.text("tls-min-version", "TLS1.2", "`TLS1.2` or `TLS1.3`.")
  let tlsMaxVersion = Setting.text("tls-max-version", "", "`TLS1.2` or `TLS1.3`.")
  let maxConcurrentStreams = Setting.number(
    "max-concurrent-streams",
    Int64(UInt32.max),
    "Open calls on each connection."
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
}
