import Applying
import ByteCoding
import EtcdMessages
import ProtoWire
import Replay
import TestRunning
import Testing

/// The replay keeps no values in memory; it reads one from the WAL when a later entry needs it.
@Suite(.deadline)
struct LoggedValueTests {
  private func put(_ key: String, _ value: String) -> RequestOp {
    RequestOp(.put(.with { ($0.key, $0.value) = (Array(key.utf8), Array(value.utf8)) }))
  }

  private func compare(_ key: String, equals value: String) -> Compare {
    .with {
      ($0.key, $0.target, $0.targetUnion) = (Array(key.utf8), .value, .value(Array(value.utf8)))
    }
  }

  @Test(arguments: ["then", "else"])
  func `a key that both branches put has the value of the branch that ran`(branch: String) throws {
    let member = try ScriptedMember("3.5.1")
    let keys = ["a", "b", "c"]
    try member.apply(.put("branch", branch))
    let choice = TxnRequest.with {
      $0.compare = [compare("branch", equals: "then")]
      $0.success = keys.map { put($0, "then " + $0) }
      $0.failure = keys.map { put($0, "else " + $0) }
    }
    try member.apply(.txn(choice))
    for key in keys {
      let check = TxnRequest.with {
        $0.compare = [compare(key, equals: "\(branch) \(key)")]
        $0.success = [put("seen " + key, "yes")]
      }
      try member.apply(.txn(check))
    }
    let report = try compared(try member.files())
    #expect(report.isClean && report.rows.proven == 7, "\(report)")
    #expect(try rebuiltHash(member.files()) == member.machine.hashKV())
  }
}
