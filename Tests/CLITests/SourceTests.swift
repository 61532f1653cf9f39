import TestRunning
import TestSupport
import Testing
import ToolDriver

/// How commands must treat the directories that they read.
@Suite(.deadline)
struct SourceTests {
  @Test(arguments: [
    "export d --as files --output d/member/wal/x", "export d --output ./d/../d/x",
    "export d --as db --output link/x", "verify d --html d/x", "snap backup d d/member/snap/x",
    "snap restore d --data-dir d/x", "snap restore d --data-dir new --wal-dir d/x",
    "snap restore d --cluster a=http://a:1 --output d/x", "db compact d --revision 9 --output d/x",
    "kube get d --all --output d/x", "export backup.db --source d --output d/x",
  ])
  func `no output lands inside a source`(line: String) throws {
    let desk = try Desk("ln -s d/member link && find d | sort > before")
    let run = try desk.run("assay \(line)")
    #expect(run.status == 8 && run.errors.contains("lies inside d"), "\(run.errors)")
    #expect(try desk.run("find d | sort | cmp - before").status == 0)
  }

  @Test func `the row that a revision bump writes is no key`() throws {
    let desk = try Desk("true")
    try #require(
      try desk.run(
        "assay restore backup.db --data-dir new --bump-revision 1000 --mark-compacted"
      ).status == 0
    )
    #expect(try desk.run("assay diff backup.db new").status == 0)
    let keys = try ["backup.db", "new"].map {
      try desk.run("assay export \($0)").output
    }
    #expect(keys[0] == keys[1] && !keys[0].isEmpty)
  }

  @Test func `no output lands in the WAL beside a single database`() throws {
    let desk = try Desk("true")
    let run = try desk.run("assay export d/member/snap/db --output d/member/wal/x")
    #expect(run.status == 8 && run.errors.contains("lies inside"), "\(run.errors)")
    #expect(try desk.run("test -e d/member/wal/x").status == 1)
  }

  @Test func `a folder that only holds a source takes outputs`() throws {
    let desk = try Desk("rm backup.db")
    #expect(try desk.run("assay verify . --html report.html && test -s report.html").status == 0)
  }

  @Test(arguments: ["lease", "key"])
  func `one repair removes every stray bucket`(parent: String) throws {
    let desk = try Desk(
      "assay restore backup.db --data-dir r && printf 'create-bucket \(parent)/x\\n"
        + "create-bucket \(parent)/y\\ncommit\\n' | assay bolt exec r/member/snap/db"
    )
    #expect(try desk.run("assay repair r --output new").status == 1)
    #expect(try desk.run("assay verify new --fail-on warning").status == 0)
  }

  @Test func `the database of a restore is recognized under the log of the old member`() throws {
    let desk = try Desk(
      "assay restore backup.db --data-dir r && cp r/member/snap/db d/member/snap/db"
    )
    let run = try desk.run("assay verify d")
    #expect(
      run.status == 4 && run.output.hasPrefix("the database is from a restore"),
      "\(run.output)"
    )
    #expect(try desk.run("assay verify r").status == 0)
  }

  @Test func `a restore that drops keys of the v2 API says so, and needs consent`() throws {
    let desk = try Desk("tar -xzf '\(Repository.path("Fixtures/etcd-3.3.tar.gz"))'")
    let refused = try desk.run("assay restore etcd-3.3 --data-dir new")
    #expect(refused.status == 4 && refused.output.contains("LOSES 1 key of the v2 API"))
    #expect(try !desk.names().contains("new"))
    #expect(try desk.run("assay restore etcd-3.3 --data-dir new --accept-loss").status == 0)
    #expect(
      try desk.run("assay backup etcd-3.3 new.db").output.contains("1 key of the v2 API")
    )
  }

  @Test func `a restore in place names the v2 keys, or says that it cannot count them`() throws {
    let desk = try Desk("tar -xzf '\(Repository.path("Fixtures/etcd-3.3.tar.gz"))'")
    _ = try desk.run("assay backup etcd-3.3 b.db; cp -R etcd-3.3 m; cp -R m n")
    let whole = try desk.run("assay restore b.db --data-dir m --in-place")
    #expect(whole.status == 0 && whole.errors.contains("drops 1 key of the v2 API"), "\(whole)")
    _ = try desk.run("rm -r n/member/wal && touch n/member/wal")
    let unread = try desk.run("assay restore b.db --data-dir n --in-place")
    #expect(unread.status == 0 && unread.errors.contains("cannot be counted"), "\(unread)")
  }

  @Test func `preflight warns a member of 3-3 with a v2 key that 3-4 turns the API off`() throws {
    let desk = try Desk("tar -xzf '\(Repository.path("Fixtures/etcd-3.3.tar.gz"))'")
    #expect(try desk.run("assay preflight etcd-3.3 --to 3.4").output.contains("--enable-v2"))
    let later = try desk.run("assay preflight '\(Repository.path("Fixtures/etcd-3.4"))' --to 3.5")
    #expect(later.status == 0 && !later.output.contains("--enable-v2"), "\(later)")
  }

  @Test(arguments: ["3.1", "3.3"])
  func `a healthy member of an old release is named as such, and accused of nothing`(
    release: String
  ) throws {
    let run = try Desk("true").run(
      "assay verify -v --fail-on warning '\(Repository.path("Fixtures/etcd-\(release).tar.gz"))'"
    )
    #expect(run.status == 0 && run.output.contains(", etcd \(release)\n"), "\(run.output)")
  }

  @Test func `a commit that only a free page shows is a warning if the log lacks its entries`()
    throws
  {
    let desk = try Desk(
      large: "head -c 8192 d/member/snap/db > metas && printf 'put meta consistent_index "
        + "0x0000000000001bc6\\ncommit\\n' | assay bolt exec d/member/snap/db"
        + " && dd if=metas of=d/member/snap/db conv=notrunc"
    )
    let run = try desk.run("assay verify -v d --fail-on warning")
    #expect(run.status == 4 && run.output.contains("a free page with consistent index 7110"))
  }

  /// The database is at revision 6415, and the log has four more entries.
  @Test(arguments: [(6419, false), (6420, true)], (100..<104).sampled(oneIn: 4))
  func `a row on an overflow page alone is a loss if the log cannot have made it`(
    row: (revision: Int, isBeyond: Bool),
    offset: Int
  ) throws {
    let main = [0, 0, 0, 0, 0, 0, row.revision >> 8, row.revision & 255]
    let varint = [row.revision & 127 | 128, row.revision >> 7]
    let key = main + [0x5f, 0, 0, 0, 0, 0, 0, 0, 0]
    let bytes = key + [0x0a, 1, 0x6b, 0x10, 2, 0x18] + varint
    let escaped = bytes.map { "\\" + String($0, radix: 8) }.joined()
    let desk = try Desk(
      large: "(head -c \(offset) /dev/zero | tr '\\0' v; printf '\(escaped)') >> d/member/snap/db"
        + " && truncate -s %4096 d/member/snap/db"
    )
    #expect(try desk.run("assay verify d --fail-on warning").status == (row.isBeyond ? 4 : 0))
    #expect(try desk.run("assay repair d").output.contains("LOSES") == row.isBeyond)
  }

  @Test func `a WAL that is named beside its member leads to --wal-dir, and to no repair`() throws {
    let desk = try Desk("mv d/member/wal w")
    let output = try desk.run("assay verify d w").output
    #expect(output.contains("assay verify d --wal-dir w") && !output.contains("--accept-loss"))
    #expect(try desk.run("assay verify d --wal-dir w").status == 0)
  }
}
