internal import LawCatalog
internal import PropertyTesting
internal import RaftCore
internal import Simulation
internal import StateLaws
import Testing

@Suite
struct `raft safety and liveness` {
  @Test func `a group keeps the laws of raft step by step, and recovers`() {
    RaftLaws.survival().expectSample(of: "steps")
  }

  @Test func `a group keeps the laws of raft in strides, and recovers`() {
    RaftLaws.survival(by: .strides, 0...60).expectSample(of: "strides")
  }

  @Test func `a leader that a quorum hears leads on, whatever one member does`() throws {
    try RaftLaws.stability().check()
  }

  @Test func `a leader that a quorum hears answers every read within a few round trips`() throws {
    try RaftLaws.reads().check()
  }

  @Test func `a member that joins a healthy group has the whole log without a timeout`() throws {
    try RaftLaws.joining().check()
  }

  @Test func `a follower stores and applies what any succession of leaders sends`() {
    ReplicationLaws.follower().expectSample(of: "follower")
  }

  @Test func `a leader repairs any log of a follower`() throws {
    try ReplicationLaws.pair().check()
  }

  @Test func `a read is released exactly when a quorum has answered a later heartbeat`() throws {
    try ReadQuorumLaws.release().check()
  }

  @Test func `a leader stays exactly as long as it hears a quorum`() throws {
    try ReadQuorumLaws.contact().check()
  }

  @Test func `a membership change is taken exactly if the one before it is applied`() throws {
    try ProposalLaws.changes().check()
  }

  @Test func `a quorum is more than half of each set of voters`() throws {
    try RaftLaws.quorums().check()
  }

  @Test(
    arguments: LawCatalog.suites.flatMap(\.members).filter {
      $0.name.hasPrefix("raft ") && $0.law.reaching.isEmpty
        && $0.law.statement.contains("through faults")
    }.map(\.name)
  )
  func `a group keeps the laws of raft under each kind of trouble`(name: String) throws {
    let law = try #require(LawCatalog.suites.flatMap(\.members).first { $0.name == name }).law
    let seed = UInt64.random(in: 0 ... .max)
    let report = law.run(RunSettings(seed: seed, cases: 100))
    #expect(report.isPassed, "laws '\(name)' --seed \(seed)")
  }

  @Test(arguments: RaftLaws.Scene.allCases)
  func `a group keeps the laws of raft in every scene`(scene: RaftLaws.Scene) throws {
    let law = RaftLaws.scene(scene)
    let members = LawCatalog.suites.flatMap(\.members)
    let name = try #require(members.first { $0.law.statement == law.statement }).name
    law.expectSample(of: String(name.dropFirst("raft ".count)))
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

extension Law {
  /// Tries a quarter of the cases of a law of raft that is slow without optimization.
  ///
  /// `Tools/check laws` tries all of them in a release build, and requires the states to reach.
  fileprivate func expectSample(of name: String) {
    let seed = UInt64.random(in: 0 ... .max)
    let report = run(RunSettings(seed: seed, cases: max(cases / 4, 1)))
    #expect(report.isPassed, "laws 'raft \(name)' --seed \(seed)")
  }
}
