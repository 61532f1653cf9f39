import AssayKit
import TestRunning
import Testing
import ToolDriver

@testable import assay

@Suite(.deadline)
struct HelpTests {
  @Test(arguments: Verb.nodes)
  func `every level prints its help on stdout and exits with 0`(verb: Verb) {
    for flag in ["-h", "--help"] {
      let run = Verb.run(verb.words + [flag])
      #expect(run.status == 0)
      #expect(run.errors == "")
      #expect(run.output.hasPrefix("\(verb.testDescription): \(verb.command.summary)\n\nUSAGE\n"))
    }
  }

  @Test(arguments: Verb.nodes)
  func `help fits a terminal`(verb: Verb) {
    let lines = Verb.run(verb.words + ["-h"]).output.split(separator: "\n")
    #expect(lines.filter { $0.count > 100 || $0.last == " " } == [])
  }

  @Test(arguments: Verb.nodes)
  func `summaries begin with a verb in the third person and have no full stop`(verb: Verb) throws {
    let summary = verb.command.summary
    let firstWord = try #require(summary.split(separator: " ").first)
    #expect(firstWord.hasSuffix("s"))
    #expect(summary.last != ".")
    #expect(summary.first?.isUppercase == false)
  }

  @Test func `the tool without arguments prints its help`() {
    #expect(Verb.run() == Verb.run("-h"))
  }

  @Test func `a group without a verb prints its help`() {
    for verb in Verb.nodes where !verb.command.verbs.isEmpty {
      #expect(Verb.run(verb.words) == Verb.run(verb.words + ["-h"]))
    }
  }

  @Test func `the help lists every verb under a task, and the test harness last`() {
    let headings = Command.assay.verbs.map(\.heading)
    #expect(!headings.contains("VERBS") && headings.last?.hasPrefix("TEST HARNESS") == true)
    #expect(Command.assay.verbs.first { $0.name == "quorum" }?.heading == headings.last)
  }

  @Test(arguments: [("check", "verify"), ("space", "mvcc space")])
  func `a word at the top does what the longer command does`(word: String, long: String) throws {
    let desk = try Desk("true")
    let run = try desk.run("assay \(word) d")
    #expect(try run.status == 0 && run == desk.run("assay \(long) d"))
  }

  @Test func `the version is one line`() throws {
    let run = try Tool.assay("--version")
    #expect(run == Run(status: 0, output: "assay \(Version.current)\n", errors: ""))
    #expect(try Tool.assay("version") == run)
  }

  @Test(arguments: Verb.nodes)
  func `help VERB prints the same as VERB -h`(verb: Verb) {
    #expect(Verb.run(["help"] + verb.words) == Verb.run(verb.words + ["-h"]))
  }

  @Test(arguments: Shell.allCases)
  func `completions name every verb and option`(shell: Shell) {
    let run = Verb.run("completion", shell.rawValue)
    #expect(run.status == 0)
    for verb in Verb.nodes {
      for option in verb.command.options { #expect(run.output.contains(option.name)) }
      for word in verb.words { #expect(run.output.contains(word)) }
    }
  }

  @Test func `the bash completion is a script bash accepts`() throws {
    let run = try Tool.shell("\"$ASSAY\" completion bash | bash -n")
    #expect(run == Run(status: 0, output: "", errors: ""))
  }
}
