import EtcdMessages
import ProtoWire
import TestRunning
import Testing
import ToolDriver

@testable import Conformance

@Suite(.deadline)
struct EtcdctlScriptTests {
  @Test(arguments: ["/team/", "/a b/*", "/a'\u{301};echo ran;\"$x\n"])
  func `the printed commands touch only keys below the user's prefix`(given: String) throws {
    let prefix = given + "assay-conform-x"
    var script = EtcdctlScript(endpoint: "host:1", prefix: prefix + "/1", runPrefix: prefix)
    let key = Array((prefix + "/1/a").utf8)
    script.add(PutRequest.with { ($0.key, $0.value) = (key, Array("v".utf8)) })
    script.add(DeleteRangeRequest.with { $0.key = key })
    // These stand in for the programs, and show the words that they get.
    let programs = ["date() { echo 7; }", #"etcdctl() { printf '[%s]' "$@" >&2; }"#]
    let lines = programs + script.commands(explaining: "")
    let run = try Tool.shell(lines.joined(separator: "\n"))
    let (own, fields) = (prefix + "-7/", "[-w][fields]")
    #expect(
      run.errors == "[put][\(own)a][v]\(fields)[del][\(own)a]\(fields)[del][\(own)][--prefix]"
    )
    #expect(run.status == 0 && run.output.isEmpty)
  }
}
