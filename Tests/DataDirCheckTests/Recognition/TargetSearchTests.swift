import DamageRecipes
import DataDirCheck
import DataDirReading
import Environment
import SnapFormat
import TestRunning
import Testing

@Suite(.deadline)
struct TargetSearchTests {
  private let member = MemberImage().files()
  private let backup = BackupTrailer.sealed(MemberImage().database())

  /// The files of a data directory below a path.
  private func member(at path: String) -> [String: [UInt8]] {
    Dictionary(uniqueKeysWithValues: member.map { ("\(path)/\($0.key)", $0.value) })
  }

  private func found(_ files: [String: [UInt8]], in path: String = "d") throws -> String {
    do {
      return try verified(files, path).path
    } catch let error as NotEtcd {
      return error.message
    }
  }

  @Test(arguments: ["default.etcd", "tmp/kubeadm-backup/etcd"])
  func `the only data directory in a folder is taken`(name: String) throws {
    var files = member(at: "d/\(name)")
    files["d/notes.txt"] = Array("hello".utf8)
    files["d/old.db"] = backup
    #expect(try found(files) == "d/\(name)")
    #expect(try DataDirLayout.located("d", on: InMemoryFileSystem(files)) == "d/\(name)")
    #expect(try BoltBrowser(opening: "d", in: InMemoryFileSystem(files)).path.hasSuffix("snap/db"))
  }

  @Test func `several data directories are listed with a command that compares them`() throws {
    let files = member(at: "d/m1").merging(member(at: "d/m 2")) { $1 }
    #expect(
      try found(files)
        == "d: 2 data directories; name one, or compare them: assay verify 'd/m 2' d/m1"
    )
  }

  @Test func `files that were set aside do not stand for a member that is gone`() throws {
    let files = Dictionary(
      uniqueKeysWithValues: member.map {
        ("d/member.before-repair" + $0.key.dropFirst(6), $0.value)
      }
    )
    #expect(try found(files).hasPrefix("d: `member` is missing"))
    #expect(try found(files, in: "d/member.before-repair") == "d/member.before-repair")
  }

  @Test func `several backups are listed, and a single one is taken`() throws {
    #expect(try found(["d/etcd-snapshot-1": backup, "d/readme": [1]]) == "d/etcd-snapshot-1")
    #expect(
      try found(["d/a.db": backup, "d/b.db": backup])
        == "d: a folder of 2 backups; name one, such as the last modified: assay verify d/b.db"
    )
  }

  @Test func `a folder with a packed backup says how to unpack it`() throws {
    let archive = [0x04, 0x22, 0x4D, 0x18] + [UInt8](repeating: 9, count: 9000)
    #expect(
      try found(["d/x.db.lz4": archive])
        == "d/x.db.lz4: lz4 data; unpack it: lz4 -dc < d/x.db.lz4 > d/x.db"
    )
  }

  @Test func `folders that look like a data directory are described`() throws {
    let files = InMemoryFileSystem()
    let manifest = Array("  - --data-dir=/var/lib/e\n".utf8)
    for path in ["e", "v", "v/lost+found", "p", "p/proxy", "s", "s/wal-v3-encrypted", "o", "o/x"] {
      try files.createDirectory(path)
    }
    files.set("k/manifests/etcd.yaml", manifest)
    let expected = [
      "e": "an empty directory", "v": "an empty volume", "p": "v2 proxy", "s": "docker swarm",
      "k": "in /var/lib/e according to its manifest", "o": "holds neither member, wal nor snap",
    ]
    for (path, text) in expected.sorted(by: { $0.key < $1.key }) {
      let error = #expect(throws: NotEtcd.self) { try DataDirLayout(path, on: files) }
      #expect(error?.message.contains(text) == true, "\(error?.message ?? "")")
    }
  }

  @Test func `a wal or snap folder of another program is not a data directory`() throws {
    let files = ["d/wal/00000001": [1, 2] as [UInt8], "d/chunks_head/000001": [3]]
    #expect(try found(files).contains("no etcd data directory"))
    #expect(try found(["d/snap/firefox/1/x": [1]]).contains("no etcd data directory"))
    #expect(try found(["d/snap/db": backup]) == "d")
  }
}
