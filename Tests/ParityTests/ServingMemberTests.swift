import Foundation
import TestRunning
import Testing
import ToolDriver

/// etcd serves on a member whose WAL cannot confirm its rows, because a restore began it.
@Suite(.deadline, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct ServingMemberTests {
  private static let large = String(repeating: "v", count: 20_000)
  private let folder: OutageFolder

  /// Restores `m` from `origin.db`, which has the keys `large` and `small`.
  init() throws {
    folder = try OutageFolder()
    let server = try folder.start("first")
    try server.control("put", "large", Self.large)
    try server.control("put", "small", "first")
    try server.control("snapshot", "save", folder.path("origin.db"))
    server.kill()
    try folder.restore("origin.db", as: "m")
  }

  /// Writes a key to `m`, defragments it, and zeroes one page inside the value of `large`.
  private func serveAndZeroValue() throws {
    let server = try folder.start("m")
    try server.control("put", "later", "value")
    try server.control("defrag")
    server.kill()
    try folder.damage("m") { bytes in
      let start = (bytes.firstRange(of: Array(Self.large.utf8))?.lowerBound ?? 0) / 4096 * 4096
      bytes.replaceSubrange(start + 4096..<start + 8192, with: repeatElement(0, count: 4096))
    }
  }

  @Test func `a value with a page of zeros is named although nothing can be repaired`() throws {
    try serveAndZeroValue()
    let plan = try folder.run("assay repair m -w json")
    #expect(plan.status == 0 && plan.output.contains(/"grade": ?"unproven"/), "\(plan)")
    #expect(try folder.keys(namedBy: plan) == ["large"], "\(plan)")
    #expect(try folder.verify("m").status == 0)
    #expect(try folder.start("m").control("get", "large").contains("\0"))
  }

  @Test func `each copy of a value with a page of zeros names its key`() throws {
    try serveAndZeroValue()
    for line in ["backup m copy.db", "export m", "restore copy.db --data-dir new"] {
      let run = try folder.run("assay \(line) >/dev/null")
      #expect(run.status == 0, "\(line): \(run)")
      #expect(
        run.errors.contains(/warning: a value has zeros, as if a page was lost.* key large/),
        "\(line): \(run)"
      )
    }
    #expect(try folder.start("new").control("get", "large").contains("\0"))
  }

  @Test func `a page of zeros in a value is still named after etcd has moved the value`() throws {
    try serveAndZeroValue()
    let server = try folder.start("m")
    // Each new row of the leaf moves the values in it.
    for number in 1...3 { try server.control("put", "more\(number)", "value") }
    try server.control("defrag")
    server.kill()
    let zeros = [UInt8(ascii: "v")] + repeatElement(0, count: 4096)
    try folder.damage("m") { #expect(($0.firstRange(of: zeros)?.upperBound ?? 0) % 4096 != 0) }
    let report = try folder.verify("m")
    #expect(report.output.contains("a value has zeros, as if a page was lost"), "\(report)")
  }

  @Test func `a repair that keeps a value with a page of zeros is not whole`() throws {
    try serveAndZeroValue()
    try folder.cutLog(of: "m", before: "later")
    let plan = try folder.run("assay repair m -w json")
    #expect(plan.status == 4 && plan.output.contains(/"grade": ?"unproven"/), "\(plan)")
    #expect(try folder.keys(namedBy: plan) == ["large"], "\(plan)")
  }

  @Test func `a healthy member lacks nothing beside older copies of itself`() throws {
    for round in 1...3 {
      let server = try folder.start("m")
      let lease = try server.control("lease", "grant", "600").split(separator: " ")[1]
      try server.control("put", "leased\(round)", "value", "--lease", String(lease))
      try server.update("small", "put small round\(round)")
      try server.control("user", "add", "user\(round):x")
      try server.control("del", "leased\(round - 1)")
      if round == 2 { try server.control("compact", "--physical", "7") }
      server.kill()
      try folder.run("cp -a m copy\(round)")
    }
    for copies in ["copy1", "copy2", "copy3", "copy1 copy2"] {
      let plan = try folder.run("assay repair m \(copies)")
      #expect(plan.status == 0 && plan.output.contains("serves everything"), "\(copies): \(plan)")
      #expect(try folder.run("assay verify m \(copies)").status == 0, "\(copies)")
    }
  }

  @Test func `a member that was restored with an alarm, and deletes keys, has no error`() throws {
    var server = try folder.start("full", options: ["--quota-backend-bytes", "200000"])
    let etcdctl = server.controlCommand(user: nil)
    try folder.run("n=0; while \(etcdctl) put key$n \(Self.large); do n=$((n+1)); done")
    try folder.run("until \(etcdctl) alarm list | grep -q NOSPACE; do sleep 0.1; done")
    try server.control("snapshot", "save", folder.path("full.db"))
    server.kill()
    try folder.restore("full.db", as: "alarmed")
    server = try folder.start("alarmed")
    #expect(throws: PeerError.self) { try server.control("put", "refused", "value") }
    try server.control("del", "key0")
    try server.control("defrag")
    server.kill()
    let report = try folder.verify("alarmed")
    #expect(report.status == 0 && report.output.contains("alarm"), "\(report)")
    #expect(try folder.repair("alarmed").status == 0)
  }
}
