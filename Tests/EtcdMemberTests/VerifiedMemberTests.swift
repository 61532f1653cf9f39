internal import Applying
internal import ClusterState
internal import DataDirAdvice
internal import DataDirCheck
internal import Environment
internal import EtcdMember
internal import EtcdMessages
internal import Findings
internal import MemberDriver
internal import ProtoWire
internal import Replay
internal import SchemaFormat
import TestRunning
internal import Testing

/// `verify` finds no error after entries that were refused, or that no commit has stored yet.
@Suite(.deadline)
struct VerifiedMemberTests {
  private let files = InMemoryFileSystem()

  private func errors(after lone: LoneMember) throws -> [String] {
    try lone.member.stop()
    let report = try ReplayAudit(files).verify("").report
    return report.findings.filter { $0.severity == .error }.map(\.problem.id)
  }

  @Test(arguments: [0, 9, 11])
  func `verify knows which patch releases of 3.6 check the permissions of nested transactions`(
    patch: Int
  ) throws {
    let release = SemanticVersion(major: 3, minor: 6, patch: patch)
    let lone = try LoneMember(in: files, "") { $0.release = release }
    lone.member.learnVersions([release])
    try lone.enableAuth(users: ["guest"])
    let put = TxnRequest.with { $0.success = [RequestOp(.put(.with { $0.key = [1] }))] }
    let nested = TxnRequest.with { $0.success = [RequestOp(.txn(put))] }
    let answer = try? lone.ask(.request(.txn(nested)), Credentials(commonName: "guest"))
    #expect((answer == nil) == (patch >= 9))
    #expect(try errors(after: lone) == [])
  }

  @Test(arguments: [1, 2])
  func `a second learner may be added again as a voter, whichever of the two is refused`(
    learnerCountMax: Int
  ) throws {
    let lone = try LoneMember(in: files, "") {
      ($0.release, $0.learnerCountMax) = (SemanticVersion(major: 3, minor: 6), learnerCountMax)
    }
    lone.member.learnVersions([lone.member.options.release])
    let refusals = [("a", true), ("b", true), ("b", false)].map { name, isLearner in
      let add = MemberAddRequest.with {
        ($0.peerURLs, $0.isLearner) = (["http://\(name):1"], isLearner)
      }
      return (try? lone.ask(.addMember(add))) == nil
    }
    #expect(refusals == [false, learnerCountMax == 1, learnerCountMax == 2])
    #expect(try errors(after: lone) == [])
  }

  @Test func `a member that dies before its first commit is not taken for an old release`() throws {
    let lone = try LoneMember(in: files, "") { $0.release = SemanticVersion(major: 3, minor: 6) }
    lone.member.learnVersions([nil])
    lone.pass(100)
    try #require(lone.member.cluster.version == SemanticVersion(major: 3, minor: 0))
    let empty = InMemoryFileSystem()
    try StateMachine(in: empty, path: "db", ApplyOptions()).close()
    files.set("member/snap/db", try #require(empty.files["db"]))
    #expect(try errors(after: lone) == [])
  }

  @Test func `puts are not missed if the log has lost the alarm that refused them`() throws {
    let lone = try LoneMember(in: files, "") {
      ($0.segmentByteCount, $0.snapshotCount) = (4 << 10, 10)
      ($0.keptSnapshotCount, $0.keptSegmentCount) = (1, 1)
    }
    for _ in 0..<50 { try lone.put("k", "v") }
    _ = try lone.ask(
      .request(
        .alarm(.with { ($0.action, $0.alarm, $0.memberID) = (.activate, .noSpace, lone.member.id) })
      )
    )
    for _ in 0..<200 { #expect(throws: ClientError.self) { try lone.put("refused", "v") } }
    lone.pass(6_000)
    #expect(try !errors(after: lone).contains("M10"))
  }
}
