internal import ByteCoding
internal import EtcdMember
internal import LeaseCore
package import Monitoring
internal import Networking
internal import StoreV2

// Statistics and metrics.
//
// > Source: wire.md §14, §19; features.md V2-10.
extension V2API {
  /// Answers `/v2/stats/self`.
  ///
  /// > Deviation: the rates are those of the last full second, not of the last 200 messages.
  func serveOwnStatistics(_ call: V2Call) throws {
    try call.allow("GET")
    func rate(_ count: Int) -> JSONValue? { count == 0 ? nil : .number("\(count)") }
    let received = traffic.receivedAppends.lastSecond(now: loop.now)
    let sent = traffic.sentAppends.lastSecond(now: loop.now)
    let leaderInfo = JSONValue.fields([
      "leader": .string(leader.id == 0 ? "" : String(leader.id, radix: 16)),
      "uptime": .duration(milliseconds: member.now.milliseconds(since: leader.since)),
      "startTime": .time(leader.since),
    ])
    let statistics = JSONValue.fields([
      "name": .string(member.options.name), "id": .string(String(member.id, radix: 16)),
      "state": .string(member.isLeader ? "StateLeader" : "StateFollower"),
      "startTime": .time(start), "leaderInfo": leaderInfo,
      "recvAppendRequestCnt": .number("\(traffic.receivedAppends.total)"),
      "recvPkgRate": rate(received.count), "recvBandwidthRate": rate(received.byteCount),
      "sendAppendRequestCnt": .number("\(traffic.sentAppends.total)"),
      "sendPkgRate": rate(sent.count), "sendBandwidthRate": rate(sent.byteCount),
    ])
    call.send(200, statistics.goEncoded)
  }

  /// Answers `/v2/stats/leader`.
  func serveLeaderStatistics(_ call: V2Call) throws {
    try call.allow("GET")
    guard member.isLeader else { throw V2Refusal(403, "not current leader") }
    let followers = traffic.links.sorted { $0.key < $1.key }.map { id, link in
      let times = link.appendLatency
      let latency = JSONValue.fields([
        "current": .number("\(times.last)"), "average": .number("\(times.mean)"),
        "standardDeviation": .number("\(times.deviation)"),
        "minimum": .number("\(times.range.lowerBound)"),
        "maximum": .number("\(times.range.upperBound)"),
      ])
      let counts = JSONValue.fields([
        "fail": .number("\(link.lostAppendCount)"), "success": .number("\(times.count)"),
      ])
      let value = JSONValue.fields(["latency": latency, "counts": counts])
      return JSONMember(name: String(id, radix: 16), value: value)
    }
    let id = JSONValue.string(String(member.id, radix: 16))
    call.send(200, JSONValue.fields(["leader": id, "followers": .object(followers)]).goEncoded)
  }

  /// Writes the metrics of the requests for keys.
  package func writeMetrics(to text: inout MetricsText) { counts.write(to: &text) }
}

/// Counters of the requests for keys by method, without watches.
struct KeyRequestCounts {
  var received: [String: Int] = [:]
  /// Failed requests by method and status.
  var failed: [String: [Int: Int]] = [:]
  private var durations: [String: Histogram] = [:]

  mutating func succeeded(_ method: String, seconds: Double) {
    durations[method, default: Histogram(start: 0.0005, factor: 2, count: 13)].add(seconds)
  }

  fileprivate func write(to text: inout MetricsText) {
    var name = "etcd_http_received_total"
    text.begin(name, "Requests for v2 keys.", "counter")
    for (method, count) in received.sorted(by: <) {
      text.line(name, ["method": method], "\(count)")
    }
    name = "etcd_http_failed_total"
    text.begin(name, "Failed requests for v2 keys.", "counter")
    for (method, counts) in failed.sorted(by: { $0.key < $1.key }) {
      for (status, count) in counts.sorted(by: <) {
        text.line(name, ["code": "\(status)", "method": method], "\(count)")
      }
    }
    name = "etcd_http_successful_duration_seconds"
    text.begin(name, "Durations of successful requests for v2 keys.", "histogram")
    for (method, histogram) in durations.sorted(by: { $0.key < $1.key }) {
      text.lines(name, ["method": method], histogram)
    }
  }
}

extension JSONValue {
  fileprivate static func time(_ time: Instant) -> Self {
    .string(V2Time(unixNanoseconds: time.milliseconds * 1_000_000).description)
  }

  /// A duration in Go's syntax, such as `1h0m2.5s`.
  fileprivate static func duration(milliseconds: Int64) -> Self {
    let minutes = milliseconds / 60_000
    let whole = (minutes >= 60 ? "\(minutes / 60)h" : "") + (minutes > 0 ? "\(minutes % 60)m" : "")
    return .string("\(whole)\(Double(milliseconds % 60_000) / 1_000)s")
  }
}
