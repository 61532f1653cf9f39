import ByteCoding
import TestRunning
import Testing
import ToolDriver

/// `verify` in a job that runs without a person.
@Suite(.deadline)
struct NightlyTests {
  /// A folder `b` with a backup that is two days old, and a newer one whose name comes first.
  private func desk(newest: String = "cp backup.db b/a.db") throws -> Desk {
    try Desk("mkdir b && cp backup.db b/z.db && touch -d '2 days ago' b/z.db && \(newest)")
  }

  @Test func `a quiet run prints nothing unless it fails`() throws {
    let desk = try desk()
    let run = try desk.run("assay verify -q b --max-age 1h --max-key-drop 0 --fail-on-alarm")
    #expect(run == Run(status: 0, output: "", errors: ""))
    let damaged = try desk.run("\(zeroMetaPages) 2>/dev/null; assay verify -q d")
    #expect(try damaged.status == 4 && damaged == desk.run("assay verify d"))
  }

  @Test(arguments: [
    ": > b/a.db", "echo 'Error: context deadline exceeded' > b/a.db",
    "head -c 50000 backup.db > b/a.db", "gzip < backup.db | head -c 900 > b/a.db.gz",
  ])
  func `a newest backup that failed is not passed over`(newest: String) throws {
    let run = try desk(newest: newest).run("assay verify -q --newest b")
    #expect([4, 8].contains(run.status))
  }

  @Test func `a backup that is being written, and other files, are not the newest`() throws {
    let desk = try desk(
      newest: "touch b/a.db.part b/.a.db b/job.log && sha256sum b/z.db > b/z.sha256"
    )
    let run = try desk.run("assay verify --max-age 1d23h b")
    #expect(run.status == 4 && run.output.contains("limit exceeded: b/z.db: it is 48h"))
    #expect(try desk.run("assay verify --max-age 49h b").status == 0)
  }

  @Test func `a sudden fall in the number of keys fails, also in a compressed backup`() throws {
    let desk = try desk(
      newest:
        "assay export backup.db --prefix /registry/pods/ --as db --output b/a.db && gzip b/a.db"
        + " && ln -s a.db.gz b/latest.db"
    )
    let run = try desk.run("assay verify --max-key-drop 50 b")
    #expect(run.status == 4 && run.output.contains("and b/z.db has"), "\(run)")
    #expect(try desk.run("assay verify --max-key-drop 100 b").status == 0)
  }

  @Test func `a backup from the future does not hide a failed one`() throws {
    let desk = try desk(newest: "head -c 9000 backup.db > b/a.db && touch -d '+1 year' b/z.db")
    let run = try desk.run("assay verify -q --max-age 26h b")
    #expect(run.status == 4 && run.output.contains("in the future"), "\(run)")
  }

  @Test func `a fall in the number of keys that cannot be checked fails, except at the first`()
    throws
  {
    let desk = try desk(
      newest: "cp backup.db b/a.db && truncate -s 50000 b/z.db && touch -d yesterday b/z.db"
    )
    #expect(try desk.run("assay verify -q --max-key-drop 20 b").status == 4)
    #expect(try desk.run("rm b/z.db && assay verify -q --max-key-drop 20 b").status == 0)
  }

  @Test(arguments: [
    ("1000", "", 4), ("1000", "--quota-backend-bytes 900000000", 0), ("0", "", 0), ("-1", "", 0),
    ("$SIZE", "", 8),
  ])
  func `the quota is that of the deployment, unless one is given`(
    quota: String,
    option: String,
    status: Int32
  ) throws {
    let desk = try Desk(
      "printf 'ETCD_%s\\n' DATA_DIR=$PWD/d 'QUOTA_BACKEND_BYTES=\(quota)' > e.env"
    )
    let run = try desk.run("assay verify --deployment e.env --max-quota-use 80 \(option)")
    #expect(run.status == status, "\(run)")
  }

  @Test func `the quota is compared with the size that etcd counts`() throws {
    // The database of the fixture has 116 pages.
    let line = "assay verify d --max-quota-use 50 --quota-backend-bytes"
    let desk = try Desk(large: "true")
    #expect(try desk.run("\(line) \(2 * 116 * 4096)").status == 0)
    #expect(try desk.run("\(line) \(2 * 116 * 4096 - 1)").status == 4)
  }

  @Test(arguments: ["nowhere", "--newest d", "--wal-dir nowhere d", "--deployment nowhere"])
  func `status 8 comes with JSON and with metrics`(words: String) throws {
    let desk = try Desk("true")
    let run = try desk.run("assay verify -w json \(words)")
    let bytes = Array(run.output.utf8)
    #expect(
      try run.status == 8 && JSONValue(parsing: bytes.rawSpan)["failures"]?.arrayValue?.count == 1
    )
    #expect(try desk.run("assay verify -w prometheus --output m.prom \(words)").status == 8)
    #expect(try desk.scratch.text("m.prom").contains("assay_verify_exit_status{check=\"m\"} 8\n"))
  }

  @Test func `metrics replace earlier metrics in one step, and no other file`() throws {
    let desk = try desk()
    let line = "assay verify -q --newest b -w prometheus --output"
    // A reader that has the old file open keeps all of it.
    let run = try desk.run(
      "\(line) m.prom && ln m.prom old && : > b/a.db; \(line) m.prom; stat -c %a m.prom"
    )
    #expect(run.output.hasSuffix("644\n"))
    #expect(try desk.scratch.text("old").contains("assay_verify_keys{check=\"m\",path=\"b\"} "))
    #expect(try desk.scratch.text("old") != desk.scratch.text("m.prom"))
    #expect(try desk.names() == ["b", "backup.db", "d", "m.prom", "old"])
    #expect(try desk.run("\(line) backup.db").status == 8)
    #expect(try desk.run("cmp backup.db b/z.db").status == 0)
  }

  @Test(arguments: [
    "--max-age 26", "--max-age 1w", "--max-age -1h", "--max-age ''", "--max-key-drop 101",
    "--output m.prom", "--cacert ca.pem", "--endpoints 127.0.0.1:1,127.0.0.1:2",
  ])
  func `an option that makes no sense is wrong usage`(words: String) throws {
    let run = try Desk("true").run("assay verify backup.db \(words)")
    #expect(run.status == 16 && run.errorLines.count == 1)
  }
}
