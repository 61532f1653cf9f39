internal import CoreLaws
internal import PropertyTesting
internal import RaftCore
internal import Simulation
import TestRunning
import Testing

@Suite(.deadline)
struct `raft safety and liveness` {
  @Test func `a group keeps the laws of raft step by step, and recovers`() throws {
    try RaftLaws.survival().sample()
  }

  @Test func `a group keeps the laws of raft in strides, and recovers`() throws {
    try RaftLaws.survival(by: .strides, 0...60).sample()
  }

  @Test func `a leader that a quorum hears leads on, whatever one member does`() throws {
    try RaftLaws.stability().sample()
  }

  @Test func `a leader that a quorum hears answers every read within a few round trips`() throws {
    try RaftLaws.reads().sample()
  }

  @Test func `a member that joins a healthy group has the whole log without a timeout`() throws {
    try RaftLaws.joining().sample()
  }

  @Test func `a follower stores and applies what any succession of leaders sends`() throws {
    try ReplicationLaws.follower().sample()
  }

  @Test func `a leader repairs any log of a follower`() throws {
    try ReplicationLaws.pair().sample()
  }

  @Test func `a read is released exactly when a quorum has answered a later heartbeat`() throws {
    try ReadQuorumLaws.release().sample()
  }

  @Test func `a leader stays exactly as long as it hears a quorum`() throws {
    try ReadQuorumLaws.contact().sample()
  }

  @Test func `a membership change is taken exactly if the one before it is applied`() throws {
    try ProposalLaws.changes().sample()
  }

  @Test func `a quorum is more than half of each set of voters`() throws {
    try RaftLaws.quorums().sample()
  }

  @Test(arguments: [
    "preVotes", "impatience", "changes", "impatientChanges", "smallAppends", "fullWindow",
    "leaseReads",
  ])
  func `a group keeps the laws of raft under each kind of trouble`(name: String) throws {
    let law = try #require(RaftCatalog.laws.first { $0.key == name }).value
    try law.sample()
  }

  @Test(arguments: RaftLaws.Scene.allCases)
  func `a group keeps the laws of raft in every scene`(scene: RaftLaws.Scene) throws {
    let law = RaftLaws.scene(scene)
    #expect(RaftCatalog.laws.contains { $0.value.statement == law.statement })
    try law.sample()
  }

  /// Such long runs once found members that ignored their leader for good.
  @Test(arguments: [600_562, 602_570, 610_939, 621_211] as [UInt64])
  func `a group recovers from long histories, too`(seed: UInt64) {
    let run = RaftSimulation(stepCount: 5000).run(seed: seed)
    #expect(run.verdict == nil)
  }

  /// Shows why ``Config/EarlierBehavior/answersSingleVoterAtOnce`` is not the default.
  @Test func `a single voter that answers reads as upstream does answers stale ones`() {
    let law = RaftLaws.survival(by: .strides, 0...30) { settings in
      settings = ClusterSettings()
      settings.scene = [.read, .change, .elect, .propose]
      settings.config.stepDownOnRemoval = false
      settings.config.earlierBehavior = .answersSingleVoterAtOnce
    }
    guard
      case .falsified(_, let shrunk) = law.run(RunSettings(seed: 1, cases: 3000, shrinkRuns: 100))
    else {
      Issue.record("all reads are linearizable")
      return
    }
    #expect(shrunk.message.contains("linearizableReads"))
  }
}
