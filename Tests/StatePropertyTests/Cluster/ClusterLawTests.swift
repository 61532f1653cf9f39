internal import PropertyTesting
internal import StateLaws
import TestRunning
internal import Testing

@Suite(.deadline)
struct `cluster state` {
  @Test func `members are those raft has`() throws {
    try ClusterLaws.membership().sample()
  }

  @Test func `an alarm is on until it is taken away`() throws {
    try ClusterLaws.alarms().sample()
  }

  @Test func `a request costs its dearest path`() throws {
    try ClusterLaws.quota().sample()
  }

  @Test func `the cluster speaks what its oldest server speaks`() throws {
    try ClusterLaws.versions().sample()
  }

  @Test func `a change of members leaves a quorum`() throws {
    try ClusterLaws.readiness().sample()
  }
}
