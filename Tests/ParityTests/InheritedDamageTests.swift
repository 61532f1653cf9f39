import TestRunning
import Testing
import ToolDriver

/// Damage that leaves a database well-formed, so that only another file shows it.
@Suite(.deadline, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct InheritedDamageTests {
  @Test(arguments: [("right-value", "rigXt-value"), ("\u{1a}\u{6}reader", "\u{1a}\u{6}readeR")])
  func `a repair does not copy a backup that the WAL contradicts`(right: String, wrong: String)
    throws
  {
    let folder = try OutageFolder()
    var server = try folder.start("m")
    try server.control("role", "add", "reader")
    try server.control("user", "add", "alice:x")
    try server.control("user", "grant-role", "alice", "reader")
    for number in 10..<20 { try server.control("put", "key\(number)", "value") }
    try server.control("put", "victim", "right-value")
    for number in 20..<30 { try server.control("put", "key\(number)", "value") }
    try server.control("snapshot", "save", folder.path("commit.db"))
    server.kill()
    try folder.damage("m") { $0.replace(right.utf8, with: wrong.utf8) }
    server = try folder.start("m")
    try server.control("snapshot", "save", folder.path("backup.db"))
    try server.control("put", "later", "value")
    server.kill()
    // The backup has the damage too, and it counts.
    #expect(try folder.run("assay repair m backup.db --output new").status == 4)
    let run = try folder.run("assay repair m --output new")
    try #require(run.status == 1, "\(run)")
    server = try folder.start("new")
    #expect(try server.control("get", "victim", "--print-value-only") == "right-value\n")
    #expect(try server.control("user", "get", "alice").contains("Roles: reader\n"))
  }

  @Test func `a deleted key that is back below the compact revision is named`() throws {
    let folder = try OutageFolder()
    var server = try folder.start("first")
    try server.control("put", "gone", "value")
    try server.control("snapshot", "save", folder.path("before.db"))
    try server.control("del", "gone")
    try server.control("put", "kept", "value")
    try server.control("compaction", "--physical", "4")
    try server.control("put", "kept", "again")
    try server.control("snapshot", "save", folder.path("sound.db"))
    server.kill()
    try folder.restore("sound.db", as: "m")
    let row = "key 0x00000000000000025f0000000000000000"
    try folder.run(
      """
      head -c -32 before.db > old && value=$(echo 'get \(row)' | assay bolt exec old) &&
      printf 'put \(row) %s\\ncommit\\n' "${value#* => }" | assay bolt exec m/member/snap/db
      """
    )
    let run = try folder.run("assay repair m sound.db")
    #expect(run.status == 4 && run.output.contains("1 key"), "\(run)")
    server = try folder.start("m")
    #expect(try server.keys() == ["gone", "kept"])
  }
}
