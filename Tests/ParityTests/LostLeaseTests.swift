import TestRunning
import Testing
import ToolDriver

/// The database of real etcd loses leases that keys have.
@Suite(.deadline, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct LostLeaseTests {
  /// Grants a lease, and returns its id.
  private func grant(on server: Peer) throws -> String {
    String(try server.control("lease", "grant", "9000").split(separator: " ")[1])
  }

  /// Writes the stopped member `m`, in which each of some keys has a lease that does not exist.
  private func loseLeases(of keys: [String], in folder: OutageFolder) throws -> [String] {
    let server = try folder.start("first")
    let leases = try keys.map { key in
      let lease = try grant(on: server)
      try server.control("put", key, "value", "--lease", lease)
      return lease
    }
    try server.control("snapshot", "save", folder.path("0.db"))
    server.kill()
    try folder.run(
      """
      assay restore 0.db --data-dir m &&
      printf '\(leases.map { "delete lease 0x\($0)\\n" }.joined())commit\\n' |
      assay bolt exec m/member/snap/db
      """
    )
    return leases
  }

  /// Starts `m` so that etcd commits its database only when a backup is saved.
  private func startWithoutCommits(in folder: OutageFolder) throws -> Peer {
    let server = try folder.start("m", options: ["--backend-batch-interval", "1h"])
    try server.control("put", "plain", "value")
    try server.control("snapshot", "save", folder.path("commit.db"))
    return server
  }

  @Test
  func `the keys of requests that were refused for a missing lease are named before it is added`()
    throws
  {
    // etcd 3.5.1 can panic before the last put is in the WAL; 3.5.30 writes the WAL first.
    let folder = try OutageFolder(.newest)
    let leases = try loseLeases(of: ["kept", "revoked"], in: folder)
    var server = try startWithoutCommits(in: folder)
    #expect(throws: PeerError.self) { try server.control("lease", "revoke", leases[1]) }
    #expect(throws: PeerError.self) {
      try server.control("put", "refused", "value", "--lease", leases[0])
    }
    #expect(throws: PeerError.self) { try server.control("put", "kept", "again", "--ignore-lease") }
    server.kill()
    let plan = try folder.repair("m")
    #expect(plan.status == 4 && plan.output.contains(/2 keys:\n +refused\n +revoked\n/), "\(plan)")
    try #require(try folder.repair("m", acceptsLoss: true).status == 1)
    server = try folder.start("new")
    #expect(try server.keys() == ["kept", "plain", "refused"])
  }

  @Test(arguments: [false, true])
  func `a put that keeps a missing lease is no error if etcd refuses it`(isDeleted: Bool) throws {
    let folder = try OutageFolder()
    _ = try loseLeases(of: ["leased"], in: folder)
    var server = try startWithoutCommits(in: folder)
    if isDeleted {
      try server.control("del", "lea", "--prefix")
    } else {
      server.kill()
      server = try folder.start("m", options: ["--quota-backend-bytes", "1"])
      #expect(throws: PeerError.self) { try server.control("put", "large", "value") }
      server.kill()
      server = try folder.start("m", options: ["--backend-batch-interval", "1h"])
    }
    #expect(throws: PeerError.self) {
      try server.control("put", "leased", "again", "--ignore-lease")
    }
    server.kill()
    if isDeleted { try folder.run("head -c -32 commit.db > m/member/snap/db") }
    let report = try folder.verify("m")
    #expect(!report.output.contains("panics"), "\(report)")
    #expect(try folder.start("m").keys() == (isDeleted ? ["plain"] : ["leased", "plain"]))
  }

  @Test func `the revocation of lease 0 deletes no key that has no lease`() throws {
    let folder = try OutageFolder()
    var server = try folder.start("first")
    for number in 1...8 {
      try server.control(
        "put",
        "key\(number)",
        "value \(number)" + String(repeating: "x", count: 1_500)
      )
    }
    try server.control("snapshot", "save", folder.path("0.db"))
    server.kill()
    try folder.restore("0.db", as: "m")
    server = try folder.start("m")
    try server.control("put", "new", "value")
    #expect(throws: PeerError.self) { try server.control("lease", "revoke", "0") }
    try server.control("put", "last", "value")
    try server.control("snapshot", "save", folder.path("commit.db"))
    server.kill()
    try folder.zeroPages(of: "m", with: "value 3")
    try #require(try folder.repair("m", acceptsLoss: true).status == 1)
    #expect(Set(try folder.start("new").keys()).isSuperset(of: ["key1", "key8", "new", "last"]))
  }

  @Test(arguments: Lab.releases(turn: 1))
  func `a key whose lease is lost is named, and a put can keep that lease`(release: Release) throws
  {
    let folder = try OutageFolder(release)
    var server = try folder.start("first")
    let leases = try (0..<40).map { _ in try grant(on: server) }
    try server.control("put", "leased", "value", "--lease", leases[7])
    try server.control("snapshot", "save", folder.path("0.db"))
    server.kill()
    try folder.run("assay restore 0.db --data-dir m")
    server = try folder.start("m")
    try server.control("put", "plain", "value")
    try server.control("snapshot", "save", folder.path("commit.db"))
    server.kill()
    let id = try #require(UInt64(leases[7], radix: 16))
    try folder.damage("m") { bytes in
      let key = (0..<8).reversed().map { UInt8(truncatingIfNeeded: id >> (8 * $0)) }
      for page in bytes.ranges(of: key).map({ $0.lowerBound / 4096 * 4096 }) {
        bytes.replaceSubrange(page..<page + 4096, with: repeatElement(0, count: 4096))
      }
    }
    let run = try folder.repair("m", acceptsLoss: true)
    try #require(run.status == 1 && run.output.contains(/never expire; 1 key:\n +leased/), "\(run)")
    server = try folder.start("new")
    try server.control("put", "leased", "again", "--ignore-lease")
    #expect(try server.keys() == ["leased", "plain"])
    try server.control("lease", "revoke", leases[7])
    #expect(try server.keys() == ["plain"])
  }

  @Test(arguments: Lab.releases(turn: 0))
  func `a put that keeps a missing lease is an error, and the repair lets etcd start again`(
    release: Release
  ) throws {
    let folder = try OutageFolder(release)
    let lease = try loseLeases(of: ["leased"], in: folder)[0]
    var server = try folder.start("m")
    try server.control("put", "plain", "value")
    #expect(try folder.verify("m").status == 0)
    // etcd can panic before the put is in the WAL. In that case, restart it and try again.
    for attempt in 0..<5 {
      if attempt > 0 { server = try folder.start("m") }
      #expect(throws: PeerError.self) {
        try server.control("put", "leased", "again", "--ignore-lease")
      }
      server.kill()
      if try folder.run("grep -qa again m/member/wal/*.wal").status == 0 { break }
    }
    let panic = "unexpected error from lease Attach"
    let report = try folder.verify("m")
    #expect(report.status == 4 && report.output.contains(panic), "\(report)")
    #expect(report.output.contains("assay repair"), "\(report)")
    #expect(throws: PeerError.self) { try folder.start("m") }
    #expect(try folder.run("cat m.log").output.contains("panic: \(panic)"))

    try #require(try folder.repair("m").status == 1)
    server = try folder.start("new")
    #expect(try server.control("get", "leased", "--print-value-only") == "again\n")
    try server.control("lease", "revoke", lease)
    #expect(try server.keys() == ["plain"])
  }

  @Test func `a key keeps its lease if only the branch page above the leases is lost`() throws {
    let folder = try OutageFolder()
    var server = try folder.start("first")
    // 120 leases need more than one leaf page.
    let leases = try (0..<120).map { _ in try grant(on: server) }
    try server.control("put", "leased", "value", "--lease", leases[7])
    try server.control("lease", "revoke", leases[8])
    try server.control("snapshot", "save", folder.path("0.db"))
    server.kill()
    try folder.restore("0.db", as: "m")
    server = try folder.start("m")
    try server.control("put", "plain", "value")
    try server.control("snapshot", "save", folder.path("commit.db"))
    server.kill()
    try folder.damage("m") { bytes in
      // Find branch pages (flags == 1) whose first key has 8 bytes, like a lease id.
      for page in stride(from: 0, to: bytes.count, by: 4096)
      where bytes[page + 8] == 1 && bytes[page + 20] == 8 {
        bytes.replaceSubrange(page..<page + 4096, with: repeatElement(0, count: 4096))
      }
    }
    let run = try folder.repair("m", acceptsLoss: true)
    try #require(run.status == 1 && run.output.contains("perhaps some leases"), "\(run)")
    server = try folder.start("new")
    let state = try server.control("lease", "timetolive", leases[7], "--keys")
    #expect(state.contains("TTL(9000s)") && state.contains("[leased]"))
    #expect(try !server.control("lease", "list").contains(leases[8]))
  }

  @Test func `a lease that the WAL grants and the database lacks is an error, and comes back`()
    throws
  {
    let folder = try OutageFolder()
    var server = try folder.start("m")
    let lease = try grant(on: server)
    try server.control("put", "plain", "value")
    try server.control("snapshot", "save", folder.path("commit.db"))
    server.kill()
    try folder.run(
      "printf 'delete lease 0x\(lease)\\ncommit\\n' | assay bolt exec m/member/snap/db"
    )
    #expect(try folder.verify("m").status == 4)
    try #require(try folder.repair("m").status == 1)
    server = try folder.start("m")
    #expect(try !server.control("lease", "list").contains(lease))
    server = try folder.start("new")
    #expect(try server.control("lease", "timetolive", lease).contains("TTL(9000s)"))
  }
}
