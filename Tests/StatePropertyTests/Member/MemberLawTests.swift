internal import PropertyTesting
internal import StateLaws
import TestRunning
internal import Testing

@Suite(.deadline)
struct `member` {
  @Test func `a client is served exactly if it is allowed`() throws {
    try MemberLaws.access().sample()
  }

  @Test func `a change of members never costs the quorum`() throws {
    try MemberLaws.membership().sample()
  }

  @Test func `a member that goes on alone keeps what it had stored`() throws {
    try MemberLaws.survivor().sample()
  }

  @Test func `a lease ends neither early nor late`() throws { try MemberLaws.leases().sample() }

  @Test func `no client waits for ever`() throws { try MemberLaws.deadlines().sample() }

  @Test func `a member commits, compacts and purges in time`() throws {
    try MemberLaws.upkeep().sample()
  }

  @Test func `a full cluster takes no puts`() throws { try MemberLaws.quota().sample() }

  @Test func `only a member whose keys differ is called corrupt`() throws {
    try MemberLaws.corruption().sample()
  }

  @Test func `v2 keys survive restarts`() throws { try MemberLaws.storeV2().sample() }

  @Test func `the cluster version follows upgrades and downgrades`() throws {
    try MemberLaws.releases().sample()
  }
}
