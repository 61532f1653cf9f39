internal import Applying
internal import ByteCoding
package import EtcdMember
internal import EtcdMessages
package import Monitoring
internal import ProtoWire
package import SystemIO

/// Measures the work of a member for metrics, and logs slow entries and reads.
///
/// > Source: wire.md §19; features.md ES-23.
package final class WorkTimes: MemberObserver {
  /// The labels of a duration.
  private struct Operation: Hashable {
    /// The kind of request; nil for a transaction that only reads.
    var kind: RequestKind?
    /// The method of a v2 request.
    var method: String?
    var isSuccess: Bool

    var name: String { method ?? kind?.metricName ?? "ReadonlyTxn" }
  }

  private let slowMilliseconds: Int64
  private let log: ServerLog
  private var watch = Stopwatch()
  private var entries: [Operation: Histogram] = [:]
  private var reads = (succeeded: WorkTimes.workHistogram, refused: WorkTimes.workHistogram)
  /// Durations from the arrival of a request to its answer.
  private var requests: [Operation: Histogram] = [:]
  private var slowCount = 0
  private var leaseTTLs = Histogram(start: 1, factor: 2, count: 24)
  private var snapshots = Histogram(start: 0.001, factor: 2, count: 14)
  private var compactionSteps = Histogram(start: 1, factor: 2, count: 13)
  private var compactions = Histogram(start: 100, factor: 2, count: 14)
  /// Runs since the first step of the current compaction.
  private var compactionWatch: Stopwatch?
  private var lastCompactionSeconds: Int64 = 0
  /// The entry or read that ended last; nil after an entry without a request.
  private var last: (operation: Operation, isRead: Bool, seconds: Double)?
  private var traceCount = 0
  /// Runs since the last trace.
  private var traceWatch: Stopwatch?

  private static let workHistogram = Histogram(start: 0.0001, factor: 2, count: 20)
  private static let requestHistogram = Histogram(start: 0.001, factor: 2, count: 14)
  /// Time from the arrival of a request to its answer, above which its steps are logged.
  private static let traceMilliseconds: Int64 = 100

  /// Creates empty measurements; `slowMilliseconds` is `--warning-apply-duration`.
  package init(slowMilliseconds: Int64, _ log: ServerLog) {
    (self.slowMilliseconds, self.log) = (slowMilliseconds, log)
  }

  package func workBegan() { watch = Stopwatch() }

  package func workEnded(_ work: MemberWork) { note(work, watch.seconds) }

  package func backgroundWorkEnded(_ work: MemberWork, milliseconds: Int64) {
    note(work, Double(milliseconds) / 1_000)
  }

  private func note(_ work: MemberWork, _ seconds: Double) {
    switch work {
    case .entry(let entry, let applied): note(entry, applied, seconds)
    case .read(let request, let result):
      var operation = Operation(isSuccess: true)
      if case .range = request { operation.kind = .range }
      if case .failure = result { operation.isSuccess = false }
      if operation.isSuccess { reads.succeeded.add(seconds) } else { reads.refused.add(seconds) }
      last = (operation, true, seconds)
      warnIfSlow(request, prefix: "read-only \(operation.kind ?? .txn) ", seconds)
    case .snapshot: snapshots.add(seconds)
    case .compactionStep(let isLast):
      compactionSteps.add(seconds * 1_000)
      let whole = compactionWatch ?? Stopwatch()
      compactionWatch = isLast ? nil : whole
      guard isLast else { return }
      compactions.add(whole.seconds * 1_000)
      lastCompactionSeconds = ThisProcess.timeOfDayMilliseconds / 1_000
    }
  }

  private func note(_ entry: Entry, _ applied: Applied, _ seconds: Double) {
    last = nil
    let data = entry.data ?? []
    guard entry.type == .normal, !data.isEmpty else { return }
    var operation = Operation(isSuccess: true)
    do throws(ProtoError) {
      operation.kind = try EntryPayload.validate(data.rawSpan, type: .normal)
    } catch {
      return
    }
    if operation.kind == .v2, case .v2(let request) = entry.request {
      // Unknown methods share one label, so that a peer cannot create metrics without limit.
      let isKnown = ["DELETE", "POST", "PUT", "QGET", "SYNC"].contains(request.method)
      operation.method = isKnown ? request.method : "unknown"
    }
    switch applied.outcome {
    case .refused: operation.isSuccess = false
    case .answered(.leaseGrant(let lease)): leaseTTLs.add(Double(lease.ttl))
    case .answered, .nothing: break
    }
    entries[operation, default: Self.workHistogram].add(seconds)
    last = (operation, false, seconds)
    warnIfSlow(entry.request, prefix: "", seconds)
  }

  /// Measures a request, and logs its steps if it took long.
  ///
  /// > Deviation: A trace has two steps, and there is at most one in 100 ms. Requests that wait for
  /// > the same sync are late for the same reason, and a line for each would delay the next ones.
  ///
  /// > Source: features.md ES-22.
  package func clientWaited(milliseconds: Int64) {
    guard let last else { return }
    requests[last.operation, default: Self.requestHistogram]
      .add(Double(milliseconds) / 1_000 + last.seconds)
    let work = Int64(last.seconds * 1_000)
    guard milliseconds + work > Self.traceMilliseconds else { return }
    if let traceWatch, Int64(traceWatch.seconds * 1_000) < Self.traceMilliseconds { return }
    traceWatch = Stopwatch()
    traceCount += 1
    let names =
      last.isRead
      ? ["agreement among raft nodes before linearized reading", "range keys"]
      : ["process raft request", "apply"]
    let steps = zip(names, [milliseconds, work]).map {
      JSONValue.string("'\($0)' (duration: \($1)ms)")
    }
    log(
      .info,
      "trace[\(traceCount)] \(last.operation.kind?.rawValue ?? "transaction")",
      ["duration": .milliseconds(milliseconds + work), "steps": .array(steps)]
    )
  }

  private func warnIfSlow(
    _ request: @autoclosure () -> InternalRaftRequest.Request?,
    prefix: @autoclosure () -> String,
    _ seconds: Double
  ) {
    guard seconds * 1_000 > Double(slowMilliseconds) else { return }
    slowCount += 1
    log(
      .warn,
      "apply request took too long",
      [
        "took": .milliseconds(Int64(seconds * 1_000)),
        "expected-duration": .milliseconds(slowMilliseconds), "prefix": .string(prefix()),
        "request": .string(request()?.logText ?? ""),
      ]
    )
  }

  private func sorted(_ durations: [Operation: Histogram]) -> [(Operation, Histogram)] {
    durations.sorted { "\($0.key.name) \($0.key.isSuccess)" < "\($1.key.name) \($1.key.isSuccess)" }
  }

  /// Writes the metrics.
  package func write(to text: inout MetricsText) {
    let (apply, range, request) = (
      "etcd_server_apply_duration_seconds", "etcd_server_range_duration_seconds",
      "etcd_server_request_duration_seconds"
    )
    text.begin(apply, "The latency distribution of entries.", "histogram")
    for (one, durations) in sorted(entries) {
      let version = one.kind == .v2 ? "v2" : "v3"
      text.lines(
        apply,
        ["op": one.name, "success": "\(one.isSuccess)", "version": version],
        durations
      )
    }
    text.begin(range, "The latency distribution of reads.", "histogram")
    text.lines(range, ["success": "false"], reads.refused)
    text.lines(range, ["success": "true"], reads.succeeded)
    text.begin(request, "The latency distribution of answered requests.", "histogram")
    for (one, durations) in sorted(requests) {
      text.lines(request, ["success": "\(one.isSuccess)", "type": one.name], durations)
    }
    text.counter("etcd_server_slow_apply_total", "Slow entries and reads.", slowCount)
    text.histogram("etcd_debugging_lease_ttl_total", "TTLs of granted leases.", leaseTTLs)
    text.histogram(
      "etcd_debugging_snap_save_total_duration_seconds",
      "The latency distribution of saving snapshot files.",
      snapshots
    )
    let name = "etcd_debugging_mvcc_db_compaction_"
    text.histogram(name + "pause_duration_milliseconds", "Steps of compactions.", compactionSteps)
    text.histogram(name + "total_duration_milliseconds", "Whole compactions.", compactions)
    text.gauge(name + "last", "Unix time of the last compaction.", lastCompactionSeconds)
  }
}

extension RequestKind {
  /// The name in metrics, such as `DeleteRange`.
  fileprivate var metricName: String {
    rawValue.split(separator: "_").map { $0.prefix(1).uppercased() + $0.dropFirst() }.joined()
  }
}
