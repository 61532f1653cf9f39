import Foundation
import TestRunning
import Testing
import ToolDriver

/// The checksum of the first entry after a hole cannot be tested, so no repair applies it.
@Suite(.deadline, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct EntryAfterDamageTests {
  @Test(arguments: [
    ("put next value", ["next"]), ("del gone", ["gone"]), ("del --prefix r/", ["r/1", "r/2"]),
    ("lease revoke LEASE", ["leased"]), ("user add bob:x", ["bob"]),
  ])
  func `what the last entry changes is listed, and the grade has the revision before the hole`(
    request: String,
    changed: [String]
  ) throws {
    let folder = try OutageFolder()
    let server = try folder.start("m")
    let lease = String(try server.control("lease", "grant", "600").split(separator: " ")[1])
    try server.control("put", "leased", "value", "--lease", lease)
    for key in ["gone", "r/1", "r/2"] { try server.control("put", key, "value") }
    try server.control("snapshot", "save", folder.path("old.db"))
    try server.control("put", "kept", "value")
    try server.control("put", "zeroed", String(repeating: "v", count: 1200))
    let words = request.replacing("LEASE", with: lease)
    try #require(try folder.run("\(server.controlCommand(user: nil)) \(words)").status == 0)
    server.kill()
    // A backup without its checksum is the database of that time.
    try folder.run("head -c -32 old.db > m/member/snap/db")
    try folder.zeroEntry(of: "m", with: "zeroed")

    let plan = try folder.run("assay repair m -w json")
    #expect(try folder.keys(namedBy: plan).filter { $0 != lease } == changed, "\(plan)")
    // Five puts come before the hole.
    #expect(try folder.verify("m").output.contains("Plan (earlier, revision 6)"))
    try #require(try folder.repair("m", acceptsLoss: true).status == 1)
    #expect(try folder.start("new").keys() == ["gone", "kept", "leased", "r/1", "r/2"])
  }
}
