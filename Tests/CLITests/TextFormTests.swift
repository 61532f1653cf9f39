import Foundation
import TestRunning
import TestSupport
import Testing
import ToolDriver

/// Every verb that reads text gives the same result for each of its ordinary forms.
@Suite(.deadline)
struct TextFormTests {
  private let scratch: Scratch

  init() throws { scratch = try Scratch() }

  private func run(_ words: String, _ text: String) throws -> Run {
    try run(words, Array(text.utf8))
  }

  private func run(_ words: String, _ bytes: [UInt8]) throws -> Run {
    try scratch.write(bytes, to: "my text")
    return try Tool.shell("cd '\(scratch.path)' && rm -f db && \"$ASSAY\" \(words) 'my text'")
  }

  @Test(
    arguments: [
      ("raft exec", "add-nodes 1 voters=(1) index=2\n----\n\ncampaign 1\n----\n", 0, "candidate"),
      ("quorum exec", "committed cfg=(1,2,3) idx=(5,6,7)\nvote cfg=(1) votes=(y)\n", 0, "VoteWon"),
      ("confchange exec", "simple\nv1\n----\n", 0, "voters=(1)"),
      ("bolt exec db", "create-bucket b\nput b k é\ncommit\nget b k\n", 0, "get b k => "),
      ("explain", "starting\nC | etcdserver: walpb: crc mismatch\n", 0, "crc mismatch"),
      (
        "history check", "0 :invoke :write 1\n0 :ok :write 1\n1 :invoke :read nil\n1 :ok :read 2\n",
        4, "not linearizable"
      ),
    ] as [(String, String, Int32, String)]
  )
  func `the form of a text does not change the result`(
    words: String,
    text: String,
    status: Int32,
    part: String
  ) throws {
    let plain = try run(words, text)
    #expect(plain.status == status && plain.output.contains(part), "\(plain)")
    let windows = "\u{FEFF}" + text.replacing("\n", with: "\r\n")
    let wide = windows.utf16.flatMap { [UInt8($0 & 0xFF), UInt8($0 >> 8)] }
    for bytes in [Array(windows.utf8), Array(text.replacing("\n", with: "\r").utf8), wide] {
      let found = try run(words, bytes)
      #expect(found.status == status && found.output == plain.output, "\(found)")
    }
  }

  @Test(
    arguments: [
      ("add-nodes 100000000\n----\n", 4, "line 1: past the limit of 1000 nodes"),
      ("add-nodes 3 voter=(1,2,3)\n----\n", 4, "line 1: add-nodes has no argument voter"),
      ("add-nodes 1\ncampaign 1\n----\n", 4, "line 1: add-nodes takes no input"),
      ("add-nodes 1\n----\nok\ncampaign 1\n----\n", 8, "line 4: a blank line must stand"),
      ("campain 1\n----\n", 4, "line 1: unknown command"),
    ] as [(String, Int32, String)]
  )
  func `a raft command that is not run is an error`(text: String, status: Int32, error: String)
    throws
  {
    let found = try run("raft exec", text)
    #expect(found.status == status && found.errors.contains(error), "\(found)")
  }

  @Test func `the verdict on a history counts what it does not rest on`() throws {
    let log = "starting\n0 :invoke :write 1\n0 :ok :write 1\n1 :invoke :read nil\n"
    #expect(
      try run("history check", log).output
        == "my text: linearizable, 2 operations, 1 without an answer; skipped 1 line\n"
    )
    let edn = "{:process 0 :type :invoke :f :read}\n{:process 0 :type :ok :f :read :val 3}"
    #expect(try run("history check", edn).output.hasSuffix("; ignored the unknown keys :val\n"))
  }

  @Test func `blank and cut lines of shards are skipped, and a cut run is missing`() throws {
    let words = ["simulate", "--cluster", "--seeds", "0..<2", "--seconds", "1", "--shard", "0/1"]
    let lines = try Tool.assay(words).output.split(separator: "\n")
    try #require(lines.count == 2)
    let (first, second, cut) = (lines[0], lines[1], lines[1].prefix(50))
    #expect(try run("simulate merge", "\(first)\r\n\r\n\(cut)\n\(second)").status == 0)
    let missing = try run("simulate merge", "\(first)\n\(cut)\n\n")
    #expect(missing.status == 8 && missing.errors.contains("1 of 2 runs are missing"))
    #expect(try run("simulate merge", "\(first)\nhello\n\(second)\n").status == 8)
  }

  @Test func `a script creates a missing database only if it creates a bucket`() throws {
    let created = try run("bolt exec db", "# new\nbuckets\ncreate-bucket a\ncommit\n")
    #expect(created.status == 0 && created.errors.contains("a new database is created"))
    #expect(created.output.hasPrefix("# new\nbuckets => "))
    #expect(try run("bolt exec db", "get a k\n").status == 8)
    #expect(!FileManager.default.fileExists(atPath: scratch.path("db")))
  }

  @Test func `a combining mark does not hide the quotation mark before it`() throws {
    let script = "create-bucket b\nput b \"\u{301}k\" \u{301}v\ncommit\nget b 0xcc816b\n"
    #expect(try run("bolt exec db", script).output.hasSuffix(" => 0xcc8176\n"))
  }

  @Test func `no control byte of a name reaches the terminal through a table`() throws {
    let row = #"{"id":1,"name":"a\u001b[2J\u009b\nb","peerURLs":["http://a"]}"#
    let digits = row.utf8.map { String($0, radix: 16) }.joined()
    let script = "create-bucket members\nput members 1 0x\(digits)\ncommit\n"
    #expect(try run("bolt exec db", script).status == 0)
    for form in ["table", "simple", "json"] {
      for words in [
        ["keys", scratch.path("db"), "members"], ["get", scratch.path("db"), "members", "1"],
      ] {
        let found = Verb.run(["bolt"] + words + ["-w", form])
        #expect(found.status == 0, "\(found)")
        #expect(!found.output.unicodeScalars.contains { [0x1B, 0x9B].contains($0.value) })
      }
    }
  }
}
