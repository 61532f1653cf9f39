import Foundation
import TestRunning
import TestSupport
import Testing
import ToolDriver

private let goPrograms = ProcessInfo.processInfo.environment["ASSAY_BOLT_PEERS"]

private let rafts = ProcessInfo.processInfo.environment["ASSAY_RAFTS"]

/// Returns a command in which `assay` is the program that was built with the tests.
private func withAssay(_ command: String) -> String {
  "PATH='\(URL(fileURLWithPath: Tool.path).deletingLastPathComponent().path)':\"$PATH\"; \(command)"
}

private func check(_ program: String, _ options: String...) throws -> Run {
  try Tool.assay(["raft", "check", withAssay(program)] + options)
}

/// `assay raft check` and `assay keyindex check` with programs that are right, wrong or broken.
@Suite(.deadline)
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
    (#"yes '{"term":1,"needs":["x"]}'"#, "`needs` may have only"),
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

  @Test func `a forgotten vote shrinks to a few events, and its command runs it alone`() throws {
    let program = #"sed -u '/start/s/"vote":[0-9]*/"vote":0/' | assay raft node"#
    let run = try check(program, "--law", "logs")
    #expect(run.status == 4 && run.output.contains("\nnodes: 2\n"), "\(run)")
    #expect(run.output.contains("after row 4: oneVotePerTerm"), "\(run)")
    let command = try #require(run.output.firstMatch(of: /to run it alone: (.*)/)).1
    let again = try Tool.shell(withAssay(String(command)))
    #expect(again.status == 4 && run.output.hasPrefix(again.output), "\(again)")
    let choices = try #require(command.split(separator: " ").last)
    #expect(try check("assay raft node", "--law", "logs", "--replay", String(choices)).status == 0)
  }

  @Test func `shrinking that is cut off says so, and goes on with the printed command`() throws {
    let program = #"sed -u '/start/s/"vote":[0-9]*/"vote":0/' | assay raft node"#
    let run = try check(program, "--law", "logs", "--shrink", "0s")
    #expect(run.status == 4 && run.output.contains("shrinking was cut off after 0 runs"), "\(run)")
    let command = try #require(run.output.firstMatch(of: /to run it alone: (.*)/)).1
    let again = try Tool.shell(withAssay("\(command) --shrink 10m"))
    #expect(again.status == 4 && again.output.contains("after row 4: oneVotePerTerm"), "\(again)")
    #expect(!again.output.contains("cut off after"), "\(again)")
  }

  @Test func `a long run says how far it is, and after an interruption what has held`() throws {
    let scratch = try Scratch()
    // It interrupts the run after its first remark.
    let script = """
      (until grep -qs cases '\(scratch.path("errors"))'; do sleep 0.2; done; kill -INT $$) &
      exec assay raft check 'assay raft node' --law logs --cases 1000000 2> '\(scratch.path("errors"))'
      """
    let run = try Tool.shell(withAssay(script))
    #expect(try scratch.text("errors").contains(/^logs, law 1 of 1: [\d,]+ of 1,000,000 cases\n/))
    #expect(run.status == 8 && run.output.contains("held so far  logs: "), "\(run)")
    #expect(run.output.contains(#/interrupted after [\d,]+ cases?: /#), "\(run)")
  }

  @Test(arguments: [["--replay", "1"], ["--law", "logs", "--replay", "1..x"]])
  func `a case to replay needs its law and its numbers`(options: [String]) throws {
    let run = try Tool.assay(["raft", "check", withAssay("assay raft node")] + options)
    #expect(run.status == 16 && run.errors.contains("--replay"), "\(run)")
  }

  @Test func `a counterexample shows the end of the program's standard error`() throws {
    let program = "sed -u /propose/Q | assay raft node; seq 100 >&2"
    let run = try check(program, "--law", "logs")
    #expect(
      run.output.contains("standard error:\n  81\n") && run.output.contains("  100\n"),
      "\(run)"
    )
  }

  @Test(arguments: [
    ("changes", #""add"\|"remove""#, "voter change"), ("reads", #""read""#, "answered read"),
    ("transfers", #""transfer""#, "completed transfer"),
  ])
  func `a law whose requests a raft ignores is not tried`(law: String, lines: String, event: String)
    throws
  {
    let whole = try check("assay raft node", "--law", law, "--cases", "10")
    #expect(whole.status == 0 && whole.output.hasPrefix("holds"), "\(whole)")
    let run = try check("sed -u '/\(lines)/d' | assay raft node", "--law", law, "--cases", "10")
    #expect(run.status == 8 && run.output.hasPrefix("not tried"), "\(run)")
    #expect(run.output.contains(", 0 \(event)s\n"), "\(run)")
  }

  @Test func `a raft without pre-vote breaks stability only if it is asked for that law`() throws {
    let program = #"sed -u 's/"stable":true/"stable":false/' | assay raft node"#
    let run = try check(program, "--cases", "6")
    #expect(run.status == 8 && run.output.contains("not tried  stability"), "\(run)")
    #expect(!run.output.contains("broken"), "\(run)")
    #expect(try check(program, "--law", "stability").status == 4)
  }

  @Test func `a program gets a line for each case if it asks for it`() throws {
    let lines = try Scratch()
    let asks = #"sed -u 's/^{/{"needs":["case"],/'"#
    let program = #"sed -u -e '/"case"/w \#(lines.path("cases"))' -e '/"case"/d' | assay raft node"#
    for (command, count) in [(program, 0), ("\(program) | \(asks)", 3)] {
      #expect(try check(command, "--law", "logs", "--cases", "3").status == 0)
      #expect(try lines.text("cases").split(separator: "\n").count == count)
    }
  }

  @Test func `a run for a time on two copies writes its verdicts as JUnit XML`() throws {
    let scratch = try Scratch()
    let options = ["--for", "4s", "--jobs", "2", "--junit", scratch.path("laws.xml")]
    let run = try Tool.assay(
      ["keyindex", "check", withAssay("assay keyindex tree --rules 3.4.23")] + options
        + ["--law", "reads", "--law", "watches", "--law", "hashes"]
    )
    let xml = try scratch.text("laws.xml")
    #expect(run.status == 4 && xml.contains(#"tests="3" failures="1""#), "\(run)\n\(xml)")
    #expect(xml.contains(#"name="watches"><failure>"#) && xml.contains("etcd#18089"), "\(xml)")
  }

  @Test func `a program that supports only some sizes gets no other group`() throws {
    let lines = try Scratch()
    let declares = #"sed -u 's/^{/{"sizes":[3,5],/'"#
    let program = #"sed -u '/"start"/w \#(lines.path("starts"))' | assay raft node | \#(declares)"#
    let run = try check(program, "--law", "logs", "--cases", "60")
    #expect(run.status == 0 && run.output.contains(/never reached: .*a group of one/), "\(run)")
    let founders = try lines.text("starts").matches(of: /"voters":\[(.*?)\]/).map { String($0.1) }
    #expect(Set(founders) == ["1,2,3", "1,2,3,4,5"])
  }

  @Test func `our own programs name a line that they do not understand`() throws {
    let run = try Tool.shell(#"echo '{"op":"tick","node":1}' | '\#(Tool.path)' raft node"#)
    #expect(run.status == 8 && run.errors.contains("line 1: node 1 was not started"), "\(run)")
  }
}

@Suite(
  .deadline,
  .enabled(if: goPrograms != nil, "needs Go and etcd's sources: run Tools/check peers")
)
struct GoProgramTests {
  @Test func `etcd's raft keeps the laws behind the pipe`() throws {
    let laws = ["logs", "reads", "snapshots", "transfers", "stability"].flatMap { ["--law", $0] }
    let run = try Tool.assay(
      ["raft", "check", "\(goPrograms ?? "")/raftnode", "--cases", "60"] + laws
    )
    #expect(run.status == 0 && run.output.ranges(of: "holds").count == 5, "\(run)")
  }

  /// Node 1 knows only the removed node 2, and ignores node 3, whose term is earlier.
  @Test func `etcd's raft is not accused where only chance lets a candidate catch up`() throws {
    let choices = """
      0.0.0.0.1.1.1.0.0.1.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.1.1.0.1.0.0.2.0.0.1.0.\
      0.0.0.0.0.0.1.7.1.2.0.0.0.0.1.14.1.0.0.4.0.0.1.0.0.0.0.0.0.0.1.8.1.1.0.0.1
      """
    let run = try Tool.assay(
      ["raft", "check", "\(goPrograms ?? "")/raftnode", "--law", "together", "--replay", choices]
    )
    #expect(run.status == 0 && run.output.contains("does not break the law"), "\(run)")
  }

  @Test func `the index of etcd 3.4.23 shows its known bug in a few steps`() throws {
    let run = try Tool.assay("keyindex", "check", "\(goPrograms ?? "")/treeindex", "--cases", "200")
    #expect(
      run.status == 4
        && run.output.contains(/\n[23]\. compact at [23]\n\nthe compaction drops the row 'delete/),
      "\(run)"
    )
  }
}

/// Rafts that owe nothing to etcd's, through the adapters in `Tools/adapters`.
@Suite(.deadline, .enabled(if: rafts != nil, "needs other rafts: run Tools/check peers"))
struct OtherRaftTests {
  private static let example = Repository.path("Tools/adapters/raft.py")

  @Test(arguments: [
    ("libraft", "logs"), ("libraft", "snapshots"), ("libraft", "transfers"),
    ("libraft", "stability"), ("hashicorp", "logs"), ("syncobj", "logs"), ("syncobj", "transfers"),
  ])
  func `a raft of other lineage is not accused`(raft: String, law: String) throws {
    let run = try check("'\(rafts ?? "")/\(raft)'", "--law", law, "--cases", "25")
    #expect(run.status == 0 && run.output.hasPrefix("holds"), "\(run)")
  }

  @Test func `the manual's raft keeps its law, and no law of a feature that it lacks is tried`()
    throws
  {
    let run = try check("python3 '\(Self.example)'", "--cases", "20")
    #expect(run.status == 8 && run.output.hasPrefix("holds   logs"), "\(run)")
    #expect(run.output.ranges(of: "not tried").count == 6, "\(run)")
  }

  @Test(arguments: [
    (#"s/= start\["vote"\]/= 0/"#, "oneVotePerTerm"),
    ("s/ and self.term_at(index) == self.term//", "commitsOwnTerm"),
    (#"s/if self.term_at(entry.*/if True:/"#, "committedAgree"),
  ])
  func `a classic bug in the manual's raft is found`(edit: String, law: String) throws {
    let scratch = try Scratch()
    let path = scratch.path("raft.py")
    #expect(try Tool.shell("sed '\(edit)' '\(Self.example)' > '\(path)'").status == 0)
    let run = try check("python3 '\(path)'", "--law", "logs")
    #expect(run.status == 4 && run.output.contains("\n\(law): "), "\(run)")
  }
}
