/// What the clients of one cluster send.
package enum Traffic: String, CaseIterable, Sendable {
  /// A few requests a second about five keys, with any of their options.
  case keys
  /// The requests of Kubernetes' API server, as fast as the members answer.
  case kubernetes
  /// The requests of ``keys`` with authentication, and those of a guest whose permission changes.
  case users
}

/// What the clients of one or more clusters have reached.
package struct TrafficCounts: Sendable {
  /// Number of clusters.
  package var clusterCount = 0
  /// Number of requests that were served.
  package var servedCount = 0
  /// Time from the first step until each member has served again after the last fault.
  package var milliseconds = 0
  /// Number of events that watchers have got.
  package var eventCount = 0
  /// Number of requests that the guest was rightly permitted.
  package var permittedCount = 0
  /// Number of requests that the guest was rightly denied.
  package var deniedCount = 0

  /// Creates the counts of no cluster.
  package init() {}

  /// Served requests a second; the time in which faults stop all service counts, too.
  package var servedPerSecond: Int { servedCount * 1_000 / max(1, milliseconds) }

  /// Adds the counts of other clusters.
  package mutating func add(_ other: Self) {
    clusterCount += other.clusterCount
    servedCount += other.servedCount
    milliseconds += other.milliseconds
    eventCount += other.eventCount
    permittedCount += other.permittedCount
    deniedCount += other.deniedCount
  }
}
