import Foundation
import TestRunning
import Testing
import ToolDriver

/// An `assay` with known bugs.
private enum BuildWithMutants {
  /// Its path; nil if there is none.
  static let path = ProcessInfo.processInfo.environment["ASSAY_WITH_MUTANTS"]
}

/// Runs that break a law, which need a build with known bugs.
///
/// `Tools/check planted` makes the build, and runs this suite with its path in `ASSAY_WITH_MUTANTS`.
@Suite(
  .deadline,
  .enabled(if: BuildWithMutants.path != nil, "Tools/check planted runs it")
)
struct FailingSimulationTests {
  private static let words = ["simulate", "--raft", "--nodes", "3", "--steps", "40"]

  private func simulate(
    _ words: [String],
    under mutant: String = "raft voteNotPersisted"
  ) throws -> Run {
    let program = try #require(BuildWithMutants.path)
    return try Tool.run(program, words, environment: ["ASSAY_MUTANT": mutant])
  }

  @Test func `a run that breaks a law is shrunk, drawn and can be repeated`() throws {
    let scratch = try Scratch()
    let files = (html: "\(scratch.path)/run.html", trace: "\(scratch.path)/run.txt")
    let run = try simulate(
      Self.words + ["--seed", "1", "--until-failure", "--html", files.html, "--trace", files.trace]
    )
    #expect(run.status == 4)
    let lines = run.output.split(separator: "\n")
    #expect(lines.contains { $0.hasPrefix("shrunk from ") })
    #expect(lines.contains { $0.hasPrefix("✗ after row ") })
    let again = try #require(lines.last)
    #expect(again.hasPrefix("again: assay simulate --raft --nodes 3 --seed "))
    #expect(again.hasSuffix(" --steps 40"))

    // The files and the printed command line give the same run.
    let evidence = try #require(lines.dropLast().last).drop { $0 == " " }
    for path in [files.html, files.trace] {
      #expect(try String(contentsOfFile: path, encoding: .utf8).contains(evidence))
    }
    let second = try simulate(again.split(separator: " ").dropFirst(2).map(String.init))
    #expect(second.status == 4)
    #expect(chart(of: second.output) == chart(of: run.output))
  }

  @Test func `a cluster that breaks a law is shrunk to the requests that matter, and drawn`() throws
  {
    let scratch = try Scratch()
    let words = ["simulate", "--cluster", "--nodes", "1", "--seconds", "2", "--seeds", "0..<8"]
    let run = try simulate(words + ["--html", scratch.path("html")], under: "etcd leasesLiveOn")
    #expect(run.status == 4)
    #expect(1...4 ~= run.output.split(separator: "\n").count { $0.contains(/c\d asks/) })
    #expect(try scratch.text("html").contains("A law was broken"))
  }

  private func chart(of output: String) -> Substring {
    output[(output.range(of: "\nraft, seed ")?.upperBound ?? output.endIndex)...]
  }

  @Test func `of many seeds, those that break a law are listed`() throws {
    let run = try simulate(Self.words + ["--seeds", "1..<9", "-w", "json"])
    #expect(run.status == 4)
    let object = try JSONSerialization.jsonObject(with: Data(run.output.utf8)) as? [String: Any]
    let report = try #require(object)
    #expect(report["verdict"] as? String == "errors")
    #expect(report["runs"] as? Int == 8)
    let failures = try #require(report["failures"] as? [[String: Any]])
    #expect(!failures.isEmpty)
    #expect(failures.allSatisfy { $0["law"] is String && $0["replay"] is String })
    let shrunk = try #require(report["shrunk"] as? [String: Any])
    #expect(shrunk["seed"] as? Int == failures[0]["seed"] as? Int)
    #expect(try #require(shrunk["steps"] as? Int) <= 40)
    #expect((shrunk["events"] as? [String])?.isEmpty == false)
  }

  @Test func `--exhaustive shows a shortest run that breaks a law`() throws {
    let scratch = try Scratch()
    let path = "\(scratch.path)/run.html"
    let words = ["simulate", "--raft", "--exhaustive", "--world", "failures"]
    let run = try simulate(words + ["--html", path], under: "raft votesForStaleLog")
    #expect(run.status == 4)
    let lines = run.output.split(separator: "\n")
    #expect(lines.contains { $0.hasPrefix("✗ after row ") && $0.contains("leaderCompleteness") })
    #expect(try #require(lines.last).hasSuffix(" --world failures"))
    #expect(try String(contentsOfFile: path, encoding: .utf8).contains("leaderCompleteness"))
  }
}
