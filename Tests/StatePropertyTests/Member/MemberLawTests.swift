internal import PropertyTesting
internal import StateLaws
internal import Testing

@Suite
struct `member` {
  @Test func `a client is served exactly if it is allowed`() throws {
    try MemberLaws.access().check()
  }

  @Test func `a change of members never costs the quorum`() throws {
    try MemberLaws.membership().check()
  }

  @Test func `a member that goes on alone keeps what it had stored`() throws {
    try MemberLaws.survivor().check()
  }

  @Test func `a lease ends neither early nor late`() throws { try MemberLaws.leases().check() }

  @Test func `no client waits for ever`() throws { try MemberLaws.deadlines().check() }

  @Test func `a member commits, compacts and purges in time`() throws {
    try MemberLaws.upkeep().check()
  }

  @Test func `a full cluster takes no puts`() throws { try MemberLaws.quota().check() }

  @Test func `only a member whose keys differ is called corrupt`() throws {
    try MemberLaws.corruption().check()
  }

  @Test func `v2 keys survive restarts`() throws { try MemberLaws.storeV2().check() }

  @Test func `the cluster version follows upgrades and downgrades`() throws {
    try MemberLaws.releases().check()
  }
}
