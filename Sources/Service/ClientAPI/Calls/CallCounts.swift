internal import EtcdMessages
internal import GRPCFormat
internal import Monitoring

/// Counters of calls by method and status, for metrics.
///
/// > Source: wire.md §19, `grpc_server_…`.
struct CallCounts {
  /// The calls of one method.
  private struct Counts {
    var started: UInt64 = 0
    var received: UInt64 = 0
    var sent: UInt64 = 0
    /// Ended calls by status code; 0 for success.
    var ended = [UInt64](repeating: 0, count: 17)
    var durations = Histogram(limits: [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10])
  }

  private var methods = Array(repeating: Counts(), count: Method.all.count)
  /// Calls by the API version that clients send, unary ones and streams.
  private var clients: [String: (unary: UInt64, streams: UInt64)] = [:]
  /// Largest number of versions that are counted apart; clients choose the texts.
  private static let clientVersionCountMax = 100
  /// Bytes of gRPC messages.
  var receivedByteCount: UInt64 = 0
  var sentByteCount: UInt64 = 0
  /// Events sent to watchers.
  var eventCount: UInt64 = 0

  mutating func started(_ call: Call) {
    methods[call.method.number].started += 1
    var version = call.context.clientVersion
    if clients[version] == nil, clients.count >= Self.clientVersionCountMax { version = "other" }
    if call.method.isStream {
      clients[version, default: (0, 0)].streams += 1
    } else {
      clients[version, default: (0, 0)].unary += 1
    }
  }

  mutating func received(_ method: Method) { methods[method.number].received += 1 }

  mutating func sent(_ method: Method) { methods[method.number].sent += 1 }

  mutating func ended(_ method: Method, _ code: StatusCode?) {
    methods[method.number].ended[code?.rawValue ?? 0] += 1
  }

  mutating func measured(_ method: Method, seconds: Double) {
    methods[method.number].durations.add(seconds)
  }

  // MARK: Text

  func writeDurations(to text: inout MetricsText) {
    let name = "grpc_server_handling_seconds"
    text.begin(name, "Durations of calls.", "histogram")
    for method in Method.all { text.lines(name, method.labels, methods[method.number].durations) }
  }

  func write(to text: inout MetricsText) {
    write("started", "Total number of calls begun", to: &text) { $0.started }
    write("msg_received", "Total number of messages received", to: &text) { $0.received }
    write("msg_sent", "Total number of messages sent", to: &text) { $0.sent }
    let name = "grpc_server_handled_total"
    text.begin(name, "Total number of calls ended, by status code.", "counter")
    for method in Method.all {
      for (code, count) in methods[method.number].ended.enumerated() where code == 0 || count > 0 {
        let labels: MetricsText.Labels = [
          "grpc_code": StatusCode(rawValue: code)?.name ?? "OK", "grpc_method": method.name,
          "grpc_service": method.service, "grpc_type": method.type,
        ]
        text.line(name, labels, String(count))
      }
    }
    let requests = "etcd_server_client_requests_total"
    text.begin(requests, "Number of calls by version of the client.", "counter")
    for (version, count) in clients.sorted(by: { $0.key < $1.key }) {
      for (type, count) in [("stream", count.streams), ("unary", count.unary)] where count > 0 {
        text.line(requests, ["client_api_version": version, "type": type], String(count))
      }
    }
    text.counter(
      "etcd_network_client_grpc_received_bytes_total",
      "Number of bytes received from clients.",
      receivedByteCount
    )
    text.counter(
      "etcd_network_client_grpc_sent_bytes_total",
      "Number of bytes sent to clients.",
      sentByteCount
    )
    text.counter("etcd_debugging_mvcc_events_total", "Number of events sent.", eventCount)
  }

  private func write(
    _ name: String,
    _ help: String,
    to text: inout MetricsText,
    _ value: (Counts) -> UInt64
  ) {
    let name = "grpc_server_\(name)_total"
    text.begin(name, help + ".", "counter")
    for method in Method.all {
      text.line(name, method.labels, String(value(methods[method.number])))
    }
  }
}

extension Method {
  fileprivate var labels: MetricsText.Labels {
    ["grpc_method": name, "grpc_service": service, "grpc_type": type]
  }

  /// The kind of method, as metrics name it.
  fileprivate var type: String {
    switch kind {
    case .unary: "unary"
    case .serverStream: "server_stream"
    case .bidirectionalStream: "bidi_stream"
    }
  }
}
