import EtcdMessages
import Foundation
import ProtoWire
import TestRunning
import Testing
import ToolDriver

/// Real etcd takes what `assay export` writes.
@Suite(.deadline, .serialized, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct ExportedKeysTests {
  /// Keys and values with every kind of byte.
  private func fill(_ peer: Peer) throws {
    let client = GRPCClient(peer.endpoint)
    let every = (0...255).map { UInt8($0) }
    for (key, value) in [
      (Array("plain".utf8), Array("value".utf8)), (every, every), ([0], []), ([45, 45], [10, 10]),
      (Array("'\"$(x)`\\".utf8), Array("END\n\nput a b\n".utf8)),
      (Array("large".utf8), [UInt8](repeating: 0xfe, count: 1_000_000)),
    ] {
      let put = PutRequest.with { ($0.key, $0.value) = (key, value) }
      let answer = try client.call("etcdserverpb.KV/Put", put, as: PutResponse.self)
      #expect(answer.refusal == nil)
    }
    for number in 0..<150 { try peer.control("put", "many/\(number)", "\(number)") }
    try peer.control("del", "many/7")
  }

  /// Keys and values, without revisions.
  private func pairs(_ peer: Peer, _ words: String...) throws -> [[String]] {
    let text = try Tool.run(
      peer.program("etcdctl"),
      ["--endpoints", peer.endpoint, "get", "", "--from-key", "-w", "json"] + words,
      environment: ["ETCDCTL_API": "3"]
    ).output
    let answer = try JSONDecoder().decode(Answer.self, from: Data(text.utf8))
    return answer.kvs.map { [$0.key, $0.value ?? ""] }
  }

  private struct Answer: Decodable {
    var kvs: [Pair]

    struct Pair: Decodable {
      var key: String
      var value: String?
    }
  }

  @Test(arguments: Release.allCases)
  func `a new cluster gets every key from the script`(release: Release) throws {
    let scratch = try Scratch()
    let old = try Peer(release, data: scratch.path("old"))
    try fill(old)
    let expected = try pairs(old)
    old.kill()
    let script = scratch.path("puts.sh")
    let run = try Tool.assay("export", scratch.path("old"), "--as", "etcdctl", "--output", script)
    #expect(run.status == 0, "\(run.errors)")
    let new = try Peer(release, data: scratch.path("new"))
    let folder = URL(fileURLWithPath: new.program("etcdctl")).deletingLastPathComponent().path
    let puts = try Tool.run(
      "/bin/sh",
      [script],
      environment: [
        "ETCDCTL_ENDPOINTS": new.endpoint,
        "PATH": folder + ":" + (ProcessInfo.processInfo.environment["PATH"] ?? "/usr/bin:/bin"),
      ]
    )
    #expect(puts.status == 0, "\(puts.errors)")
    #expect(try pairs(new) == expected)
  }

  @Test(arguments: Release.allCases)
  func `a server starts on the state before a deletion, though it was compacted`(
    release: Release
  ) throws {
    let scratch = try Scratch()
    let old = try Peer(release, data: scratch.path("old"))
    try fill(old)
    let revision = try old.identity()[2]
    let expected = try pairs(old, "--rev", "\(revision - 1)")
    try old.control("put", "later", "x")
    try old.control("compaction", "\(revision + 1)")
    old.kill()
    let backup = scratch.path("old.db")
    let run = try Tool.assay(
      "export",
      scratch.path("old"),
      "--before-delete",
      "many/7",
      "--as",
      "db",
      "--output",
      backup
    )
    #expect(run.status == 0, "\(run.errors)")
    let restore = try Tool.assay("snap", "restore", backup, "--data-dir", scratch.path("new"))
    #expect(restore.status == 0, "\(restore.output)\(restore.errors)")
    let new = try Peer(release, data: scratch.path("new"))
    #expect(try pairs(new) == expected)
    try new.control("put", "new", "value")
  }
}
