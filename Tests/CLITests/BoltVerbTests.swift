import TestRunning
import TestSupport
import Testing
import ToolDriver

@Suite(.deadline)
struct BoltVerbTests {
  private let fixture = Repository.path("Fixtures/etcd-3.5")

  private func bolt(_ words: String...) -> Run { Verb.run(["bolt"] + words) }

  @Test func `buckets are listed with their keys and where they are`() {
    let run = bolt("buckets", fixture)
    #expect(run.status == 0)
    let lines = run.output.split(separator: "\n")
    #expect(lines.count == 10)
    #expect(lines.contains("key  812 keys, page 11"))
    #expect(lines.contains("auth  2 keys, inline"))
  }

  @Test func `the list of pages can be limited to a type`() {
    let run = bolt("pages", fixture, "--type", "branch", "--type", "meta", "-w", "table")
    #expect(
      run.output == """
        ID  TYPE    ITEMS  OVRFLW
        --  ------  -----  ------
         0  meta        0       0
         1  meta        0       0
        11  branch     56       0

        """
    )
  }

  @Test func `a page is shown with the name of every field`() {
    let run = bolt("page", fixture, "0")
    #expect(run.output.contains("00000010  ed da 0c ed              magic          0xed0cdaed\n"))
    #expect(run.output.contains("00000020  0d 00 00 00 00 00 00 00  root           13\n"))
    #expect(run.status == 0)
  }

  @Test func `a page that does not exist gives one line and exit status 8`() {
    let run = bolt("page", fixture, "116")
    #expect(run.status == 8)
    #expect(run.output == "")
    #expect(run.errorLines.count == 1)
    #expect(run.errors.contains("page 116 is out of range"))
    #expect(run.errors.contains("pages 0 to 115"))
  }

  @Test(arguments: [
    (["meta", "consistent_index"], "value  7060"),
    (["meta", "finishedCompactRev"], "revision  6290.0"),
    (["cluster", "clusterVersion"], "version  3.5.0"),
    (["authUsers", "root"], "roles        root"),
    (["key", "458.0"], "key             /registry/secrets/ns1/obj-799"),
    (["lease", "4ee7a1f84449f61e"], "ttlSeconds           600"),
  ])
  func `a value is shown decoded`(words: [String], line: String) {
    let run = Verb.run(["bolt", "get", fixture] + words)
    #expect(run.status == 0)
    #expect(run.output.split(separator: "\n").contains(Substring(line)), "\(run.output)")
    #expect(!run.output.contains("$2a$"))
  }

  @Test func `--raw writes only the bytes of the value`() {
    #expect(bolt("get", fixture, "cluster", "clusterVersion", "--raw").output == "3.5.0")
  }

  @Test func `keys stop at the limit and at the prefix`() {
    let meta = bolt("keys", fixture, "meta", "--prefix", "con")
    #expect(meta.output == "confState\nconsistent_index\n")
    let rows = bolt("keys", fixture, "key", "--limit", "2")
    #expect(rows.output == "458.0\n504.0\n")
    let bytes = bolt("keys", fixture, "meta", "--prefix", "term", "--hex")
    #expect(bytes.output == "7465726d\n")
  }

  @Test func `a bucket or key that does not exist gives one line and exit status 8`() {
    let bucket = bolt("keys", fixture, "nothing")
    #expect(bucket.status == 8 && bucket.errorLines.count == 1)
    #expect(bucket.errors.contains("members_removed"))
    let key = bolt("get", fixture, "meta", "nothing")
    #expect(key.status == 8 && key.errorLines.count == 1)
  }

  @Test func `a damaged page is reported and the rest is still shown`() throws {
    let scratch = try Scratch()
    let copy = try scratch.copy(of: fixture + "/member/snap/db", as: "db")
    // The branch page 11 names page 5000 as the child of its second item.
    let write = "printf '\\210\\023' | dd of='\(copy)' bs=1 seek=45096 conv=notrunc 2>/dev/null"
    _ = try Tool.shell(write)
    let run = bolt("buckets", copy)
    #expect(run.status == 4)
    #expect(
      run.output.contains(
        "damaged: page 11 item 1 (bucket key): pgid: found page 5000, past the high-water mark, "
          + "expected a page below 116"
      )
    )
    #expect(run.output.contains("meta  5 keys, inline"))
    let json = bolt("buckets", copy, "-w", "json")
    #expect(json.status == 4)
    #expect(json.output.contains("\"field\": \"pgid\""))
  }
}
