import DataDirReading
import Environment
import Foundation
import SystemIO
import TestRunning
import Testing
import ToolDriver

/// `assay restore` beside `snapshot restore` of etcd's own tools, and real servers on what it
/// writes.
@Suite(.deadline, .serialized, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct RestoredMemberTests {
  private let disk = DiskFileSystem()

  /// Runs a server with some keys, and saves a backup and what it says of itself.
  private func backup(_ release: Release, _ scratch: Scratch) throws -> (ServerFacts, String) {
    let peer = try Peer(release, data: scratch.path("old"))
    for number in 0..<40 { try peer.control("put", "k\(number % 9)", "v\(number)") }
    try peer.control("del", "k3")
    try peer.control("compaction", "20")
    try peer.control("snapshot", "save", scratch.path("backup.db"))
    return (try peer.facts(), try peer.control("get", "", "--prefix", "-w", "json"))
  }

  /// The keys of an answer, without its header.
  private func keys(_ json: String) -> Substring { json.drop { $0 != "[" } }

  @Test(arguments: Release.allCases)
  func `log and snapshot are byte for byte those of etcd's own tool`(release: Release) throws {
    let scratch = try Scratch()
    _ = try backup(release, scratch)
    let options = [
      "snapshot", "restore", scratch.path("backup.db"), "--name", "b",
      "--initial-cluster", "a=http://127.0.0.1:1,b=http://127.0.0.1:2,c=http://127.0.0.1:3",
      "--initial-cluster-token", "t", "--initial-advertise-peer-urls", "http://127.0.0.1:2",
      "--data-dir",
    ]
    let theirs = try Tool.run(
      release.program(release == .v3_4 ? "etcdctl" : "etcdutl"),
      options + [scratch.path("theirs")],
      environment: ["ETCDCTL_API": "3"]
    )
    #expect(theirs.status == 0, "\(theirs.errors)")
    let ours = try Tool.assay(options + [scratch.path("ours")])
    #expect(ours.status == 0, "\(ours.errors)")
    for folder in ["/member/wal", "/member/snap"] {
      let names = try disk.list(scratch.path("theirs") + folder).map(\.name)
      #expect(try disk.list(scratch.path("ours") + folder).map(\.name) == names)
      for name in names where name != "db" {
        let path = folder + "/" + name
        #expect(
          try disk.contents(of: scratch.path("ours") + path, byteCountMax: 1 << 27)
            == disk.contents(of: scratch.path("theirs") + path, byteCountMax: 1 << 27),
          "\(name)"
        )
      }
    }
  }

  @Test(arguments: Release.allCases)
  func `a cluster of three starts with the keys of the backup`(release: Release) throws {
    let scratch = try Scratch()
    let (facts, keys) = try backup(release, scratch)
    let cluster = PeerCluster(release, in: scratch.path("new"))
    let list = cluster.members.map { "\($0.name)=\($0.peerURL)" }.joined(separator: ",")
    let run = try Tool.assay(
      "snap",
      "restore",
      scratch.path("backup.db"),
      "--cluster",
      list,
      "--output",
      cluster.folder
    )
    #expect(run.status == 0, "\(run.errors)")
    try cluster.start(0, 1, 2)
    for place in 0..<3 {
      let hash = try cluster.control(place, "endpoint", "hashkv", "--write-out", "simple")
      #expect(hash.hasSuffix(", \(facts.hashKV)\n"), "\(hash)")
      let found = try cluster.control(place, "get", "", "--prefix", "-w", "json")
      #expect(self.keys(found) == self.keys(keys))
    }
    try cluster.control(1, "put", "new", "value")
    #expect(try cluster.control(2, "get", "new", "--print-value-only") == "value\n")
  }

  @Test(arguments: Release.allCases)
  func `a raised revision is that of the first write's predecessor`(release: Release) throws {
    let scratch = try Scratch()
    let (facts, keys) = try backup(release, scratch)
    let name = "default"
    let run = try Tool.assay(
      "snap",
      "restore",
      scratch.path("backup.db"),
      "--data-dir",
      scratch.path("new"),
      "--bump-revision",
      "1000",
      "--mark-compacted"
    )
    #expect(run.status == 0, "\(run.errors)")
    let peer = try Peer(release, data: scratch.path("new"), name: name)
    #expect(try peer.identity()[2] == UInt64(facts.revision + 1000))
    #expect(try self.keys(peer.control("get", "", "--prefix", "-w", "json")) == self.keys(keys))
    #expect(throws: PeerError.self) {
      try peer.control("get", "k1", "--rev", "\(facts.revision)")
    }
  }
  @Test(arguments: Release.allCases)
  func `a cluster starts from what is left of a damaged backup`(release: Release) throws {
    let scratch = try Scratch()
    let backup = scratch.path("backup.db")
    do {
      let peer = try Peer(release, data: scratch.path("old"))
      let filler = String(repeating: "x", count: 500)
      for number in 0..<60 { try peer.control("put", "k\(number % 9)", "\(number) \(filler)") }
      try peer.control("snapshot", "save", backup)
    }
    let leaves = try BoltBrowser(opening: backup, in: disk).leafRanges(of: "key")
    try #require(leaves.count > 5)
    let file = try disk.openForWriting(backup)
    // The last three leaves have the newest value of each key.
    for leaf in leaves.dropLast(3) {
      try file.write([UInt8](repeating: 0xee, count: leaf.count), at: leaf.lowerBound)
    }
    let mended = scratch.path("mended.db")
    let repair = try Tool.assay("repair", backup, "--output", mended, "--accept-loss")
    #expect(repair.status == 1, "\(repair.output)\(repair.errors)")
    let ours = try Tool.assay(
      ["snap", "restore", mended, "--accept-loss", "--data-dir", scratch.path("ours")]
    )
    #expect(ours.status == 0, "\(ours.output)\(ours.errors)")
    let theirs = try Tool.run(
      release.program(release == .v3_4 ? "etcdctl" : "etcdutl"),
      ["snapshot", "restore", mended, "--skip-hash-check", "--data-dir", scratch.path("theirs")],
      environment: ["ETCDCTL_API": "3"]
    )
    #expect(theirs.status == 0, "\(theirs.errors)")
    for name in ["ours", "theirs"] {
      let peer = try Peer(release, data: scratch.path(name), name: "default")
      try peer.control("put", "new", "value")
      for number in 51..<60 {
        let value = try peer.control("get", "k\(number % 9)", "--print-value-only")
        #expect(value.hasPrefix("\(number) "), "\(name)")
      }
    }
  }
}
