struct ClusteringFlags: FlagGroup {
  static let title = "Clustering"

  let initialAdvertisePeerURLs = Setting.list(
    "initial-advertise-peer-urls",
    "http://localhost:2380",
    "Peer URLs that the other members are told."
  )
  let initialCluster = Setting.text(
    "initial-cluster",
    "",
    "Members of a new cluster: NAME=URL, separated by commas."
  )
  let initialClusterState = Setting.text(
    "initial-cluster-state",
    "new",
    "`new`, or `existing` to join a running cluster."
  )
  let initialClusterToken = Setting.text(
    "initial-cluster-token",
    "etcd-cluster",
    "Token that tells clusters apart."
  )
  let advertiseClientURLs = Setting.list(
    "advertise-client-urls",
    "http://localhost:2379",
    "Client URLs that are told to all."
  )
  let strictReconfigCheck = Setting.bool(
    "strict-reconfig-check",
    true,
    "Refuse membership changes that put the quorum at risk."
  )
  let preVote = Setting.bool(
    "pre-vote",
    true,
    "Ask whether an election could be won before calling it."
  )
  let initialElectionTickAdvance = Setting.bool(
    "initial-election-tick-advance",
    true,
    "Let a lone member lead soon after a restart."
  )
  let maxLearners = Setting.number(
    "max-learners",
    1,
    "Largest number of learners; the same on all members."
  )
}

struct DiscoveryFlags: FlagGroup {
  static let title = "Discovery"

  let srv = Setting.text("discovery-srv", "", "DNS domain whose SRV records name the members.")
  let srvName = Setting.text("discovery-srv-name", "", "Suffix of the service in these records.")
  let url = Setting.text("discovery", "", "URL of a v2 discovery service.")
  let proxy = Setting.text(
    "discovery-proxy",
    "",
    "HTTP proxy for a v2 discovery service without TLS."
  )
  let token = Setting.text("discovery-token", "", "Name of the cluster in a v3 discovery service.")
  let endpoints = Setting.list(
    "discovery-endpoints",
    "",
    "Endpoints of that service, separated by commas."
  )
  let dialTimeout = Setting.duration(
    "discovery-dial-timeout",
    "2s",
    "Time limit for connecting to it."
  )
  let requestTimeout = Setting.duration(
    "discovery-request-timeout",
    "5s",
    "Time limit for a request to it."
  )
  let keepaliveTime = Setting.duration(
    "discovery-keepalive-time",
    "2s",
    "Silence before it is pinged; raised to 10s."
  )
  let keepaliveTimeout = Setting.duration(
    "discovery-keepalive-timeout",
    "6s",
    "Time limit for the answer to a ping."
  )
  let insecureTransport = Setting.bool(
    "discovery-insecure-transport",
    true,
    "Connect without TLS if no file is given."
  )
  let insecureSkipTLSVerify = Setting.bool(
    "discovery-insecure-skip-tls-verify",
    false,
    "Accept any certificate of the service."
  )
  let cert = Setting.file("discovery-cert", "Certificate with which this member calls the service.")
  let key = Setting.file("discovery-key", "Key of that certificate.")
  let cacert = Setting.file(
    "discovery-cacert",
    "Authorities that the service must be certified by."
  )
  let user = Setting.text("discovery-user", "", "User name at the service.")
  let password = Setting.text("discovery-password", "", "Password of that user.")
}
