import Foundation
import Testing
import ToolDriver

private let goPrograms = ProcessInfo.processInfo.environment["ASSAY_BOLT_PEERS"]

/// `assay raft check` and `assay keyindex check` with programs that are right, wrong or broken.
@Suite
struct ProgramCheckTests {
  @Test func `a wrong answer behind the pipe is shrunk and drawn`() throws {
    let scratch = try Scratch()
    // Each node claims that it leads.
    let program = "'\(Tool.path)' raft node | sed -u 's/\"leader\":false/\"leader\":true/'"
    let run = try Tool.assay("raft", "check", program, "--html", scratch.path("run.html"))
    #expect(
      run.status == 4 && run.output.contains("electedByQuorum: node 1 leads term 1"),
      "\(run)"
    )
    #expect(try scratch.text("run.html").contains("electedByQuorum"))
  }

  @Test(arguments: [
    ("no-such-program", "has ended with status 127: "),
    ("echo oops >&2; kill -SEGV $$", "signal 11: oops"),
    ("grep --line-buffered ready", "`term` is missing"), ("yes", "in the line y"),
    (#"yes '{"term":1,"messages":[{"to":"x"}]}'"#, "`to` must be a whole number"),
  ])
  func `a program that breaks the protocol gets one line`(program: String, verdict: String) throws {
    let run = try Tool.assay("raft", "check", program)
    #expect(run.status == 8 && run.errorLines.count == 1 && run.errors.contains(verdict), "\(run)")
  }

  @Test func `a program that crashes in a run has broken the law`() throws {
    let run = try Tool.assay("raft", "check", "sed -u /propose/Q | '\(Tool.path)' raft node")
    #expect(run.status == 4 && run.output.contains("has ended with status 0"), "\(run)")
  }

  @Test func `our own programs name a line that they do not understand`() throws {
    let run = try Tool.shell(#"echo '{"op":"tick","node":1}' | '\#(Tool.path)' raft node"#)
    #expect(run.status == 8 && run.errors.contains("line 1: node 1 was not started"), "\(run)")
  }
}

@Suite(.enabled(if: goPrograms != nil, "needs Go and etcd's sources: run Tools/check peers"))
struct GoProgramTests {
  @Test func `etcd's raft keeps the laws behind the pipe`() throws {
    let laws = ["logs", "reads", "snapshots", "transfers", "stability"].flatMap { ["--law", $0] }
    let run = try Tool.assay(
      ["raft", "check", "\(goPrograms ?? "")/raftnode", "--cases", "60"] + laws
    )
    #expect(run.status == 0 && run.output.ranges(of: "holds").count == 5, "\(run)")
  }

  @Test func `the index of etcd 3.4.23 shows its known bug in three steps`() throws {
    let run = try Tool.assay("keyindex", "check", "\(goPrograms ?? "")/treeindex", "--cases", "200")
    #expect(
      run.status == 4 && run.output.contains("3. compact at 3\n\nthe compaction drops"),
      "\(run)"
    )
  }
}
