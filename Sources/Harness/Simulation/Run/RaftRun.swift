/// The result of simulating one cluster under faults.
package struct RaftRun: Equatable, Sendable {
  /// Seed of all random decisions.
  package internal(set) var seed: UInt64 = 0
  /// Settings of the cluster.
  package let settings: ClusterSettings
  /// Counts of the events.
  package internal(set) var statistics = ClusterStatistics()
  /// The law that was broken; nil if all held.
  package internal(set) var verdict: BrokenRaftLaw?
  /// The events; nil if no trace was kept.
  package internal(set) var trace: Trace?
  /// Number of steps before shrinking; nil if the run was not shrunk.
  package internal(set) var foundStepCount: Int?
  /// Whether no smaller run breaks the law; false if shrinking was stopped before that was known.
  package internal(set) var isMinimal = true

  /// Creates an empty result.
  init(settings: ClusterSettings) { self.settings = settings }

  /// Draws the run as a chart.
  ///
  /// - Parameter replay: The command that repeats the run.
  /// - Returns: The chart; nil if no trace was kept.
  package func chart(replay: String) -> Chart? {
    guard let trace else { return nil }
    var facts = ["\(settings)"]
    if let foundStepCount {
      let end = isMinimal ? "" : "; stopped early, so a smaller run may fail too"
      facts.append("shrunk from \(foundStepCount) steps to \(statistics.actions)\(end)")
    }
    return Chart(
      trace,
      memberCount: settings.memberCount,
      title: "raft, seed \(seed)",
      facts: facts,
      replay: replay,
      verdict: verdict
    )
  }

  /// The events, one line each; empty if no trace was kept.
  package var eventLines: [String] { trace?.lines ?? [] }

  /// Returns the whole run as lines: its settings, events and result.
  ///
  /// - Parameter replay: The command that repeats the run.
  /// - Returns: The lines for a trace file.
  package func traceLines(replay: String) -> [String] {
    var lines = ["raft, seed \(seed)", "\(settings)", replay] + eventLines
    if let verdict { lines.append("\(verdict)") }
    return lines
  }
}

extension Trace {
  /// The events as lines; some messages take several lines.
  package var lines: [String] {
    events.filter(\.isShown).flatMap { event in
      "\(event)".split(separator: "\n", omittingEmptySubsequences: false).map(String.init)
    }
  }
}
