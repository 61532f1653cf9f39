import Foundation
import TestRunning
import Testing
import ToolDriver

/// A member whose quota is full gets room without a running server.
@Suite(.deadline, .serialized, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct FullMemberTests {
  @Test(arguments: Release.allCases)
  func `a revision that a killed member had only in its log can be compacted`(
    release: Release
  ) throws {
    let scratch = try Scratch()
    let data = scratch.path("data")
    let old = try Peer(release, data: data, options: ["--backend-batch-interval", "1h"])
    // This commits the database, so that it has all its buckets.
    try old.control("defrag")
    for value in ["1", "2", "3"] { try old.control("put", "key", value) }
    let revision = try old.identity()[2]
    old.kill()

    let new = scratch.path("new")
    let run = try Tool.assay("db", "compact", data, "--revision", "\(revision)", "--output", new)
    #expect(run.status == 0, "\(run.output)\(run.errors)")
    let peer = try Peer(release, data: new)
    #expect(try peer.control("get", "key", "--print-value-only") == "3\n")
    #expect(throws: PeerError.self) { try peer.control("get", "key", "--rev", "\(revision - 1)") }
  }

  @Test(arguments: Release.allCases)
  func `a member with a full quota can write again`(release: Release) throws {
    let scratch = try Scratch()
    let quota = ["--quota-backend-bytes", "2000000"]
    let data = scratch.path("data")
    let full = try Peer(release, data: data, options: quota)
    let value = String(repeating: "x", count: 100_000)
    try full.control("put", "kept", "value")
    #expect(throws: PeerError.self) {
      for _ in 0..<100 { try full.control("put", "large", value) }
    }
    let revision = try full.identity()[2]
    full.kill()

    let small = scratch.path("small")
    let compacted = try Tool.assay(
      "db",
      "compact",
      data,
      "--revision",
      "\(revision)",
      "--output",
      small
    )
    #expect(compacted.status == 0, "\(compacted.output)\(compacted.errors)")
    let new = scratch.path("new")
    let disarmed = try Tool.assay("db", "alarm", "disarm", small, "--output", new)
    #expect(disarmed.status == 0, "\(disarmed.output)\(disarmed.errors)")

    let peer = try Peer(release, data: new, options: quota)
    #expect(try peer.control("alarm", "list") == "")
    #expect(try peer.identity()[2] == revision)
    #expect(try peer.control("get", "kept", "--print-value-only") == "value\n")
    #expect(try peer.control("get", "large", "--print-value-only") == value + "\n")
    try peer.control("put", "later", "value")
  }
}
