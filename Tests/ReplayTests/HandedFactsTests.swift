import DataDirAdvice
import DataDirCheck
import DataDirReading
import Environment
import Histories
import SchemaFormat
import TestRunning
import TestSupport
import Testing

/// Hashes that a check has cached must equal those from reading the files again.
@Suite(.deadline)
struct HandedFactsTests {
  private func check(_ files: InMemoryFileSystem, _ need: FactNeed) throws -> TargetReport {
    try Verifier(files, runner: SerialRunner()).verify("member", keepingFacts: need)
  }

  private func reader(_ report: TargetReport, on files: InMemoryFileSystem) throws -> SourceReader {
    try #require(try SourceReader(report, on: files, progress: SilentProgress()))
  }

  private func facts(of files: InMemoryFileSystem, _ need: FactNeed) throws -> [[UInt64]] {
    try facts(of: try reader(try check(files, need), on: files))
  }

  private func facts(of source: SourceReader) throws -> [[UInt64]] {
    let (found, log) = (try source.rows(), try source.log())
    let rows = found.rows.map { row -> [UInt64] in
      let flags = [row.isReached, row.isOfOldTree, row.isTouched, row.overflows, row.isRefuted]
      let numbers = [row.sum.main, row.revision.sub, row.lastAlive, Int64(row.page)]
      return [row.content.key, row.content.value, UInt64(row.sum.crc)]
        + numbers.map(UInt64.init(bitPattern:)) + flags.map { $0 ? 1 : 0 }
    }
    let shown = found.shown.map { [$0.lowerBound.main, $0.upperBound.main].map { UInt64($0) } }
    let entries = log.entries.map { [$0.index, $0.term, $0.hash] }
    let writes = log.writes.map { [$0.index, $0.content.key, $0.content.value] }
    return [rows, shown, entries, writes, [[log.committed.upperBound]]].flatMap { $0 }
  }

  private func expectSameFacts(_ files: InMemoryFileSystem, _ damage: String) throws {
    let read = try facts(of: files, .never)
    #expect(read.count > 100, "\(damage)")
    for need in [FactNeed.ifDamaged, .always] {
      let isSame = try facts(of: files, need) == read
      #expect(isSame, "\(damage), \(need)")
    }
  }

  @Test(arguments: RealDirectory.all)
  func `what a check has handed on is not read again`(real: RealDirectory) throws {
    let files = try real.files()
    let (read, report) = (try facts(of: files, .never), try check(files, .always))
    let (path, rows) = ("member/snap/db", try files.rows())
    let size = try DatabaseFile(try files.open(path), name: "db").pageByteCount
    var database = try #require(files.files[path])
    let leaf = Int(rows[rows.count / 2].page) * size
    database.replaceSubrange(leaf..<leaf + size, with: repeatElement(0, count: size))
    files.set(path, database)
    for segment in files.files.keys where segment.hasSuffix(".wal") { files.set(segment, []) }
    let isSame = try facts(of: try reader(report, on: files)) == read
    #expect(isSame)
  }

  @Test func `no entry is handed on if a segment does not continue the checksums`() throws {
    let files = try #require(RealDirectory.all.first).files()
    let first = try #require(files.files.first { $0.key.hasSuffix(".wal") })
    let second = "member/wal/0000000000000001-0000000000010000.wal"
    files.set(second, first.value)
    try expectSameFacts(files, "a segment twice")
    let report = try check(files, .always)
    for segment in [first.key, second] { files.set(segment, []) }
    #expect(try reader(report, on: files).log().entries.isEmpty)
  }

  @Test(arguments: RealDirectory.all)
  func `a check hands on the rows that a second reading finds`(real: RealDirectory) throws {
    let files = try real.files()
    try expectSameFacts(files, "no damage")
    let (path, rows) = ("member/snap/db", try files.rows())
    let size = try DatabaseFile(try files.open(path), name: "db").pageByteCount
    let sound = try #require(files.files[path])
    let (start, other) = (Int(rows[rows.count / 2].page) * size, Int(rows[0].page) * size)
    let damages: [(String, offset: Int, [UInt8])] = [
      ("a zeroed leaf", start, Array(repeating: 0, count: size)),
      ("a zeroed sector", start + 512, Array(repeating: 0, count: 512)),
      ("a count of 1", start + 10, [1, 0]),
      ("too much overflow", start + 12, [3, 0]),
      ("another leaf in its place", start + 8, Array(sound[other + 8..<other + size])),
    ]
    for (damage, offset, bytes) in damages {
      var damaged = sound
      damaged.replaceSubrange(offset..<offset + bytes.count, with: bytes)
      files.set(path, damaged)
      try expectSameFacts(files, damage)
    }
  }

  @Test(arguments: RealDirectory.all)
  func `a check hands on the entries that a second reading finds`(real: RealDirectory) throws {
    let files = try real.files()
    let path = try #require(files.files.keys.filter { $0.hasSuffix(".wal") }.max())
    let sound = try #require(files.files[path])
    let end = try #require(sound.lastIndex { $0 != 0 })
    for offset in [12, end / 2, end] {
      var damaged = sound
      damaged[offset] ^= 2
      files.set(path, damaged)
      try expectSameFacts(files, "a flipped bit at \(offset)")
    }
    files.set(path, Array(sound.prefix(end / 2)))
    try expectSameFacts(files, "a truncation")
  }
}
