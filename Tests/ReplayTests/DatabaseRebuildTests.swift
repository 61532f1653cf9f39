import BoltFormat
import DataDirAdvice
import DataDirCheck
import DataDirReading
import Environment
import Replay
import SchemaFormat
import SystemIO
import TestRunning
import Testing

@Suite(.deadline)
struct DatabaseRebuildTests {
  private static let database = "member/snap/db"
  private static let received = "member/snap/0000000000000001.snap.db"

  private func rebuild(
    _ files: InMemoryFileSystem,
    runner: any WorkRunner = SerialRunner()
  ) throws -> DatabaseRebuild {
    try Replayer(files, runner: runner).rebuild(try DataDirLayout("/", on: files), path: "/")
  }

  /// Replaces the database by a rebuilt one, and compares it with what the real server reported.
  private func replaceDatabase(in files: InMemoryFileSystem, of real: RealDirectory) throws {
    let rebuild = try rebuild(files, runner: ThreadRunner(workerCount: 2))
    _ = try rebuild.write(to: "new", on: files)
    try files.rename("new", to: Self.database)
    #expect(try rebuild.hasSmallBuckets(Self.database, on: files))
    let report = try Verifier(files, runner: SerialRunner()).verify(Self.database)
    #expect(report.verdict != .errors, "\(report.lines)")
    #expect(report.parts?.backend?.consistentIndex == rebuild.lastIndex)
    #expect(report.facts.hashKV == rebuild.report.hashKV)
    if rebuild.lastIndex == real.index { #expect(report.facts.hashKV == real.hashKV) }
  }

  @Test(arguments: RealDirectory.all)
  func `a rebuilt database has the rows that the compactions of its log leave`(
    real: RealDirectory
  ) throws {
    let files = try real.files()
    try replaceDatabase(in: files, of: real)
    let rows = try compared(files).rows
    #expect(rows.different == 0 && rows.unproven == 0 && rows.proven > 0)
  }

  @Test(arguments: RealDirectory.all)
  func `a rebuild continues a database that was received as a snapshot`(real: RealDirectory) throws
  {
    let files = try real.purged(to: real.index / 2)
    files.set(Self.received, try #require(files.files[Self.database]))
    try replaceDatabase(in: files, of: real)
  }

  @Test func `a received database with a damaged page gives no new database`() throws {
    let real = RealDirectory.all[2]
    let files = try real.purged(to: real.index / 2)
    var bytes = try #require(files.files[Self.database])
    let page = Int(try #require(try files.rows().first).page) * 4096
    bytes.replaceSubrange(page..<page + 4096, with: [UInt8](repeating: 0, count: 4096))
    files.set(Self.received, bytes)
    #expect(throws: ReplayError.self) { try rebuild(files).write(to: "new", on: files) }
  }

  @Test func `both meta pages of a rebuilt database lead to all of it`() throws {
    let files = try RealDirectory.all[2].files()
    _ = try rebuild(files).write(to: "new", on: files)
    let metas = try DatabaseFile(try files.open("new"), name: "new").metas
    #expect(try #require(metas[0]).root == metas[1]?.root)
  }
}
