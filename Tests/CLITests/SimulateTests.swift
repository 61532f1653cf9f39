import Foundation
import TestRunning
import Testing
import ToolDriver

@testable import assay

@Suite(.deadline)
struct SimulateTests {
  private static let short = ["simulate", "--raft", "--steps", "200"]

  private func text(_ path: String) throws -> String {
    try String(contentsOfFile: path, encoding: .utf8)
  }

  @Test func `the same seed prints the same, and writes the same files`() throws {
    let scratch = try Scratch()
    let files = ["a", "b"].map { "\(scratch.path)/\($0)" }
    var outputs: [String] = []
    for file in files {
      let run = try Tool.assay(
        Self.short + ["--seed", "11", "--html", file + ".html", "--trace", file + ".txt"]
      )
      #expect(run.status == 0)
      outputs.append(run.output)
    }
    #expect(outputs[0] == outputs[1])
    for end in [".html", ".txt"] {
      #expect(try text(files[0] + end) == text(files[1] + end))
    }
    #expect(outputs[0].hasSuffix("\nagain: assay simulate --raft --seed 11 --steps 200\n"))
  }

  @Test func `--tla writes one trace for each seed, and takes no option of a drawing`() throws {
    let scratch = try Scratch()
    let words = ["simulate", "--raft", "--tla", scratch.path("traces"), "--seeds", "3...4"]
    let run = try Tool.assay(words)
    #expect(run.status == 0 && run.output.hasPrefix("2 traces for TLC in "), "\(run)")
    for seed in 3...4 {
      let trace = try scratch.text("traces/seed-\(seed).ndjson")
      #expect(trace.hasPrefix(#"{"tag":"trace","event":{"name":"InitState","nid":"1","#))
    }
    #expect(try Tool.assay(words + ["--chart"]).status == 16)
  }

  @Test func `existing files are replaced`() throws {
    let scratch = try Scratch()
    let path = "\(scratch.path)/run.txt"
    for seed in ["1", "2"] {
      let run = try Tool.assay(Self.short + ["--seed", seed, "--trace", path])
      #expect(run.status == 0)
      #expect(try text(path).hasPrefix("raft, seed \(seed)\n"))
    }
  }

  @Test func `a file that cannot be written gives one more line and exit status 8`() throws {
    let run = try Tool.assay(Self.short + ["--html", "/no/such/folder/run.html"])
    #expect(run.status == 8)
    #expect(run.errorLines.count == 1)
    #expect(run.errors.hasPrefix("assay simulate: /no/such/folder/run.html: "))
  }

  @Test func `the counts of a range of seeds are the sums over its seeds`() throws {
    let all = try statistics(["--seeds", "3..<6"])
    let each = try (3..<6).map { try statistics(["--seed", "\($0)"]) }
    #expect(Set(all.keys) == Set(each[0].keys))
    for (name, count) in all {
      #expect(count == each.reduce(0) { $0 + ($1[name] ?? 0) }, "\(name)")
    }
    #expect(try statistics(["--seeds", "3...5"]) == all)
  }

  private func statistics(_ words: [String]) throws -> [String: Int] {
    let run = try Tool.assay(Self.short + words + ["-w", "json"])
    #expect(run.status == 0)
    let object = try JSONSerialization.jsonObject(with: Data(run.output.utf8)) as? [String: Any]
    return try #require(object?["statistics"] as? [String: Int])
  }

  @Test(
    arguments: [
      ([], "option --raft or --cluster is missing; it says what to simulate"),
      (["--raft", "--nodes", "0"], "option '--nodes' takes 1 to 9, not 0"),
      (["--raft", "--nodes", "10"], "option '--nodes' takes 1 to 9, not 10"),
      (
        ["--raft", "--seed", "1", "--seeds", "1..<2"],
        "--seed and --seeds cannot be used together"
      ),
      (["--raft", "--seeds", "9"], "option '--seeds' takes a range such as '0..<1000', not '9'"),
      (
        ["--raft", "--seeds", "9..<9"],
        "option '--seeds' takes a range such as '0..<1000', not '9..<9'"
      ),
      (
        ["--raft", "--steps", "100000001"],
        "option '--steps' takes at most 100000000, not 100000001"
      ),
    ] as [([String], String)]
  )
  func `an invalid command line gives one line and exit status 16`(
    words: [String],
    complaint: String
  ) throws {
    let run = try Tool.assay(["simulate"] + words)
    let errors = "assay simulate: \(complaint) (see 'assay simulate -h')\n"
    #expect(run == Run(status: 16, output: "", errors: errors))
  }

  @Test func `--exhaustive visits every state once`() throws {
    let words = ["simulate", "--raft", "--exhaustive", "--world", "elections", "--depth"]
    var visited: [Int] = []
    for depth in ["1", "4"] {
      let run = try Tool.assay(words + [depth, "-w", "json"])
      #expect(run.status == 0 && run.errors == "")
      let object = try JSONSerialization.jsonObject(with: Data(run.output.utf8)) as? [String: Any]
      let worlds = try #require(object?["worlds"] as? [[String: Any]])
      #expect(worlds.map { $0["name"] as? String } == ["elections"])
      #expect(worlds[0]["depth"] as? Int == Int(depth))
      visited.append(try #require(worlds[0]["visited"] as? Int))
      #expect(worlds[0]["merged"] is Int && worlds[0]["waiting"] is Int)
    }
    #expect(visited[0] > 1 && visited[0] < visited[1])
    let text = try Tool.assay(words + ["4"])
    #expect(text.output.contains("  \(visited[1]) states visited, "))
    #expect(text.output.hasSuffix("states in all: every law held\n"))
  }

  @Test func `a range of seeds is parsed to its first seed and its length`() {
    #expect(SeedRange("0..<1000").map { [$0.first, UInt64($0.count)] } == [0, 1000])
    #expect(SeedRange("5...5").map { [$0.first, UInt64($0.count)] } == [5, 1])
    #expect(SeedRange("0x10..<0x11").map { [$0.first, UInt64($0.count)] } == [16, 1])
    let last = "18446744073709551615"
    #expect(SeedRange("\(last)...\(last)").map { $0.count } == 1)
    for wrong in [
      "", "1", "..", "1..2", "..<3", "3..<", "3..<2", "0...\(last)", "a..<b", "1..<2..<3", "-1..<2",
      "0..<\(last)",
    ] {
      #expect(SeedRange(wrong) == nil, "\(wrong)")
    }
  }
}
