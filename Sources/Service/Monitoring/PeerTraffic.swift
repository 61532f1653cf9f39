/// Counters of what a member exchanges with the others, for metrics and the v2 statistics.
///
/// > Source: wire.md §19, `etcd_network_…`; features.md V2-10.
package final class PeerTraffic {
  /// The counters for one other member.
  package final class Link {
    /// Whether a stream from the member works.
    package var isActive = false
    /// How often the last stream from the member broke.
    package var disconnectionCount = 0
    /// Messages to the member.
    package var sent = Direction()
    /// Messages from the member.
    package var received = Direction()
    /// Durations of probes.
    package var roundTrips = Histogram(start: 0.0001, factor: 2, count: 16)
    /// Milliseconds that it took to hand over each `MsgApp`.
    package var appendLatency = RunningStatistics()
    /// Number of `MsgApp` that could not be sent.
    package var lostAppendCount = 0

    /// Creates counters that are all zero.
    package init() {}
  }

  /// The counters for one direction of a link.
  package struct Direction {
    /// Bytes of messages and snapshots.
    package var byteCount = 0
    /// Number of messages that could not be sent or decoded.
    package var failureCount = 0
    fileprivate var openSnapshotCount = 0
    fileprivate var failedSnapshotCount = 0
    fileprivate var snapshots = Histogram(start: 0.1, factor: 2, count: 10)

    /// Counts a transfer of a snapshot that begins.
    package mutating func beginSnapshot() { openSnapshotCount += 1 }

    /// Counts the end of a transfer, with its duration if it succeeded.
    package mutating func endSnapshot(seconds: Double?) {
      openSnapshotCount -= 1
      if let seconds { snapshots.add(seconds) } else { failedSnapshotCount += 1 }
    }
  }

  /// The links by member id.
  package var links: [UInt64: Link] = [:]
  /// All `MsgApp` that were sent.
  package var sentAppends = MessageRate()
  /// All `MsgApp` that were received.
  package var receivedAppends = MessageRate()
  /// Heartbeats that left more than two intervals after the one before.
  package var lateHeartbeatCount = 0
  /// How long it took to receive and save the databases of snapshots.
  package var savedDatabases = Histogram(start: 0.1, factor: 2, count: 10)

  /// Creates counters that are all zero.
  package init() {}

  /// Writes the metrics of the member with an id.
  package func write(to text: inout MetricsText, of member: UInt64) {
    let links = links.sorted { $0.key < $1.key }.map { (String($0.key, radix: 16), $0.value) }
    func write(_ name: String, _ help: String, _ type: String, _ value: (Link) -> Int) {
      text.begin(name, help, type)
      for (id, link) in links {
        text.line(name, ["Local": String(member, radix: 16), "Remote": id], "\(value(link))")
      }
    }
    write("etcd_network_active_peers", "Connected members.", "gauge") { $0.isActive ? 1 : 0 }
    write("etcd_network_disconnected_peers_total", "Lost connections.", "counter") {
      $0.disconnectionCount
    }
    text.write(links.map { ($0, $1.sent) }, label: "To", "send", "sent")
    text.write(links.map { ($0, $1.received) }, label: "From", "receive", "received")
    let name = "etcd_network_peer_round_trip_time_seconds"
    text.begin(name, "Round-trip times to other members.", "histogram")
    for (id, link) in links { text.lines(name, ["To": id], link.roundTrips) }
    text.counter(
      "etcd_server_heartbeat_send_failures_total",
      "Late heartbeats.",
      lateHeartbeatCount
    )
    text.histogram(
      "etcd_snap_db_save_total_duration_seconds",
      "The latency distribution of saving received databases.",
      savedDatabases
    )
  }
}

extension MetricsText {
  fileprivate mutating func write(
    _ peers: [(String, PeerTraffic.Direction)],
    label: String,
    _ verb: String,
    _ participle: String
  ) {
    let (peer, snapshot) = ("etcd_network_peer_\(participle)_", "etcd_network_snapshot_\(verb)_")
    let metrics: [(String, String, String, (PeerTraffic.Direction) -> Int)] = [
      (peer + "bytes_total", "Bytes", "counter", \.byteCount),
      (peer + "failures_total", "Messages not", "counter", \.failureCount),
      (snapshot + "success", "Snapshots", "counter", { Int($0.snapshots.count) }),
      (snapshot + "failures", "Snapshots not", "counter", \.failedSnapshotCount),
      (snapshot + "inflights_total", "Snapshots being", "gauge", \.openSnapshotCount),
    ]
    for (name, subject, type, value) in metrics {
      begin(name, "\(subject) \(participle).", type)
      for (id, direction) in peers { line(name, [label: id], "\(value(direction))") }
    }
    let name = snapshot + "total_duration_seconds"
    begin(name, "Durations of the snapshots \(participle).", "histogram")
    for (id, direction) in peers { lines(name, [label: id], direction.snapshots) }
  }
}

/// Counts messages: all of them, and those of the last full second.
package struct MessageRate {
  /// Number of all messages.
  package private(set) var total = 0
  private var second: Int64 = 0
  private var current = (count: 0, byteCount: 0)
  private var previous = (count: 0, byteCount: 0)

  /// Counts a message at a time in milliseconds.
  package mutating func add(byteCount: Int, now: Int64) {
    if now / 1_000 != second {
      (previous, current, second) = (lastSecond(now: now), (0, 0), now / 1_000)
    }
    total += 1
    current = (current.count + 1, current.byteCount + byteCount)
  }

  /// Returns the messages and bytes of the last full second before a time in milliseconds.
  package func lastSecond(now: Int64) -> (count: Int, byteCount: Int) {
    switch now / 1_000 - second {
    case 0: previous
    case 1: current
    default: (0, 0)
    }
  }
}

/// Mean and spread of a series of values, by Welford's method; all zero for an empty series.
package struct RunningStatistics {
  /// Number of values.
  package private(set) var count = 0
  /// The last value.
  package private(set) var last = 0.0
  /// The mean.
  package private(set) var mean = 0.0
  /// The smallest and the largest value.
  package private(set) var range = 0.0...0.0
  private var squaredDistances = 0.0

  /// The standard deviation.
  package var deviation: Double { (squaredDistances / Double(max(count, 1))).squareRoot() }

  /// Adds a value.
  package mutating func add(_ value: Double) {
    if count == 0 { range = value...value }
    range = min(range.lowerBound, value)...max(range.upperBound, value)
    (count, last) = (count + 1, value)
    let distance = value - mean
    mean += distance / Double(count)
    squaredDistances += distance * (value - mean)
  }
}
