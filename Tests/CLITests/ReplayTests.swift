import TestRunning
import TestSupport
import Testing
import ToolDriver

@testable import assay

@Suite(.deadline)
struct ReplayTests {
  @Test func `JSON has the documented fields and no others`() {
    let path = Repository.path("Fixtures/etcd-3.5-three-members/m1")
    let run = Verb.run("replay", "-w", "json", path)
    let flat = run.output.filter { !$0.isWhitespace }
    #expect(
      flat == """
        {"from":{"index":1},"to":{"index":798,"term":2},"revision":706,"compactRevision":642,\
        "hashKV":4180286523,"rows":{"proven":98,"unproven":0,"different":0},"firstDifference":null}
        """
    )
    #expect(run.status == 0 && run.errors == "")
  }

  @Test func `a backup has no log to replay, which one line says`() {
    let path = Repository.path("Fixtures/etcd-3.5-snapshot.db")
    let run = Verb.run("replay", path)
    #expect(
      run.status == 8 && run.output == ""
        && run.errors == "assay replay: \(path): no WAL to replay\n"
    )
  }

  @Test func `a log without a database is replayed, but not compared`() {
    let path = Repository.path("Fixtures/etcd-3.5-three-members/m1/member/wal")
    let run = Verb.run("replay", path)
    #expect(run.status == 0 && run.output.contains("hash 4180286523"))
    #expect(run.output.contains("There is no database to compare it with."))
  }

  @Test func `if a row differs from the log, the exit status is 4`() throws {
    let scratch = try Scratch()
    let path = try scratch.copy(
      of: Repository.path("Fixtures/etcd-3.5-three-members/m2"),
      as: "m2"
    )
    let other = Repository.path("Fixtures/etcd-3.5/member/snap/db")
    let run = try Tool.shell(
      "cp '\(other)' '\(path)/member/snap/db' && \"$ASSAY\" replay '\(path)'; echo status $?"
    )
    #expect(run.output.hasSuffix("status 4\n"), "\(run.output)")
  }
}
