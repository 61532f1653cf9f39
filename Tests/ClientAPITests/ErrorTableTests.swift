import Applying
import AuthCore
import ClientAPI
import ClusterState
import Environment
import EtcdMember
import EtcdMessages
import GRPCFormat
import LeaseCore
import MVCCStore
import SchemaFormat
import SystemIO
import TestRunning
import TestSupport
import Testing

@Suite(.deadline)
struct ErrorTableTests {
  /// A row of the table in `wire.md`, section 2.
  private struct Row {
    var code: String
    var message: String
    var remark: String
  }

  /// Reads the table of errors from the specification.
  private func rows() throws -> [Row] {
    let path = Repository.path("Sources/Service/wire.md")
    let bytes = try DiskFileSystem().contents(of: path, byteCountMax: 1 << 20)
    return String(decoding: bytes, as: UTF8.self).split(separator: "\n")
      .filter { $0.hasPrefix("| `ErrGRPC") }
      .map { line in
        let cells = line.split(separator: "|").map { $0.trimmingPrefix(" ") }
        return Row(
          code: cells[1].split(separator: " ").joined(),
          message: String(cells[2].split(separator: "`")[0]),
          remark: String(cells[3])
        )
      }
  }

  /// Every error that a member can return.
  private static let all: [ClientError] =
    KVRefusal.allCases.map { .refused(.kv($0)) }
    + AuthError.allCases.map { .refused(.auth($0)) }
    + [LeaseError.leaseNotFound, .leaseExists, .ttlTooLarge].map { .refused(.lease($0)) }
    + [
      MembershipError.idRemoved, .idExists, .idNotFound, .peerURLExists, .memberNotLearner,
      .tooManyLearners,
    ].map { .refused(.membership($0)) }
    + DowngradeError.allCases.map(ClientError.downgradeRefused)
    + [
      .refused(.noSpace), .refused(.corrupt), .tooManyRequests, .noLeader, .leaderChanged,
      .notLeader(leader: 0), .timeout, .timeoutDueToLeaderFail, .timeoutWaitAppliedIndex, .stopped,
      .notEnoughStartedMembers, .badURLs, .learnerNotReady, .notSupportedForLearner,
      .badLeaderTransferee,
    ]

  @Test(arguments: ["3.4.23", "3.5.1", "3.6.0", "3.8.0"])
  func `every error has the code and text of the table`(release: String) throws {
    let version = try #require(SemanticVersion(release))
    let rows = try rows()
    #expect(rows.count > 50)
    for error in Self.all where !Self.isUnmapped(error) {
      let told = RPCError(error, version)
      guard let row = rows.first(where: { $0.message == told.message }) else {
        Issue.record("\(told.message) is not in the table")
        continue
      }
      let isEarlier = version.minor < 6 && row.remark.contains("Unavailable")
      let isUnknownToGRPC = [.tooManyRequests, .notEnoughStartedMembers].contains(error)
      let code = isUnknownToGRPC ? "Unknown" : isEarlier ? "Unavailable" : row.code
      #expect("\(told.code)".lowercased() == code.lowercased(), "\(told.message)")
    }
  }

  /// Whether etcd passes on the text of an error as it is.
  private static func isUnmapped(_ error: ClientError) -> Bool {
    [.refused(.auth(.noPasswordUser)), .refused(.auth(.verifyOnly))].contains(error)
  }

  @Test func `what etcd does not map keeps its text`() throws {
    let version = try #require(SemanticVersion("3.5.1"))
    #expect(
      RPCError(.refused(.auth(.noPasswordUser)), version)
        == RPCError(
          .unknown,
          "auth: authentication failed, password was given for no password user"
        )
    )
    #expect(RPCError(.proposalDropped, version) == RPCError(.unknown, "raft proposal dropped"))
  }
}
