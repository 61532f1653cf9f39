import Foundation
import TestRunning
import TestSupport
import Testing
import ToolDriver

/// Members of real clusters got older files back; `Fixtures/README.md` says which.
@Suite(.deadline)
struct MixedMembersTests {
  private func desk(_ folder: String) throws -> Desk {
    let archive = Repository.path("Fixtures/mixed-members.tar.gz")
    return try Desk("tar -xzf '\(archive)' --strip-components 1 \(folder)")
  }

  /// Returns the number of keys that only the fork of `m1` has written.
  private func forkedKeyCount(in path: String, _ desk: Desk) throws -> Int {
    try desk.run("assay export \(path) --prefix /after/").output.split(separator: "\n").count
  }

  @Test(arguments: ["m1 m2 m3", "m2 m1 b3.db"])
  func `a fork that only a third source shows is no lagging member`(paths: String) throws {
    let desk = try desk("forked")
    let plan = try desk.run("assay verify -v \(paths)").output
    #expect(plan.hasPrefix("the cluster has split") && !plan.contains("\nPlan "), "\(plan)")
    for first in ["m1", "m2"] { #expect(plan.contains("`assay repair \(first) "), "\(plan)") }
  }

  @Test func `the member that is named first keeps its fork`() throws {
    let desk = try desk("forked")
    let refusal = try desk.run("assay repair m1 m2 m3 --alone --in-place --accept-loss")
    let advice = try #require(
      refusal.output.firstMatch(of: /: (assay repair m1 [^.]*)\./),
      "\(refusal)"
    ).1
    let run = try desk.run(advice + " --in-place --accept-loss")
    #expect(try run.status <= 1 && forkedKeyCount(in: "m1", desk) == 3, "\(run)")
  }

  @Test func `a member that goes on alone names the keys of the fork that it drops`() throws {
    let desk = try desk("forked")
    let repair = "assay repair m2 m1 m3 --alone --output new"
    let run = try desk.run(repair)
    #expect(
      run.status == 4
        && run.output.contains("keys:\n      /after/1/0\n      /after/1/1\n      /after/1/2\n"),
      "\(run)"
    )
    #expect(try desk.run(repair + " --accept-loss").status == 1)
    #expect(try forkedKeyCount(in: "new", desk) == 0)
  }

  @Test func `the databases of an earlier cluster do not make a healthy member stale`() throws {
    let plan = try desk("founded-again").run("assay verify -v m1 m2 m3").output
    #expect(plan.contains("Let m2 go on alone") && !plan.contains("lacks entries 60 to"), "\(plan)")
  }

  @Test func `a database from before a restore does not continue with a purged WAL`() throws {
    let desk = try desk("purged")
    #expect(try desk.run("assay repair m1 m2 m3 --output new").status == 4)
    let plan = try desk.run("assay verify -v m1 m2 m3").output
    #expect(plan.contains("m1 and m2 have different histories"), "\(plan)")
    #expect(plan.contains("LOSES perhaps the keys as m1 has them"), "\(plan)")
  }

  @Test func `a mended WAL that may lack its end is refused before anything is written`() throws {
    let run = try desk("lone-wal").run("assay repair m3 m2 m1 --output new --accept-loss")
    #expect(run.status == 4 && run.output.hasPrefix("not repaired"), "\(run)")
  }
}
