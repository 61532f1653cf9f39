internal import ClusterState
internal import EtcdMember
internal import EtcdMessages
internal import GRPCFormat
package import MemberRunning
package import Monitoring
package import Networking
internal import SchemaFormat
package import SystemIO

/// Settings of the client API.
package struct ClientAPIOptions: Sendable {
  /// Whether the common name of a client's certificate is its user name; `--client-cert-auth`.
  package var usesCertificateNames = false
  /// Allowed origins of web pages (CORS); `*` for all.
  package var origins = ["*"]
  /// Allowed host names in requests without TLS; `*` for all.
  package var hosts = ["*"]
  /// Maximum number of concurrent JSON calls; `--max-concurrent-streams`.
  package var jsonCallCountMax = Int(UInt32.max)

  /// Whether the methods can be called with JSON; `--enable-grpc-gateway`.
  package var hasGateway = true
  /// Whether the durations of calls are measured; `--metrics extensive`.
  package var measuresCalls = false
  /// Whether gRPC's health service reports a defragmentation; `StopGRPCServiceOnDefrag`.
  package var isUnhealthyDuringDefragmentation = false
  /// Duration from which a call is logged as slow.
  package var slowMilliseconds: Int64 = 300

  /// Creates etcd's defaults.
  package init() {}
}

/// A listener for clients.
package struct ClientListener: Sendable {
  /// What it serves.
  package enum Content: Sendable {
    /// gRPC and HTTP.
    case everything
    /// Only gRPC, because HTTP has listeners of its own.
    case calls
    /// Only HTTP.
    case http
    /// Metrics and health.
    case metrics
  }

  /// What it serves.
  package var content: Content

  /// Creates a listener.
  package init(_ content: Content = .everything) { self.content = content }
}

/// The client API of a member: its gRPC services and HTTP endpoints.
///
///     HTTPServer ─▶ ClientAPI ─▶ Call ─▶ a service ─▶ MemberRunner
///                                 ▲          │
///                                 └──────────┘ responses, the end
///
/// Everything runs on the thread of the event loop.
///
/// > Source: wire.md §1, §13; `server/embed/serve.go`, in etcd.
package final class ClientAPI {
  /// Answers the requests below `/v2/`, with header fields for the response; nil without that API.
  package var serveV2: ((HTTPExchange, [HTTPField]) -> Void)?

  let loop: EventLoop
  let runner: MemberRunner
  let options: ClientAPIOptions
  let log: ServerLog
  /// The calls that are being answered.
  var calls = OpenCalls()
  /// The last watch response with its encoding; the watchers of a key get the same one in a row.
  var lastBroadcast = (response: WatchResponse(), frame: WatchResponse().framed)
  /// Calls with JSON.
  let gateway: GatewayQueue
  /// Descriptors of the methods of the emulated release, for reflection.
  lazy var protoFiles = ProtoFiles(Method.all.filter { $0.since <= release.minor })
  /// Functions that write further metrics.
  var metricsSources: [(inout MetricsText) -> Void] = []
  /// Counters for metrics.
  var callCounts = CallCounts()
  var maintenanceTimes = MaintenanceTimes()
  var healthCounts: (successes: UInt64, failures: UInt64) = (0, 0)
  /// Results of the checks of `/livez` and `/readyz`.
  var probeCounts = ProbeCounts()
  var metricsRequestCount: UInt64 = 0
  /// Number of consecutive election timeouts without a leader.
  private var leaderlessCount = 0

  /// Creates the services of a member.
  package init(
    on loop: EventLoop,
    _ runner: MemberRunner,
    _ options: ClientAPIOptions = ClientAPIOptions(),
    _ log: ServerLog = .none
  ) {
    (self.loop, self.runner, self.options, self.log) = (loop, runner, options, log)
    gateway = GatewayQueue(openCountMax: options.jsonCallCountMax)
    watchDeadlines()
    watchLeader()
  }

  /// The emulated release.
  var release: SemanticVersion { runner.member.options.release }

  /// Maximum size of an encoded request.
  ///
  /// > Source: wire.md §1, Server options; `grpcOverheadBytes`.
  var requestByteCountMax: Int { runner.member.options.requestByteCountMax + 512 << 10 }

  /// Answers a request of a client.
  package func handle(_ exchange: HTTPExchange, at listener: ClientListener = ClientListener()) {
    switch listener.content {
    case .everything where exchange.isCall, .calls: answerCall(exchange)
    case .everything, .http, .metrics: answerHTTP(exchange, at: listener)
    }
  }

  /// Adds metrics to those that the member has itself.
  package func addMetrics(_ write: @escaping (inout MetricsText) -> Void) {
    metricsSources.append(write)
  }

  /// Whether any call with a single response waits for it.
  package var hasUnaryCalls: Bool { calls.all.contains { !$0.method.isStream } }

  /// Ends all calls, because the server stops.
  package func stop() {
    for call in calls.all { call.end(.stopped) }
  }

  // MARK: gRPC

  private func answerCall(_ exchange: HTTPExchange) {
    let path = exchange.request.path
    guard let method = Method.byPath[path], method.since <= release.minor else {
      return exchange.finishCall(.unknownMethod(path))
    }
    let call = GRPCCall(self, method, exchange)
    exchange.handler = call
    call.open()
  }

  /// Returns the error if the member cannot answer a call now; else nil.
  ///
  /// > Source: wire.md §3; `server/etcdserver/api/v3rpc/interceptor.go`, in etcd.
  func refusal(of call: Call) -> RPCError? {
    let member = runner.member
    if !call.method.allowsLearner, member.cluster.member(member.id)?.isLearner == true {
      return RPCError(ClientError.notSupportedForLearner, release)
    }
    return call.context.requiresLeader && member.leader == 0 ? .noLeader : nil
  }

  // MARK: Time

  /// Ends the calls whose deadlines have passed.
  ///
  /// The clients know that themselves; this only frees what the calls hold. So it is enough to look
  /// now and then.
  private func watchDeadlines() {
    loop.after(milliseconds: 100) { [weak self] in
      guard let self else { return }
      let now = loop.now
      for call in calls.all where call.context.deadline.map({ $0 <= now }) ?? false {
        call.end(.deadlineExceeded)
      }
      watchDeadlines()
    }
  }

  /// Ends streams that want a leader when there has been none for three election timeouts.
  ///
  /// > Source: wire.md §3; `monitorLeader` in `interceptor.go`.
  private func watchLeader() {
    let options = runner.member.options
    let wait = Int64(options.electionTicks) * options.heartbeatMilliseconds
    loop.after(milliseconds: wait) { [weak self] in
      guard let self else { return }
      leaderlessCount = runner.member.leader == 0 ? leaderlessCount + 1 : 0
      if leaderlessCount >= 3 {
        for call in calls.all where call.context.requiresLeader && call.method.isStream {
          call.end(.noLeader)
        }
      }
      watchLeader()
    }
  }
}

extension RPCError {
  /// The error for an unknown method.
  static func unknownMethod(_ path: String) -> RPCError {
    let names = path.split(separator: "/", omittingEmptySubsequences: false)
    guard names.count == 3, names[0].isEmpty else {
      return RPCError(.unimplemented, "malformed method name: \"\(path)\"")
    }
    guard Method.serviceNames.contains(String(names[1])) else {
      return RPCError(.unimplemented, "unknown service \(names[1])")
    }
    return RPCError(.unimplemented, "unknown method \(names[2]) for service \(names[1])")
  }
}
