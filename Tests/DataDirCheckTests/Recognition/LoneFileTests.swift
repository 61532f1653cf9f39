import BoltFormat
import ByteCoding
import DamageRecipes
import DataDirCheck
import DataDirReading
import Environment
import FileImages
import Findings
import SnapFormat
import TestRunning
import Testing

@Suite(.deadline)
struct LoneFileTests {
  private let member = MemberImage()

  /// Verifies a file, and returns the message of the error or a summary of the report.
  private func message(_ bytes: [UInt8], _ name: String = "backup") throws -> String {
    do {
      let report = try verified([name: bytes], name)
      return "\(report.kind.rawValue): \(report.lines)"
    } catch let error as NotEtcd {
      return error.message
    }
  }

  /// A bolt database with these buckets, each with one key.
  private func database(_ buckets: [String]) -> [UInt8] {
    BoltImage(buckets: buckets.map { BoltImage.Bucket($0, [("k", [1])]) }).encoded()
  }

  @Test(arguments: [
    (["conf", "logs"], "the raft log of consul, nomad or vault"), (["config", "data"], "vault"),
    (["allocations", "devicemanager", "meta", "nodemeta"], "nomad client"),
    (["endpoint_groups", "endpoints", "version"], "portainer"),
    (["authorizationsv1", "bucketsv1"], "influxdb"), (["libnetwork"], "docker"),
    (["v1"], "containerd"), (["id-registry", "name-registry"], "podman"),
  ])
  func `a database of another program is named with its buckets`(
    buckets: [String],
    program: String
  ) throws {
    let text = try message(database(buckets), "raft.db")
    #expect(text.hasPrefix("raft.db: a bolt database, but not etcd's: bucket"))
    #expect(text.contains(buckets.joined(separator: ", ")) && text.contains(program), "\(text)")
  }

  @Test func `databases of unknown programs or without buckets are not etcd's`() throws {
    #expect(
      try message(database(["a", "b"])) == "backup: a bolt database, but not etcd's: buckets a, b"
    )
    #expect(try message(database(["meta", "x"])).contains("not etcd's"))
    #expect(try message(database([])).contains("without buckets"))
    let many = try message(database((0..<9).map { "bucket-\($0)" }))
    #expect(many.hasSuffix("bucket-4 and 4 more"))
  }

  @Test func `format version 1 is read, and is never etcd's`() throws {
    let image = BoltImage(buckets: [BoltImage.Bucket("widgets", [("k", [1])])])
    #expect(
      try message(image.encodedInFirstFormat())
        == "backup: a bolt database of file format 1, but not etcd's: bucket widgets"
    )
  }

  @Test func `a damaged database of etcd is recognized`() throws {
    let whole = member.database()
    #expect(try verified(["x": whole], "x").kind == .database)
    #expect(try verified(["x": BackupTrailer.sealed(whole)], "x").kind == .backup)
    var editor = BoltImageEditor(whole)
    let root = try #require(editor.meta(0)?.root)
    editor.patch(root, at: 8, [0xFF])
    #expect(try verified(["x": editor.bytes], "x").verdict == .errors, "no root bucket")
    editor = BoltImageEditor(whole)
    for page in [PageID(0), 1] { editor.patch(page, at: 0, [UInt8](repeating: 0, count: 4096)) }
    let report = try verified(["x": editor.bytes], "x")
    #expect(report.findings.contains { $0.problem.title == "no meta page is valid" })
  }

  @Test func `buckets with garbled names are still etcd's`() throws {
    var image = member
    for (name, garbled) in [("members", "membrrs"), ("alarm", "alarn")] {
      image.buckets[garbled] = image.buckets.removeValue(forKey: name)
    }
    #expect(try verified(["x": image.database()], "x").kind == .database)
  }

  @Test func `a single segment or snapshot is checked, also with another name`() throws {
    let files = member.files()
    let segment = try #require(files["member/wal/\(member.segmentName)"])
    let name = MemberImage.snapshotName(index: 10)
    let snapshot = try #require(files["member/snap/\(name)"])
    for path in [member.segmentName, "last.wal", "copy"] {
      let report = try verified([path: segment], path)
      #expect(report.kind == .segment && report.findings.isEmpty, "\(report.lines)")
      #expect(report.facts.walLastIndex == 12)
    }
    for path in [name, "copy"] {
      let report = try verified([path: snapshot], path)
      #expect(report.kind == .snapshot && report.verdict != .errors, "\(report.lines)")
    }
    #expect(try verified([name: [1, 2, 3]], name).verdict != .clean)
    #expect(try verified(["0-0.wal": [1, 2, 3]], "0-0.wal").verdict != .clean)
    let received = SnapName.databaseSnapshotFile(index: 5)
    #expect(try verified([received: member.database()], received).kind == .database)
    #expect(try verified([received: [1, 2, 3]], received).verdict == .errors)
  }

  @Test func `files of unknown form are described`() throws {
    #expect(try message([]).contains("an empty file"))
    #expect(
      try message([UInt8](repeating: 0, count: 9000))
        == "backup: 9,000 bytes of zeros, and nothing else"
    )
    var hash = SHA256()
    var random: [UInt8] = []
    while random.count < 8192 {
      hash.update([UInt8(truncatingIfNeeded: random.count >> 5)].rawSpan)
      random += hash.finalized()
    }
    #expect(try message(random).contains("encrypted"))
    #expect(try message([0, 1, 2, 3]).contains("neither database, log nor snapshot"))
  }
}
