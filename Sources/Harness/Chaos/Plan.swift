internal import EtcdSimulation
internal import PropertyTesting

/// What happens to one cluster: a scenario of the simulator, or some episodes.
struct Plan {
  /// The cluster, and the steps that happen at set times.
  var scenario: Scenario
  /// What happens instead of steps, one after the other.
  var episodes: [Episode] = []
  /// Rows that a compaction removes in one transaction; nil for the server's default.
  var compactionBatchLimit: Int?
  /// Whether transactions may read at past revisions.
  ///
  /// Most releases fail on those, which would hide all other bugs.
  var hasPastReadsInTxns: Bool

  /// Time with faults in each scenario; twice as long under load.
  private static let seconds = 4

  /// Draws the plan of a seed.
  ///
  /// The traffic, the kind of plan and the subject each take turns with the seed. Their periods share
  /// no factor, so consecutive seeds go through all combinations.
  init(seed: UInt64, _ traffic: Traffic, hasDisks: Bool) {
    let choices = Choices(seed: seed, case: 1)
    let focus = choices.weighted([
      (2, .survival), (4, .crashes), (1, .snapshots), (2, .watches), (1, .leaders),
      (1, ClusterFocus.members),
    ])
    scenario = Scenario(focus, seconds: Self.seconds, choices)
    hasPastReadsInTxns = scenario.settings.seed % 5 == 4
    scenario.settings.memberCount = min(scenario.settings.memberCount, 3)
    if traffic != .kubernetes, !(1...2).contains(seed % 7) {
      let subjects = Episode.Subject.turns
      replaceSteps(about: subjects[Int(seed % UInt64(subjects.count))], Dice(seed: seed))
    }
    if traffic == .kubernetes { addLoad(Dice(seed: seed)) }
    if hasDisks, var last = scenario.steps.max(by: { $0.time < $1.time }) {
      // The simulator draws these faults so seldom that a minute of real time would not have them.
      if seed % 5 >= 3 { scenario.steps[0].action = .fault(.fullDisk) }
      (last.time, last.action) = (last.time + 300, .fault(.blackout))
      scenario.steps.append(last)
    }
    scenario.steps.sort { $0.time < $1.time }
  }

  /// Number of steps and episodes.
  var stepCount: Int { scenario.steps.count + episodes.count }

  /// Returns this plan without some of its steps or episodes; it never has both.
  func removing(_ places: Range<Int>) -> Self {
    var smaller = self
    if episodes.isEmpty {
      smaller.scenario.steps.removeSubrange(places)
    } else {
      smaller.episodes.removeSubrange(places)
    }
    return smaller
  }

  private mutating func replaceSteps(about subject: Episode.Subject, _ dice: Dice) {
    scenario.steps = []
    episodes = Episode.series(about: subject, dice)
    scenario.settings.memberCount = dice.element(of: subject.memberCounts)
    let snapshotCounts: [UInt64] = subject == .chore(.snapshot) ? [10] : [10, 100, 1_000]
    scenario.settings.snapshotCount = dice.element(of: snapshotCounts)
    hasPastReadsInTxns =
      subject == .chore(.requests) && scenario.settings.memberCount > 1 && !dice.oneIn(3)
    // Small batches make many moments, between the batches of a compaction and the other writes.
    if subject == .chore(.compaction) { compactionBatchLimit = dice.element(of: [1, 1, 2]) }
    if subject == .chore(.requests) { compactionBatchLimit = dice.element(of: [2, 4]) }
  }

  /// Adds requests without a break, and spreads the faults so that the load builds up between them.
  private mutating func addLoad(_ dice: Dice) {
    // The members would do little else than take snapshots.
    scenario.settings.snapshotCount *= 50
    for place in scenario.steps.indices { scenario.steps[place].time *= 2 }
    guard var step = scenario.steps.max(by: { $0.time < $1.time }) else { return }
    for time in stride(from: 1_000, to: step.time, by: 50) {
      (step.time, step.action, step.seed) = (time, .client(.txn), UInt64(dice.int(in: 0...1 << 20)))
      scenario.steps.append(step)
    }
  }
}
