import TestRunning
import Testing
import ToolDriver

/// Damage destroys the leases or users of a restored member, and its WAL cannot rebuild them.
@Suite(.deadline, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct LostBucketTests {
  private static let login = "root:x"
  private let folder: OutageFolder

  init() throws {
    folder = try OutageFolder()
    var server = try folder.start("first")
    let lease = String(try server.control("lease", "grant", "9000").split(separator: " ")[1])
    try server.enableAuth()
    try server.control("snapshot", "save", folder.path("0.db"), user: Self.login)
    server.kill()
    try folder.restore("0.db", as: "m")
    server = try folder.start("m")
    try server.control("put", "leased", "value", "--lease", lease, user: Self.login)
    try server.control("put", "plain", "value", user: Self.login)
    try server.control("snapshot", "save", folder.path("commit.db"), user: Self.login)
    server.kill()
  }

  @Test func `a repair without the database says that auth is off, and which keys expire`() throws {
    let run = try folder.run("rm m/member/snap/db && assay repair m --output new --accept-loss")
    try #require(run.status == 1, "\(run)")
    #expect(run.output.contains("LOSES authentication: it is off"), "\(run)")
    #expect(
      run.output.contains("60 s after its start, unless clients renew them; 1 key:\n      leased")
    )
    let server = try folder.start("new")
    #expect(try server.keys() == ["leased", "plain"])
    let lease = String(try server.control("lease", "list").split(separator: "\n")[1])
    #expect(try server.control("lease", "timetolive", lease).contains("TTL(60s)"))
  }

  @Test func `a member that has lost the user root gets it from the backup`() throws {
    // Rename the user in both the key and the value, so that the row stays valid.
    try folder.damage("m") { $0.replace("root\n\u{4}root".utf8, with: "toor\n\u{4}toor".utf8) }
    #expect(try folder.verify("m").status == 4)
    let run = try folder.repair("m", "0.db", acceptsLoss: true)
    try #require(run.status == 1, "\(run)")
    let server = try folder.start("new")
    #expect(try server.control("get", "plain", "--print-value-only", user: Self.login) == "value\n")
  }
}
