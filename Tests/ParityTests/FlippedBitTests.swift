import Foundation
import TestRunning
import Testing
import ToolDriver

/// One flipped bit outside the values, in the database of a real server.
@Suite(.deadline, .serialized, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct FlippedBitTests {
  /// Bytes to search for, and the offset from them of the byte that changes.
  private static let places: [(name: String, pattern: String, offset: Int)] = [
    ("bucket", "authUsers", 8), ("user", "alice\n\u{5}alice", 4), ("permission", "/granted", 3),
    ("finished", "finishedCompactRev", 22), ("scheduled", "scheduledCompactRev", 23),
    ("sub", "\0\n\u{4}last", -1), ("index", "consistent_index", 21),
  ]
  private static let quick = ["--heartbeat-interval", "20", "--election-timeout", "200"]

  private func state(of server: Peer) throws -> [String] {
    let texts = [
      try server.control("get", "a", "z", "-w", "fields"),
      try server.control("user", "get", "alice"), try server.control("role", "get", "dev"),
    ]
    return texts.joined().components(separatedBy: "\n").filter { !$0.contains("RaftTerm") }
  }

  @Test func `etcd serves without the key that a count hides, until a repair`() throws {
    let scratch = try Scratch()
    func start(_ name: String) throws -> Peer {
      try Peer(.v3_5, data: scratch.path(name), options: Self.quick)
    }
    let first = try start("m")
    for key in ["a", "b", "c"] { try first.control("put", key, "1") }
    try first.control("compact", "4", "--physical")
    first.kill()
    let file = URL(filePath: scratch.path("m/member/snap/db"))
    let inlineLeaf = Array("key".utf8) + [UInt8](repeating: 0, count: 24) + [2, 0]
    try Data(Array(try Data(contentsOf: file)).replacing(inlineLeaf + [3], with: inlineLeaf + [2]))
      .write(to: file)
    let repair = try Tool.assay("repair", scratch.path("m"), "--output", scratch.path("new"))
    try #require(repair.status == 1, "\(repair)")
    for (name, keys) in [("m", "a1b1"), ("new", "a1b1c1")] {
      let server = try start(name)
      #expect(try server.control("get", "a", "z").filter { !$0.isNewline } == keys)
      server.kill()
    }
  }

  @Test(arguments: Lab.isWhole ? Release.allCases : [.v3_4])
  func `after the repair of a flipped bit, etcd serves what it served before`(release: Release)
    throws
  {
    let scratch = try Scratch()
    let first = try Peer(release, data: scratch.path("sound"), options: Self.quick)
    try first.control("user", "add", "alice:secret")
    try first.control("role", "add", "dev")
    try first.control("role", "grant-permission", "dev", "read", "/granted")
    try first.control("user", "grant-role", "alice", "dev")
    for key in ["a", "a", "a", "last"] { try first.control("put", key, "value") }
    // This also commits the database.
    try first.control("compact", "3", "--physical")
    let before = try state(of: first)
    first.kill()
    for (name, pattern, offset) in Self.places {
      let directory = scratch.path(name)
      _ = try Tool.shell("cp -r --sparse=always '\(scratch.path("sound"))' '\(directory)'")
      let file = URL(filePath: directory + "/member/snap/db")
      var bytes = Array(try Data(contentsOf: file))
      for range in bytes.ranges(of: Array(pattern.utf8)) { bytes[range.lowerBound + offset] ^= 4 }
      try Data(bytes).write(to: file)
      let report = try Tool.assay("verify", "-v", directory)
      #expect(report.status == 4, "\(name): \(report.output)")
      let repair = try Tool.assay(
        "repair",
        directory,
        "--accept-loss",
        "--no-bump",
        "--output",
        directory + "2"
      )
      try #require(repair.status == 1, "\(name): \(repair.output)\(repair.errors)")
      let server = try Peer(release, data: directory + "2", options: Self.quick)
      #expect(try state(of: server) == before, "\(name): \(repair.output)")
      server.kill()
      guard release == .v3_4, name == "user" else { continue }
      #expect(report.output.contains("nil pointer"), "\(report.output)")
      #expect(throws: PeerError.self) {
        try Peer(release, data: directory, options: ["--logger", "capnslog"]).kill()
      }
    }
  }
}
