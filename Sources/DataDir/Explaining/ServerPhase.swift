/// Where in its life a server is, at a line of its log.
enum ServerPhase {
  /// It has begun, and serves no client yet.
  case starting
  /// It has a quorum, and serves clients.
  case serving
  /// It has got a signal, and closes its connections.
  case stopping

  /// The messages with which the phases begin.
  static let beginnings: [(text: String, phase: ServerPhase)] = [
    ("starting an etcd server", .starting), ("etcdmain: etcd Version", .starting),
    ("ready to serve client requests", .serving), ("received … signal; shutting down", .stopping),
  ]

  /// The explanations of what every member logs until it has found the others, and while it stops.
  ///
  /// At other times they are the consequence of a fault more often than its cause.
  static let passingTroubles: Set = [
    "connection-refused", "deadline-exceeded", "join-no-answer", "k3s-waits", "leader-changed",
    "member-unknown", "membership-change-pending", "peer-unreachable", "quorum-lost",
    "read-index-slow", "request-timeout",
  ]
}
