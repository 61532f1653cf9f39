/// Something that is counted in a simulation; the raw value is its name in reports.
enum ClusterCount: String, CaseIterable {
  case seconds = "simulated seconds"
  case requests = "requests sent"
  case successes = "requests served"
  case refusals = "requests refused"
  case uncertainAnswers = "requests timed out or cut off"
  case backgroundReads = "reads on other threads"
  case revisions
  case compactions = "compactions finished"
  case resumedCompactions = "compactions resumed at start"
  case defragmentations
  case failedDefragmentations = "defragmentations failed"
  case comparedHashes = "hashes compared"
  case watches = "watches started"
  case resumedWatches = "watches resumed"
  case stalledWatches = "watches stalled"
  case compactedWatches = "watches compacted"
  case watchResponses = "watch responses"
  case fragmentedResponses = "watch responses in fragments"
  case progress = "progress notifications"
  case renewals = "leases renewed"
  case staleRenewals = "renewals by a deposed leader"
  case expiries = "leases expired"
  case locks = "locks acquired"
  case fencedHolders = "lock holders fenced off"
  case permitted = "guest requests permitted"
  case denied = "guest requests denied"
  case elections = "leaders elected"
  case snapshotsSaved = "snapshots saved"
  case snapshotsSent = "snapshots sent"
  case failedTransfers = "snapshot transfers failed"
  case joins = "voters joined"
  case learners = "learners joined"
  case promotions = "learners promoted"
  case removals = "members removed"
  case downgrades = "downgrades enabled"
  case partitions
  case lostMessages = "messages lost"
  case delayedMessages = "messages delayed"
  case duplicatedMessages = "messages duplicated"
  case pauses
  case clockSkews = "clocks skewed"
  case clockJumps = "clock jumps"
  case orderlyStops = "orderly stops"
  case kills = "processes killed"
  case powerFailures = "power failures"
  case interruptedWrites = "crashes during a write"
  case blackouts = "power failures of all at once"
  case forcedClusters = "new clusters forced"
  case failedStarts = "faults during a start"
  case slowDisks = "slow disks"
  case diskErrors = "full disks and failed syncs"
  case verifiedDisks = "disks verified"
  case damagedDisks = "disks damaged"
  case reportedDamage = "damage reported by verify"
  case harmlessDamage = "damage without effect"
  case unprovableDamage = "damage beyond proof"

  /// Whether a trace marks the event as a fault.
  var isFault: Bool {
    [
      .clockSkews, .clockJumps, .orderlyStops, .kills, .powerFailures, .interruptedWrites,
      .slowDisks, .diskErrors, .damagedDisks, .forcedClusters,
    ].contains(self)
  }
}

/// How often requests, faults and rare states occurred in simulated clusters.
package struct ClusterCounts: Equatable, Sendable {
  private var counts: [ClusterCount: Int] = [:]

  /// Creates counts from a function that returns the count for a name; by default all are 0.
  package init(_ count: (_ name: String) -> Int = { _ in 0 }) {
    for kind in ClusterCount.allCases { counts[kind] = count(kind.rawValue) }
  }

  subscript(kind: ClusterCount) -> Int { counts[kind] ?? 0 }

  mutating func add(_ kind: ClusterCount, _ count: Int = 1) {
    if count > 0 { counts[kind, default: 0] += count }
  }

  /// The counts with their names, as reports show them.
  package var rows: [(name: String, count: Int)] {
    ClusterCount.allCases.map { ($0.rawValue, self[$0]) }
  }

  /// Adds the counts of another run.
  package static func += (left: inout Self, right: Self) {
    left.counts.merge(right.counts, uniquingKeysWith: +)
  }
}
