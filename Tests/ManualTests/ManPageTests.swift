import Foundation
import TestRunning
import Testing
import ToolDriver

@testable import assay

@Suite(.deadline)
struct ManPageTests {
  @Test func `the tool and each verb have a page, with every option`() throws {
    let scratch = try Scratch()
    #expect(try Tool.assay("man", "--output", scratch.path("man1")).status == 0)
    var nodes = [(name: "assay", command: Command.assay)]
    var names: [String] = []
    while let (name, command) = nodes.popLast() {
      names.append(name + ".1")
      nodes += command.verbs.map { ("\(name)-\($0.name)", $0) }
      let page = try scratch.text("man1/\(name).1").replacing("\\-", with: "-")
      #expect(page.contains(".SH NAME\n\(name) - "))
      #expect(command.options.map(\.name).filter { !page.contains("--\($0)") } == [])
    }
    let files = try FileManager.default.contentsOfDirectory(atPath: scratch.path("man1"))
    #expect(files.sorted() == names.sorted())
    #expect(try Tool.assay("man", "wal", "dump").output == scratch.text("man1/assay-wal-dump.1"))
  }

  @Test func `an unknown verb has no page, and a folder that exists is left alone`() throws {
    #expect(try Tool.assay("man", "wal", "mend").status == ExitStatus.usage.rawValue)
    let scratch = try Scratch()
    #expect(
      try Tool.assay("man", "--output", scratch.path).status == ExitStatus.unreadable.rawValue
    )
    #expect(try FileManager.default.contentsOfDirectory(atPath: scratch.path) == [])
  }

  @Test func `text is never read as roff`() {
    #expect(Roff.filled(".snap `--a` 'b' \\n…") == [#"\&.snap \fB\-\-a\fR \(aqb\(aq \en\[u2026]"#])
    #expect(Roff.verbatim(".a\n  b") == [".nf", #"\&.a"#, "  b", ".fi"])
  }
}
