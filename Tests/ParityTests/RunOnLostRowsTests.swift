import TestRunning
import Testing
import ToolDriver

/// etcd has lost a row, and has then served transactions that compare with the row before it.
@Suite(.deadline, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct RunOnLostRowsTests {
  private let folder: OutageFolder

  /// Writes a member whose WAL needs `backup.db`, and that has lost revision 8, of the key `lost`.
  init() throws {
    folder = try OutageFolder()
    var server = try folder.start("first")
    try server.control("put", "lost", "first value")
    try server.control("snapshot", "save", folder.path("0.db"))
    server.kill()
    try folder.restore("0.db", as: "m")
    server = try folder.start("m")
    for number in 3...7 { try server.control("put", "key\(number)", "value \(number)") }
    try server.control("snapshot", "save", folder.path("backup.db"))
    try server.control("put", "lost", "second value")
    for number in 9...12 { try server.control("put", "key\(number)", "value \(number)") }
    try server.control("snapshot", "save", folder.path("commit.db"))
    server.kill()
    try folder.dropRow(at: 8, of: "m")
  }

  /// Starts the member, and makes a write if a key has a `mod_revision`.
  private func write(_ request: String, if key: String, isAt revision: Int, compacts: Bool = false)
    throws
  {
    let server = try folder.start("m")
    try server.update(key, request, expecting: revision)
    if compacts {
      try server.control("put", "later", "value")
      try server.control("compaction", "--physical", "14")
    }
    try server.control("snapshot", "save", folder.path("commit.db"))
    server.kill()
  }

  @Test(arguments: [
    ("put lost last", "last\n", false), ("del lost", "", false), ("del lost", "", true),
  ])
  func `a write that has succeeded only on the damaged database is kept or named`(
    request: String,
    acknowledged: String,
    compacts: Bool
  ) throws {
    // Otherwise the member would have every key as it was acknowledged.
    if compacts { try folder.dropRow(at: 10, of: "m") }
    try write(request, if: "lost", isAt: 2, compacts: compacts)
    let run = try folder.repair("m", "backup.db", acceptsLoss: true)
    try #require(run.status == 1, "\(run)")
    let value = try folder.start("new").control("get", "lost", "--print-value-only")
    #expect(value == acknowledged || run.output.contains(/LOSES .*:\n +lost\n/), "\(value) \(run)")
  }

  @Test func `a write to another key is no loss, and the lost row comes back`() throws {
    try write("put key9 last", if: "key9", isAt: 9)
    let run = try folder.repair("m", "backup.db")
    try #require(run.status == 1, "\(run)")
    let server = try folder.start("new")
    #expect(try server.control("get", "lost", "--print-value-only") == "second value\n")
    #expect(try server.control("get", "key9", "--print-value-only") == "last\n")
  }
}
