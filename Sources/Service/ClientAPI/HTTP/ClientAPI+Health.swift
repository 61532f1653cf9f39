internal import Applying
internal import ByteCoding
internal import ClusterState
internal import EtcdMember
internal import EtcdMessages
internal import MemberRunning
internal import Monitoring
internal import Networking
internal import ProtoWire
internal import SchemaFormat
internal import SystemIO

// Whether the member can serve: for load balancers, monitoring and Kubernetes.
//
// > Source: wire.md §13; drop-in.md §7; `server/etcdserver/api/etcdhttp/health.go`, in etcd.
extension ClientAPI {
  // MARK: /health

  func health(_ exchange: HTTPExchange) {
    guard allowsGet(exchange) else { return }
    let query = Query(exchange.request.query)
    let excluded = query.values("exclude")
    let isSerializable = query.values("serializable") == ["true"]
    let alarm = runner.member.machine.alarms.alarms.first { !excluded.contains("\($0.alarm)") }
    if let alarm {
      let names = ["\(AlarmType.noSpace)", "\(AlarmType.corrupt)"]
      let name = names.contains("\(alarm.alarm)") ? "\(alarm.alarm)" : "UNKNOWN"
      return answerHealth(exchange, "ALARM \(name)")
    }
    if !isSerializable, runner.member.leader == 0 {
      return answerHealth(exchange, "RAFT NO LEADER")
    }
    read(isSerializable: isSerializable) { [self] error in
      answerHealth(exchange, error.map { "RANGE ERROR:\($0)" })
    }
  }

  private func answerHealth(_ exchange: HTTPExchange, _ reason: String?) {
    if reason == nil { healthCounts.successes += 1 } else { healthCounts.failures += 1 }
    var writer = JSONWriter()
    writer.beginObject()
    writer.field("health", reason == nil ? "true" : "false")
    if release >= SemanticVersion(major: 3, minor: 4, patch: 29) {
      writer.field("reason", reason ?? "")
    }
    writer.endObject()
    if reason == nil {
      answer(exchange, 200, type: "text/plain; charset=utf-8", writer.bytes)
    } else {
      let text = String(decoding: writer.bytes, as: UTF8.self)
      log(.warn, "/health error", ["output": .string(text), "status-code": .integer(503)])
      answer(exchange, 503, text + "\n")
    }
  }

  /// Reads a key; passes on the error message, or nil if the read succeeded.
  private func read(isSerializable: Bool, then next: @escaping (String?) -> Void) {
    let range = RangeRequest.with {
      ($0.key, $0.limit, $0.keysOnly, $0.serializable) = ([0], 1, true, isSerializable)
    }
    runner.call(.request(.range(range)), .server) { result in
      switch result {
      case .success: next(nil)
      case .failure(let error): next(error.message)
      }
    }
  }

  // MARK: /livez, /readyz

  /// A health check.
  private enum Check: String {
    case dataCorruption = "data_corruption"
    case serializableRead = "serializable_read"
    case linearizableRead = "linearizable_read"
    case nonLearner = "non_learner"
  }

  /// Answers the probes of Kubernetes.
  func probe(_ exchange: HTTPExchange) {
    let hasProbes =
      release.minor == 4 ? release.patch >= 29 : release.minor > 5 || release.patch >= 11
    let parts = exchange.request.path.split(separator: "/", omittingEmptySubsequences: false)
    var checks: [Check] =
      parts[1] == "livez"
      ? [.serializableRead]
      : parts[1] == "readyz"
        ? [.dataCorruption, .serializableRead, .linearizableRead, .nonLearner] : []
    if parts.count == 3 { checks.removeAll { $0.rawValue != parts[2] } }
    guard hasProbes, parts.count < 4, !checks.isEmpty else {
      return answer(exchange, 404, "404 page not found\n")
    }
    guard allowsGet(exchange) else { return }
    let query = Query(exchange.request.query)
    let excluded = query.values("exclude")
    checks.removeAll { excluded.contains($0.rawValue) }
    run(checks[...], []) { [self, checks] lines in
      for (check, line) in zip(checks, lines) {
        probeCounts.add(String(parts[1]), check.rawValue, isHealthy: line.hasPrefix("[+]"))
      }
      let isHealthy = lines.allSatisfy { $0.hasPrefix("[+]") }
      let details = isHealthy && query.values("verbose").isEmpty ? [] : lines
      let text = (details + (isHealthy ? ["ok"] : [])).map { $0 + "\n" }.joined()
      answer(exchange, isHealthy ? 200 : 503, text)
    }
  }

  /// Runs the checks one after the other; passes on a line with the result of each.
  private func run(
    _ checks: ArraySlice<Check>,
    _ lines: [String],
    then next: @escaping ([String]) -> Void
  ) {
    guard let check = checks.first else { return next(lines) }
    run(check) { [self] error in
      let name = check.rawValue
      let line = error.map { "[-]\(name) failed: \($0)" } ?? "[+]\(name) ok"
      run(checks.dropFirst(), lines + [line], then: next)
    }
  }

  private func run(_ check: Check, then next: @escaping (String?) -> Void) {
    let member = runner.member
    switch check {
    case .serializableRead: read(isSerializable: true, then: next)
    case .linearizableRead: read(isSerializable: false, then: next)
    case .dataCorruption:
      let isCorrupt = member.machine.alarms.alarms.contains { $0.alarm == .corrupt }
      next(isCorrupt ? "alarm activated: CORRUPT" : nil)
    case .nonLearner:
      next(member.cluster.member(member.id)?.isLearner == true ? "not supported for learner" : nil)
    }
  }
}

/// Counters of the checks of `/livez` and `/readyz`, for metrics.
struct ProbeCounts {
  private var checks: [(probe: String, name: String, isHealthy: Bool, good: Int, bad: Int)] = []

  mutating func add(_ probe: String, _ name: String, isHealthy: Bool) {
    let position = checks.firstIndex { $0.probe == probe && $0.name == name } ?? checks.count
    if position == checks.count { checks.append((probe, name, isHealthy, 0, 0)) }
    checks[position].isHealthy = isHealthy
    if isHealthy { checks[position].good += 1 } else { checks[position].bad += 1 }
  }

  func write(to text: inout MetricsText) {
    let (last, total) = ("etcd_server_healthcheck", "etcd_server_healthchecks_total")
    text.begin(last, "Whether a check succeeded the last time.", "gauge")
    for check in checks {
      text.line(last, ["name": check.name, "type": check.probe], check.isHealthy ? "1" : "0")
    }
    text.begin(total, "Number of checks by result.", "counter")
    for check in checks {
      for (status, count) in [("error", check.bad), ("success", check.good)] where count > 0 {
        text.line(total, ["name": check.name, "status": status, "type": check.probe], "\(count)")
      }
    }
  }
}

/// The query of a URL.
struct Query {
  private let pairs: [(name: Substring, value: Substring)]

  init(_ text: String) {
    pairs = text.split(separator: "&").map { pair in
      let halves = pair.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
      return (halves[0], halves.count > 1 ? halves[1] : "")
    }
  }

  /// The values of a name.
  func values(_ name: String) -> [String] {
    pairs.filter { $0.name == name }.map { String($0.value) }
  }
}
