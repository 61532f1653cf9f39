import TestRunning
import TestSupport
import Testing
import ToolDriver

@Suite(.deadline)
struct SnapShowTests {
  @Test func `a backup leads to a command that shows it`() throws {
    let desk = try Desk("cp '\(Repository.path("Fixtures/etcd-3.5-snapshot.db"))' 'my backup'")
    let run = try desk.run("assay snap show 'my backup'")
    let command = try #require(run.errors.firstMatch(of: /try: (assay snap status .*)/), "\(run)").1
    #expect(try run.status == 8 && desk.run(String(command)).status == 0)
  }

  @Test func `a newer file that is passed over as damaged is named`() throws {
    let desk = try Desk("echo damaged > d/member/snap/0000000000000009-0000000000009999.snap")
    let run = try desk.run("assay snap show d")
    #expect(run.errors.contains("0000000000009999.snap is newer, but damaged"), "\(run)")
    #expect(run.status == 4 && run.output.contains("000000000000025c.snap"), "\(run)")
  }
}
