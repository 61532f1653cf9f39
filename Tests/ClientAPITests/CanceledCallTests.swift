import EtcdMessages
import MemberRunning
import ProtoWire
import TestRunning
import Testing

@testable import EtcdMember

@Suite(.deadline)
struct CanceledCallTests {
  @Test func `a read that waits for a quorum is dropped when its client is gone`() throws {
    let served = try ServedMember()
    let add = MemberAddRequest.with { $0.peerURLs = ["http://127.0.0.1:1"] }
    let _: MemberAddResponse = try served.call("etcdserverpb.Cluster/MemberAdd", add)
    let calls = (0..<3).map { _ in served.open("/etcdserverpb.KV/Range") }
    for call in calls {
      call.send(RangeRequest.with { $0.key = [1] })
      call.end()
    }
    let member = served.runner.member
    var waitingCount: Int {
      var rounds = member.readRounds
      return rounds.remove { _ in true }.count
    }
    #expect(waitingCount == 3)
    for call in calls.dropLast() { call.cancel() }
    try served.wait { waitingCount == 1 }
    #expect(!calls[2].isFinished)
  }
}
