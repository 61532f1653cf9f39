internal import Foundation
import TestRunning
internal import TestSupport
internal import Testing
internal import ToolDriver

@Suite(.deadline)
struct ClusterSimulationTests {
  private static let words = ["simulate", "--cluster", "--nodes", "3", "--seconds", "1"]
  private static let range = words + ["--seeds", "5..<10"]
  private static let cutRemark = "/1: line 2 is cut, as by a job that was killed, and is skipped\n"
  private static let shards = Result {
    try (0..<3).map { try Tool.assay(range + ["--shard", "\($0)/3"]).output }
  }

  private func merge(_ contents: [String], _ options: [String] = []) throws -> Run {
    let scratch = try Scratch()
    for (number, text) in contents.enumerated() {
      try scratch.write(Array(text.utf8), to: "\(number)")
    }
    var run = try Tool.assay(
      ["simulate", "merge"] + contents.indices.map { scratch.path("\($0)") } + options
    )
    run.errors.replace(scratch.path, with: "")
    return run
  }

  @Test func `the same seed gives the same report, trace and picture in another process`() throws {
    let scratch = try Scratch()
    let files = ["--html", scratch.path("html"), "--trace", scratch.path("trace")]
    let results = try (0..<2).map { _ in
      try [
        Tool.assay(["simulate", "--cluster"] + files).output, scratch.text("trace"),
        scratch.text("html"),
      ]
    }
    #expect(results[0] == results[1])
    for lane in ["m1", "m1 disk", "c1"] { #expect(results[0][2].contains("<b>\(lane)</b>")) }
  }

  @Test(arguments: ["simple", "json"])
  func `merged shards give the report of one run, in any order and with repeated shards`(
    format: String
  ) throws {
    let shards = try Self.shards.get()
    #expect(shards.map { $0.split(separator: "\n").count } == [2, 2, 1])
    let killed = String(shards[0].dropLast(20))
    let merged = try merge([shards[2], killed, shards[1] + shards[0]], ["-w", format])
    var whole = try Tool.assay(Self.range + ["-w", format])
    whole.errors = Self.cutRemark + whole.errors
    #expect(merged == whole)
  }

  @Test func `a merge without all runs names the shard, and gives no verdict`() throws {
    let shards = try Self.shards.get()
    let errors = "assay simulate: 1 of 5 runs are missing, the first from --shard 1/3\n"
    let run = try merge([shards[0], String(shards[1].dropLast(20)), shards[2]])
    #expect(run == Run(status: 8, output: "", errors: Self.cutRemark + errors))
  }

  @Test func `a law that one shard broke is broken in the merge`() throws {
    let shards = try Self.shards.get()
    let broken = shards[2].replacing("}}", with: #"},"evidence":"Unique: twice"}"#)
    let run = try merge([shards[0], shards[1], broken])
    #expect(run.status == 4 && run.output.contains("  seed 7  Unique: twice\n"))
  }

  @Test(arguments: [
    (#""seconds":1"#, #""seconds":2"#), (#""shards":3"#, #""shards":0"#),
    (#""seed":7"#, #""seed":4"#), ("{", "["),
  ])
  func `a line of another simulation is refused`(old: String, new: String) throws {
    let shards = try Self.shards.get()
    let run = try merge(shards + [shards[2].replacing(old, with: new)])
    #expect(run.status == 8 && run.errors.contains("/3: line 1 "))
  }

  @Test(arguments: ["3/3", "0/0", "1", "a/b", "1/2/3"])
  func `a shard that does not exist is a usage error`(shard: String) throws {
    #expect(try Tool.assay(Self.range + ["--shard", shard]).status == 16)
  }

  @Test func `the script for Slurm runs the shard of its task`() throws {
    let variables = "SLURM_ARRAY_TASK_ID=1 SHARDS=3 SEEDS='5..<10' ASSAY='\(Tool.path)'"
    let script = Repository.path("Tools/shards/slurm.sbatch")
    let run = try Tool.shell("\(variables) sh '\(script)' --nodes 3 --seconds 1")
    #expect(try run.output == Self.shards.get()[1])
  }
}
