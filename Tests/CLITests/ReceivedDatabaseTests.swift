import TestRunning
import TestSupport
import Testing
import ToolDriver

/// Members that stopped while they installed a snapshot from the leader.
@Suite(.deadline)
struct ReceivedDatabaseTests {
  private static let unpack = "tar -xzf '\(Repository.path("Fixtures/lost-rename.tar.gz"))'"
  /// Without its last commit, the old database is as it was before the rename.
  private static let pending =
    unpack + " && cd cut/member/snap && dd if=db of=db bs=16 skip=257 seek=1 count=5 conv=notrunc"

  /// The other members served 26 and 66 keys, and this one 1 and 41.
  @Test(arguments: [("cut", 26), ("served", 66)])
  func `a member that has lost the rename of a received database is not clean, and gets its keys`(
    path: String,
    keyCount: Int
  ) throws {
    let desk = try Desk(Self.unpack)
    let run = try desk.run("assay verify \(path) -w json")
    #expect(run.status == 4)
    #expect(run.output.contains("snap.received-unused"))
    #expect(try desk.run("assay repair \(path) --alone --accept-loss --output new").status == 1)
    #expect(try desk.run("assay export new").output.split(separator: "\n").count == keyCount)
  }

  @Test(arguments: [("compacted", true), ("healthy", false)])
  func `a compaction neither hides a lost rename nor looks like one`(path: String, isLost: Bool)
    throws
  {
    let run = try Desk(Self.unpack).run("assay verify \(path) -w json")
    #expect(run.status == (isLost ? 4 : 0), "\(run)")
    #expect(run.output.contains("snap.received-unused") == isLost)
  }

  /// In etcd 3.8, a power cut can undo both renames: `tmp*` to `*.snap.db`, and that to `db`.
  ///
  /// The case "served" is left out, because etcd deletes temporary files when it starts.
  @Test(arguments: [("cut", 26), ("healthy", nil)])
  func `a received database counts also under its temporary name`(path: String, keyCount: Int?)
    throws
  {
    let desk = try Desk(Self.unpack + " && cd \(path)/member/snap && mv *.snap.db tmp2619280861")
    let run = try desk.run("assay verify \(path) -w json")
    #expect(run.status == (keyCount == nil ? 0 : 4), "\(run)")
    #expect(run.output.contains("snap.received-unused") == (keyCount != nil))
    guard let keyCount else { return }
    let repair = try desk.run("assay repair \(path) --alone --accept-loss --output new")
    let keys = try desk.run("assay export new").output.split(separator: "\n")
    #expect(repair.status == 1 && keys.count == keyCount, "\(repair)")
  }

  @Test func `an export of such a member has the keys that the others served`() throws {
    let run = try Desk(Self.unpack).run("assay export served")
    #expect(run.output.split(separator: "\n").count == 66, "\(run.errors)")
  }

  @Test(arguments: ["snap backup served b.db", "snap restore served --data-dir r"])
  func `the database of such a member is not copied with status 0`(command: String) throws {
    let run = try Desk(Self.unpack).run("assay " + command)
    #expect(run.status == 4 && (run.output + run.errors).contains("lacks the writes"), "\(run)")
  }

  @Test(arguments: [
    "cp -R cut new", "assay backup cut new", "assay restore cut --data-dir new",
    "assay repair cut --alone --accept-loss --output new",
    "assay repair cut --alone --accept-loss --in-place; mv cut new",
    "assay repair cut --alone --keep database --accept-loss --output new",
    "rm cut/member/snap/db; assay backup cut new",
    // The WAL then ends before it has recorded the snapshot.
    "truncate -s 1360 cut/member/wal/*; assay repair cut --alone --accept-loss --output new",
  ])
  func `a member has the keys of the database that it has yet to install`(command: String) throws {
    let desk = try Desk(Self.pending)
    let made = try desk.run(command)
    let run = try desk.run("assay verify new")
    #expect(
      run.status == 0 && run.output.contains(/revision (10000000)?27, 26 keys/),
      "\(made) \(run)"
    )
  }

  @Test func `a received database that the WAL has not recorded is not left out in silence`() throws
  {
    // Neither the WAL nor the root page of the last commit has come as far as the snapshot.
    let desk = try Desk(
      Self.unpack + " && root=$(od -An -tu8 -j32 -N8 cut/member/snap/db) && " + Self.pending
        + " && dd if=/dev/zero of=db bs=4096 seek=$((root)) count=1 conv=notrunc"
        + " && truncate -s 1360 ../wal/* && truncate -s 64000000 ../wal/*"
    )
    let report = try desk.run("assay verify cut -v").output
    #expect(
      report.contains("it has later writes") && !report.contains("only takes up"),
      "\(report)"
    )
    for command in ["snap backup cut new", "snap restore cut --data-dir new", "export cut"] {
      let run = try desk.run("assay \(command) 2>&1")
      #expect(run.status == 4 && run.output.contains("26.snap.db has later ones"), "\(run)")
    }
    let export = try desk.run("assay export cut --source cut/member/snap/*.snap.db")
    #expect(export.status == 0 && export.output.split(separator: "\n").count == 26, "\(export)")
    #expect(
      try desk.run("assay backup cut new --source cut/member/snap/*.snap.db").status == 0
    )
    #expect(try desk.run("assay verify new").output.contains("revision 27, 26 keys"))
  }

  @Test func `a received database does not hide a damaged WAL`() throws {
    let damage = "printf x | dd of=$(ls ../wal/*.wal) bs=1 seek=1320 conv=notrunc"
    let desk = try Desk(Self.pending + " && truncate -s 1360 ../wal/* && " + damage)
    let run = try desk.run("assay backup cut new")
    #expect(run.output.contains("the WAL cannot be read further"), "\(run)")
    #expect(run.output.contains("26.snap.db has later ones"), "\(run)")
  }

  @Test func `the panic of 3.5.1 after it has installed a database is not called damage`() {
    let text = Verb.run("explain", "panic: assertion failed: tx closed").output
    #expect(text.contains("Start etcd again") && !text.contains("wrong content"), "\(text)")
  }

  @Test(arguments: ["db", "0000000000000026.snap.db"])
  func `damage to either database of such a member is an error`(name: String) throws {
    let desk = try Desk(
      Self.pending + " && dd if=/dev/zero of=\(name) bs=4096 seek=2 count=3 conv=notrunc"
    )
    let run = try desk.run("assay verify cut")
    #expect(run.status == 4 && run.output.contains("error   member/snap/\(name) page"), "\(run)")
  }
}
