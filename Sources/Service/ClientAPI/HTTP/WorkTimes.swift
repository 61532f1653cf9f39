internal import Applying
internal import ByteCoding
package import EtcdMember
internal import EtcdMessages
package import Monitoring
package import SystemIO

/// Measures the work of a member for metrics, and logs slow entries and reads.
///
/// > Deviation: the durations of entries have no labels `op` and `version`.
///
/// > Source: wire.md §19; features.md ES-23.
package final class WorkTimes: MemberObserver {
  /// Durations by the result of the work.
  private struct Durations {
    var succeeded = Histogram(start: 0.0001, factor: 2, count: 20)
    var refused = Histogram(start: 0.0001, factor: 2, count: 20)
  }

  private let slowMilliseconds: Int64
  private let log: ServerLog
  private var watch = Stopwatch()
  private var entries = Durations()
  private var reads = Durations()
  private var slowCount = 0
  private var leaseTTLs = Histogram(start: 1, factor: 2, count: 24)
  private var snapshots = Histogram(start: 0.001, factor: 2, count: 14)
  private var compactionSteps = Histogram(start: 1, factor: 2, count: 13)
  private var compactions = Histogram(start: 100, factor: 2, count: 14)
  /// Runs since the first step of the current compaction.
  private var compactionWatch: Stopwatch?
  private var lastCompactionSeconds: Int64 = 0
  /// Index of the entry that was applied last, or nil for a read, and how long that took.
  private var last: (index: UInt64?, seconds: Double) = (nil, 0)
  /// Runs since the last trace.
  private var traceWatch: Stopwatch?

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
    case .entry(let applied):
      if case .refused = applied.outcome {
        entries.refused.add(seconds)
      } else {
        entries.succeeded.add(seconds)
      }
      if case .answered(.leaseGrant(let lease)) = applied.outcome {
        leaseTTLs.add(Double(lease.ttl))
      }
      last = (applied.index, seconds)
      warnIfSlow(seconds)
    case .read(let result):
      if case .failure = result { reads.refused.add(seconds) } else { reads.succeeded.add(seconds) }
      last = (nil, seconds)
      warnIfSlow(seconds)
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

  /// Logs the steps of a request that took long.
  ///
  /// > Deviation: A trace has two steps, and there is at most one in 100 ms. Requests that wait for
  /// > the same sync are late for the same reason, and a line for each would delay the next ones.
  ///
  /// > Source: features.md ES-22.
  package func clientWaited(milliseconds: Int64) {
    let work = Int64(last.seconds * 1_000)
    guard milliseconds + work > Self.traceMilliseconds else { return }
    if let traceWatch, Int64(traceWatch.seconds * 1_000) < Self.traceMilliseconds { return }
    traceWatch = Stopwatch()
    let names =
      last.index == nil
      ? ["agreement among raft nodes before linearized reading", "range keys"]
      : ["process raft request", "apply"]
    let steps = zip(names, [milliseconds, work]).map {
      JSONValue.string("'\($0)' (duration: \($1)ms)")
    }
    log(
      .info,
      "trace \(lastRequest)",
      ["duration": .string("\(milliseconds + work)ms"), "steps": .array(steps)]
    )
  }

  private var lastRequest: String { last.index.map { "entry \($0)" } ?? "read-only range" }

  private func warnIfSlow(_ seconds: Double) {
    guard seconds * 1_000 > Double(slowMilliseconds) else { return }
    slowCount += 1
    log(
      .warn,
      "apply request took too long",
      [
        "took": .string("\(Int(seconds * 1_000))ms"),
        "expected-duration": .string("\(slowMilliseconds)ms"), "request": .string(lastRequest),
      ]
    )
  }

  /// Writes the metrics.
  package func write(to text: inout MetricsText) {
    for (kind, work, durations) in [("apply", "entries", entries), ("range", "reads", reads)] {
      let name = "etcd_server_\(kind)_duration_seconds"
      text.begin(name, "The latency distribution of \(work).", "histogram")
      text.lines(name, ["success": "false"], durations.refused)
      text.lines(name, ["success": "true"], durations.succeeded)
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
