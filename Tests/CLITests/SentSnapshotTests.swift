import TestRunning
import TestSupport
import Testing
import ToolDriver

/// Earlier states of healthy members whose WALs have a gap or entries that were never committed.
@Suite(.deadline)
struct SentSnapshotTests {
  private let desk: Desk

  init() throws {
    desk = try Desk("tar -xzf '\(Repository.path("Fixtures/sent-snapshot.tar.gz"))'")
  }

  @Test(arguments: ["--revision 205", "--index 236"])
  func `entries that a snapshot has replaced are in no earlier state`(moment: String) throws {
    let run = try desk.run("assay export deposed \(moment)")
    #expect(run.status == 8 && !run.output.contains("/ghost"), "\(run)")
    let before = try desk.run("assay export deposed --revision 202")
    #expect(before.status == 0 && before.output.split(separator: "\n").count == 115, "\(before)")
  }

  @Test(arguments: ["export uncommitted", "snap backup uncommitted new.db --revision 205"])
  func `a state with entries that may not be committed says so`(command: String) throws {
    let run = try desk.run("assay \(command) 2>&1")
    #expect(run.output.contains("entries 234 to 236 may not be committed"), "\(run)")
  }

  @Test(arguments: ["undelete /d/ follower", "export follower --before-delete /d/1"])
  func `a deletion before a gap is not taken for the last one`(command: String) throws {
    let run = try desk.run("assay " + command)
    #expect(run.status == 8 && run.errors.contains("a later one may be among"), "\(run)")
  }

  @Test(arguments: [
    "undelete /d/ follower backup.db",
    "export follower --source backup.db --before-delete /d/1 --output keys",
  ])
  func `a backup from after the snapshot leads to the last deletion`(command: String) throws {
    let run = try desk.run("assay " + command)
    #expect(run.status == 0 && run.output.contains("as of revision 182"), "\(run)")
  }
}
