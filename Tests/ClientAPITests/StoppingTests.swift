internal import Applying
import Environment
import EtcdMember
import EtcdMessages
import MemberRunning
internal import ProtoWire
import TestRunning
import Testing

@Suite(.deadline)
struct StoppingTests {
  @Test func `a member that stops does not apply what its last sync failed to write`() throws {
    let member = try ServedMember()
    try member.put("a", "1")
    let (runner, revision) = (member.runner, member.runner.member.machine.revision)
    // The loop does not run, so the result of the sync is still on its way when the member stops.
    let failure = FileError.failed(path: "log", operation: "sync", reason: "input/output error")
    member.files.fail(.sync, with: failure)
    let put = member.open("/etcdserverpb.KV/Put")
    put.send(PutRequest.with { $0.key = Array("b".utf8) })
    put.end()
    try runner.stop()
    #expect(runner.member.end != .stopped && runner.member.end != nil)
    #expect(runner.member.machine.revision == revision)
  }
}
