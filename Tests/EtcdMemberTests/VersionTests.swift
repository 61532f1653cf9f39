import ClusterState
import Environment
import EtcdMember
import EtcdMessages
import LeaseCore
import MemberDriver
import ProtoWire
import SchemaFormat
import TestRunning
import Testing

@Suite("Cluster version and downgrade", .deadline)
struct VersionTests {
  private let files = InMemoryFileSystem()

  private func member(_ release: String) throws -> LoneMember {
    let release = try #require(SemanticVersion(release))
    return try LoneMember(in: files, "") { $0.release = release }
  }

  private func downgrade(_ action: DowngradeAction, _ version: String = "") -> ClientRequest {
    .downgrade(.with { ($0.action, $0.version) = (action, version) })
  }

  private func version(_ text: String) -> SemanticVersion? { SemanticVersion(text) }

  @Test func `the first cluster version is proposed once, even if its commit is slow`() throws {
    let group = try MemberGroup(3)
    let leader = try #require(group.members[group.leader ?? 0])
    let index = leader.status.appliedIndex
    group.losesAppends = true
    for _ in 0..<5 {
      leader.learnVersions(group.options.map(\.release))
      group.pass(20)
    }
    group.losesAppends = false
    group.pass(1_000)
    #expect(leader.cluster.version == version("3.5.0"))
    #expect(leader.status.appliedIndex == index + 1)
  }

  @Test func `a cluster goes down by one minor version and tells when it is there`() throws {
    let lone = try member("3.6.11")
    lone.member.learnVersions([version("3.6.11")])
    lone.pass(10_000)
    #expect(lone.member.status.storageVersion == version("3.6.0"))
    #expect(try lone.ask(downgrade(.validate, "3.5")) == .downgrade(clusterVersion: "3.6"))
    #expect(try files.list("/member/snap").map(\.name) == ["db"])
    #expect(try lone.ask(downgrade(.enable, "3.5.9")) == .downgrade(clusterVersion: "3.6"))
    #expect(throws: ClientError.downgradeRefused(.inProcess)) {
      try lone.ask(downgrade(.enable, "3.5"))
    }
    lone.member.learnVersions([version("3.6.11")])
    lone.pass(10_000)
    #expect(lone.member.cluster.version == version("3.5.0"))
    #expect(lone.member.status.storageVersion == version("3.5.0"))
    #expect(lone.member.status.downgrade?.targetVersion == "3.5.0")
    // The older release starts from this snapshot.
    #expect(try files.list("/member/snap").contains { $0.name.hasSuffix(".snap") })
    lone.member.learnVersions([version("3.5.30")])
    lone.pass(1_000)
    #expect(lone.member.cluster.downgrade?.enabled == false)
  }

  @Test func `only 3.5 says that there was no downgrade to cancel`() throws {
    let old = try LoneMember(in: InMemoryFileSystem(), "")
    #expect(throws: ClientError.downgradeRefused(.noInflight)) { try old.ask(downgrade(.cancel)) }
    old.member.learnVersions([version("3.5.30")])
    old.pass(1_000)
    #expect(try old.ask(downgrade(.validate, "3.4")) == .downgrade(clusterVersion: "3.5.0"))
    #expect(try member("3.7.1").ask(downgrade(.cancel)) == .downgrade(clusterVersion: ""))
  }

  @Test func `a server that is older than its cluster does not run`() throws {
    let lone = try member("3.6.11")
    lone.member.learnVersions([version("3.6.11")])
    lone.pass(1_000)
    try lone.member.stop()
    let refusal = MemberError.serverTooOld(version("3.5.30")!, cluster: version("3.6.0")!)
    #expect(throws: refusal) { try member("3.5.30") }
  }

  @Test(arguments: [("3.5.1", true), ("3.6.14", true), ("3.7.1", false)])
  func `up to 3.6 the first entry has the id 0`(release: String, hasID: Bool) throws {
    try member(release).member.stop()
    let log = try #require(files.files.first { $0.key.hasSuffix(".wal") }).value
    // Field 1 with 0, field 2 with 0, and the tag of field 3.
    #expect(log.prefix(400).contains([0x08, 0, 0x10, 0, 0x18]) == hasID)
  }
}
