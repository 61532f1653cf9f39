import DataDirAdvice
import DataDirCheck
import DataDirReading
import Environment
import SchemaFormat
import TestRunning
import TestSupport
import Testing

/// Keeps the rows that a check passes to its follower.
private final class RowCollector: CheckFollower {
  var contents: RowContents?

  func rowFacts(for layout: DataDirLayout) -> RowFacts { .contents }

  func begin(_ parts: DirectoryParts, contents: consuming RowContents?) -> Bool {
    self.contents = contents
    return false
  }

  func take(_ batch: EntryBatch) {}
}

/// If the replay took incomplete rows for complete ones, it would report lost writes.
@Suite(.deadline)
struct HandedRowsTests {
  private func contents(of files: InMemoryFileSystem) throws -> RowContents {
    let collector = RowCollector()
    _ = try Verifier(files, runner: SerialRunner()).verify("member", follower: collector)
    return try #require(collector.contents)
  }

  @Test(arguments: RealDirectory.all)
  func `after a leaf is zeroed, the replay gets the other rows, marked as incomplete`(
    real: RealDirectory
  ) throws {
    let files = try real.files()
    let rows = try files.rows()
    let intact = try contents(of: files)
    #expect(intact.isWhole && intact.rows.count == real.rows)

    let page = rows[rows.count / 2].page
    let size = try DatabaseFile(try files.open("member/snap/db"), name: "db").pageByteCount
    var bytes = try #require(files.files["member/snap/db"])
    bytes.replaceSubrange(
      Int(page) * size..<Int(page + 1) * size,
      with: repeatElement(0, count: size)
    )
    files.set("member/snap/db", bytes)
    let damaged = try contents(of: files)
    #expect(!damaged.isWhole)
    #expect(damaged.rows.map(\.at) == rows.filter { $0.page != page }.map(\.at))
  }
}
