package import EtcdSimulation

/// The result of one cluster.
package struct ChaosRun: Sendable {
  /// The laws that were broken, one of each kind.
  package var breaches: [Breach]
  /// What happened.
  package var trace: ClusterTrace
  /// Number of steps or episodes in its plan.
  package var stepCount: Int
  /// Whether the plan is short enough for its trace to be worth reading.
  package var isShort: Bool
  /// What the clients have reached.
  package var counts: TrafficCounts
  /// Whether the search for a linearization came to an end.
  package var isDecided: Bool
  /// How often each kind of fault has struck.
  package var faultCounts: [LiveFault: Int]
}
