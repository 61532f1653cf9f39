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

  /// Creates empty measurements; `slowMilliseconds` is `--warning-apply-duration`.
  package init(slowMilliseconds: Int64, _ log: ServerLog) {
    (self.slowMilliseconds, self.log) = (slowMilliseconds, log)
  }

  package func workBegan() { watch = Stopwatch() }

  package func workEnded(_ work: MemberWork) {
    let seconds = watch.seconds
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
      warnIfSlow(seconds, "entry \(applied.index)")
    case .read(let result):
      if case .failure = result { reads.refused.add(seconds) } else { reads.succeeded.add(seconds) }
      warnIfSlow(seconds, "read-only range")
    case .snapshot: snapshots.add(seconds)
    case .compactionStep(let isLast):
      compactionSteps.add(seconds * 1_000)
      let whole = compactionWatch ?? watch
      compactionWatch = isLast ? nil : whole
      guard isLast else { return }
      compactions.add(whole.seconds * 1_000)
      lastCompactionSeconds = ThisProcess.timeOfDayMilliseconds / 1_000
    }
  }

  private func warnIfSlow(_ seconds: Double, _ request: @autoclosure () -> String) {
    guard seconds * 1_000 > Double(slowMilliseconds) else { return }
    slowCount += 1
    log(
      .warn,
      "apply request took too long",
      [
        "took": .string("\(Int(seconds * 1_000))ms"),
        "expected-duration": .string("\(slowMilliseconds)ms"), "request": .string(request()),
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
