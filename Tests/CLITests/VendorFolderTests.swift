import TestRunning
import Testing
import ToolDriver

/// Folders of backups as OpenShift, kubespray, k3s and RKE2 write them.
@Suite(.deadline)
struct VendorFolderTests {
  private static let openShift =
    "mkdir -p b r/etcd-pod-3/configmaps/config && echo 'kind: Pod' > r/etcd-pod-3/etcd-pod.yaml"
    + " && : > r/etcd-pod-3/configmaps/config/empty && cp backup.db b/snapshot_2026-01-02_030000.db"
    + " && touch -d '1 minute ago' b/* && tar -czf b/static_kuberesources_2026-01-02_030000.tar.gz r"
  /// Its `member` is of another cluster, as the copy that `etcdctl backup` makes.
  private static let kubespray =
    "for day in 1 2; do f=b/etcd-2026-01-0${day}_03:00:00; mkdir -p $f/member/snap $f/member/wal"
    + " && cp backup.db $f/snapshot.db && touch -d \"$((3 - day)) hours ago\" $f/snapshot.db $f; done"
    + " && : > b/dpkg.statoverride.0"
  private static let k3s =
    "mkdir b && cp backup.db b/etcd-snapshot-a.ec2.internal-1767322800 && touch -d '1 hour ago' b/*"
  private static let plain = "mkdir b && cp backup.db b/monday.db && touch -d '1 hour ago' b/*"
  private static let fewerKeys = "assay export backup.db --prefix /registry/pods/ --as db --output"

  /// Changes a byte of the checksum of a backup.
  private static func damage(_ path: String) -> String {
    "printf XX | dd of=\(path) bs=1 seek=$(($(stat -c %s \(path)) - 9)) conv=notrunc"
  }

  @Test(arguments: [openShift, kubespray, k3s])
  func `a sound folder passes the nightly check, and is a source beside a member`(folder: String)
    throws
  {
    let desk = try Desk(folder)
    let nightly = try desk.run("assay verify -q --max-age 26h --max-key-drop 0 b")
    #expect(nightly == Run(status: 0, output: "", errors: ""))
    let run = try desk.run("assay verify -v d b")
    #expect(run.status == 0 && run.output.contains(/(?m)^b\/.*snapshot.*:$/), "\(run)")
    #expect(try desk.run("assay repair d b").status == 0)
  }

  @Test func `one dated folder of kubespray stands for its snapshot`() throws {
    let run = try Desk(Self.kubespray).run("assay verify b/etcd-2026-01-02_03:00:00")
    #expect(run.status == 0 && run.output.hasPrefix("backup, "), "\(run)")
  }

  @Test(arguments: [
    (openShift, ": > b/snapshot_2026-01-03_030000.db"), (openShift, "truncate -s 100 b/static*"),
    (kubespray, "mkdir b/etcd-2026-01-03_03:00:00"),
    (kubespray, ": > b/etcd-2026-01-02_03:00:00/snapshot.db"),
    (k3s, ": > b/etcd-snapshot-a.ec2.internal-1767366000"), (k3s, "echo x > b/on-demand-b-1.zip"),
    (plain, ": > b/tuesday"), (plain, "echo 'Error: context deadline exceeded' > b/tuesday.bak"),
    (plain, "gzip < /dev/null > b/tuesday.gz"), (plain, "head -c 9000 /dev/zero > b/tuesday.img"),
    (
      "mkdir b k && touch k/a k/b && tar -czf b/1.tgz k backup.db && touch -d yesterday b/*",
      "tar -czf b/2.tgz k"
    ),
  ])
  func `a job that failed is noticed, whatever the name of its file`(
    folder: String,
    failure: String
  ) throws {
    let desk = try Desk(folder)
    try #require(try desk.run("assay verify -q --newest b").status == 0)
    let run = try desk.run("\(failure) && assay verify -q --newest b")
    #expect([4, 8].contains(run.status), "\(run)")
  }

  @Test func `a digest, a text and an emptied old folder are no failed backups`() throws {
    let files = "assay digest backup.db b/last && echo 'Ask Kim.' > b/README"
    #expect(try Desk("\(Self.plain) && \(files)").run("assay verify -q --newest b").status == 0)
    let pruned = try Desk(Self.kubespray + " && rm b/etcd-2026-01-01*/snapshot.db")
    #expect(try pruned.run("assay verify -q --newest b").status == 0)
  }

  @Test(arguments: [
    "cp b/tuesday.db b/latest.db", "gzip < b/tuesday.db > b/copy.db.gz",
    "touch -d '30 minutes ago' b/tuesday.db && cp b/tuesday.db b/latest.db",
  ])
  func `a copy of the newest backup hides no drop of keys`(copy: String) throws {
    let desk = try Desk("\(Self.plain) && \(Self.fewerKeys) b/tuesday.db && \(copy)")
    let run = try desk.run("assay verify -q --max-key-drop 50 b")
    #expect(run.status == 4 && run.output.contains("and b/monday.db has"), "\(run)")
  }

  @Test func `a drop of keys is not reported again by the next backup of an idle cluster`() throws {
    let desk = try Desk(
      "\(Self.plain) && \(Self.fewerKeys) b/tuesday.db && touch -d '30 minutes ago' b/tuesday.db"
        + " && cp b/tuesday.db b/wednesday.db && cp b/wednesday.db b/latest.db"
    )
    #expect(try desk.run("assay verify -q --max-key-drop 50 b").status == 0)
  }

  @Test(arguments: ["--newest b", "b/tuesday.db b/monday.db", "b/monday.db b/tuesday.db"])
  func `a damaged backup leads to the sound one before it`(words: String) throws {
    let desk = try Desk(
      "\(Self.plain) && cp backup.db b/tuesday.db && \(Self.damage("b/tuesday.db"))"
    )
    let run = try desk.run("assay verify -v \(words)")
    #expect(run.status == 4 && !run.output.contains("--skip-hash-check"), "\(run)")
    let command = try #require(run.output.firstMatch(of: /assay restore b\/monday.db .*/))
    #expect(try desk.run("\(command.output) && assay verify -v restored.etcd").status == 0)
  }

  @Test func `an empty backup leads to the sound one before it`() throws {
    let run = try Desk(Self.plain + " && : > b/tuesday.db").run("assay verify -q --newest b")
    #expect(run.status == 8 && run.errors.contains("newest sound backup is b/monday.db"), "\(run)")
  }

  @Test func `a compressed backup is found however small it is`() throws {
    let run = try Desk("mkdir b && \(Self.fewerKeys) a.db && head -c 8192 a.db | gzip > b/a.db.gz")
      .run("assay verify b")
    #expect(run.errors.contains("assay verify b/a.db.gz"), "\(run)")
  }
}
