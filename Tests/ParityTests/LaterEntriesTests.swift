import Foundation
import TestRunning
import Testing
import ToolDriver

/// Tests that `--consistent` reports the changes in entries after a hole in the WAL.
@Suite(.deadline, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct LaterEntriesTests {
  @Test func `the consistent state names each key and user that readable entries change later`()
    throws
  {
    let folder = try OutageFolder()
    var server = try folder.start("m")
    let granted = try server.control("lease", "grant", "3600")
    let lease = String(try #require(granted.firstMatch(of: /lease (\w+) granted/)).1)
    for key in ["range/a", "range/b", "stays"] { try server.control("put", key, "value") }
    try server.control("put", "leased", "value", "--lease", lease)
    for value in ["hole begins", "hole ends", "behind it"] {
      try server.control("put", "hot", value)
    }
    try server.control("del", "--prefix", "range/")
    try server.control("lease", "revoke", lease)
    try server.control("user", "add", "alice:x")
    let served = try server.keys()
    server.kill()
    try folder.zeroLog(of: "m", from: "hole begins", to: "hole ends")
    try folder.run("rm m/member/snap/db")
    let repair = try folder.run("assay repair m --consistent --accept-loss --output new -w json")
    try #require(repair.status == 1, "\(repair)")
    server = try folder.start("new")
    #expect(
      try folder.keys(lostBy: repair) == Set(server.keys()).symmetricDifference(served).sorted()
    )
    #expect(try server.control("user", "list").isEmpty && repair.output.contains(#""alice""#))
  }
}
