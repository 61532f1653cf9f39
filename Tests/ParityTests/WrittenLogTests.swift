import ByteCoding
import DamageRecipes
import Environment
import EtcdMessages
import Foundation
import ProtoWire
import SchemaFormat
import SnapFormat
import SnapStore
import SystemIO
import TestRunning
import Testing
import ToolDriver
import WALFormat
import WALStore

/// Real etcd goes on with logs and snapshots of our engines, and they with those of etcd.
@Suite(.deadline, .serialized, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct WrittenLogTests {
  private let disk = DiskFileSystem()

  /// Runs a server until it has taken snapshots, and kills it.
  private func member(_ release: Release, _ path: String) throws -> ServerFacts {
    let peer = try Peer(release, data: path, options: ["--snapshot-count", "20"])
    for number in 0..<50 { try peer.control("put", "k\(number % 9)", "v\(number)") }
    // It commits within 100 ms.
    Thread.sleep(forTimeInterval: 0.5)
    return try peer.facts()
  }

  private func options(_ release: Release) -> WALOptions {
    WALOptions { $0.release = release == .v3_4 ? .v3_4 : .v3_5 }
  }

  @Test(arguments: Release.allCases)
  func `a server starts on a log and snapshots written anew`(release: Release) throws {
    let scratch = try Scratch()
    let (old, new) = (scratch.path("old"), scratch.path("new"))
    let facts = try member(release, old)
    for path in ["", "/member", "/member/snap"] { try disk.createDirectory(new + path) }
    let database = try disk.contents(of: old + "/member/snap/db", byteCountMax: 1 << 30)
    try disk.createFile(new + "/member/snap/db", database)
    try LogCopy(source: old + "/member/wal", release: release).write(to: new + "/member/wal")
    let snapshot = try #require(try Snapshotter(old + "/member/snap", in: disk).load())
    try Snapshotter(new + "/member/snap", in: disk).save(snapshot)

    for folder in ["/member/wal/", "/member/snap/"] {
      for name in try disk.list(new + folder).map(\.name) {
        let bytes = try disk.contents(of: new + folder + name, byteCountMax: 1 << 27)
        #expect(
          try disk.contents(of: old + folder + name, byteCountMax: 1 << 27) == bytes,
          "\(name)"
        )
      }
    }
    #expect(try Peer(release, data: new).facts() == facts)
  }

  @Test(arguments: Release.allCases)
  func `a server serves what we have appended to its log, and we read on`(
    release: Release
  ) throws {
    let scratch = try Scratch()
    let path = scratch.path("data")
    let facts = try member(release, path)
    for round in 1...2 {
      let (log, contents) = try start(path, release)
      let state = try #require(contents.state)
      for number in 1...30 as ClosedRange<UInt64> {
        let put = PutRequest.with {
          $0.key = Array("ours/\(round)/\(number)".utf8)
          $0.value = Array("x".utf8)
        }
        let header = RequestHeader.with { $0.id = number }
        let request = InternalRaftRequest(.put(put), header: header).encoded(as: .gogo)
        let index = log.lastIndex + 1
        let entry = Entry(term: state.term, index: index, data: request)
        try log.save(HardState(term: state.term, vote: state.vote, commit: index), [entry])
        try log.sync()
      }
      try log.close()
      let peer = try Peer(release, data: path, options: ["--snapshot-count", "20"])
      #expect(try peer.facts().revision == facts.revision + Int64(31 * round - 1))
      try peer.control("put", "theirs", "\(round)")
      // etcd may answer a put before its WAL write (etcd#14370); a linearizable read waits for it.
      try peer.control("get", "theirs")
      peer.kill()
    }
    let (_, contents) = try start(path, release)
    #expect(contents.state?.commit == contents.entries.last?.index)
  }

  /// Opens log and snapshots as a server does.
  private func start(_ path: String, _ release: Release) throws -> (log: WAL, contents: WALContents)
  {
    let records = try WAL.validSnapshots(path + "/member/wal", in: disk)
    let snapshotter = Snapshotter(path + "/member/snap", in: disk)
    let snapshot = try #require(try snapshotter.load(matching: records)).metadata
    let record = WALSnapshot(index: snapshot.index, term: snapshot.term)
    return try WAL.open(path + "/member/wal", after: record, in: disk, options(release))
  }

  @Test(arguments: Release.allCases)
  func `a log in use is refused, here and there`(release: Release) throws {
    let scratch = try Scratch()
    let path = scratch.path("data")
    let peer = try Peer(release, data: path)
    let segment = path + "/member/wal/" + SegmentName(sequence: 0, firstIndex: 0).fileName
    #expect(throws: WALError.file(.locked(path: segment))) {
      try WAL.open(path + "/member/wal", in: disk)
    }
    peer.kill()
    let log = try WAL.open(path + "/member/wal", in: disk).log
    let error = #expect(throws: PeerError.self) { try Peer(release, data: path) }
    #expect(error?.description.contains("file already locked") == true, "\(error as Any)")
    try log.close()
    _ = try Peer(release, data: path)
  }

  /// Values of a megabyte fill a segment soon, and overflow the buffers of the server each time.
  @Test func `segments are cut at the same records`() throws {
    let scratch = try Scratch()
    let peer = try Peer(.v3_5, data: scratch.path("data"))
    let client = GRPCClient(peer.endpoint)
    for number in 0..<140 {
      let put = PutRequest.with {
        $0.key = Array("key".utf8)
        $0.value = [UInt8](repeating: UInt8(number), count: 1_000_000 - number * 4099)
      }
      let answer = try client.call("etcdserverpb.KV/Put", put, as: PutResponse.self)
      #expect(answer.refusal == nil)
    }
    peer.kill()
    let source = scratch.path("data") + "/member/wal"
    try LogCopy(source: source, release: .v3_5).write(to: scratch.path("copy"))
    let (theirs, ours) = (try LogCopy.segments(source), try LogCopy.segments(scratch.path("copy")))
    #expect(theirs.count > 1 && theirs.map(\.name) == ours.map(\.name))
    #expect(theirs.map(\.bytes.count) == ours.map(\.bytes.count))
    #expect(theirs.map(\.bytes) == ours.map(\.bytes))
  }

  /// A new leader has replaced three entries of the member by one, which is in its last snapshot.
  ///
  /// > Source: formats.md §2.11.
  @Test func `etcd takes up replaced entries again, and we do not`() throws {
    let history = StoreHistory.sample(20)
    var directory = EtcdDirectory(history, pageByteCount: 4096)
    let index = UInt64(directory.entries.count + 1)
    directory.appendUnapplied(3)
    let scratch = try Scratch()
    let data = scratch.path("data")
    for folder in ["", "/member", "/member/snap"] { try disk.createDirectory(data + folder) }
    let image = EtcdImage(history, pageByteCount: 4096, consistentIndex: index)
    try disk.createFile(data + "/member/snap/db", image.encoded)

    let id = EtcdImage.memberID
    let metadata = MemberMetadata(nodeID: id, clusterID: EtcdImage.clusterID).encoded(as: .gogo)
    let log = try WAL.create(data + "/member/wal", metadata: metadata, in: disk)
    try log.save(HardState(term: 2, vote: id, commit: index - 1), directory.entries)
    let replacement = Entry(term: 3, index: index, data: nil)
    try log.save(HardState(term: 3, vote: id, commit: index), [replacement])
    let confState = ConfState(voters: [id])
    let member = MemberRecord(id: id, peerURLs: ["http://localhost:2380"], name: "default")
    let store = V2Store(membership: V2Membership(members: [member], version: "3.5.0"))
    try Snapshotter(data + "/member/snap", in: disk).save(
      RaftSnapshot(
        data: store.encoded,
        metadata: SnapshotMetadata(confState: confState, index: index, term: 3)
      )
    )
    try log.save(WALSnapshot(index: index, term: 3, confState: confState))
    try log.close()

    let (opened, contents) = try start(data, .v3_5)
    #expect(contents.entries == [] && opened.lastIndex == index)
    try opened.close()
    let peer = try Peer(.v3_5, data: data)
    let keys = try peer.control("get", "/later/", "--prefix", "--keys-only")
    #expect(keys.split(separator: "\n") == ["/later/1", "/later/2"])
  }
}
