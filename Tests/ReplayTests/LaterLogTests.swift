import BoltFormat
import ByteCoding
import DataDirCheck
import DataDirReading
import Environment
import EtcdMessages
import ProtoWire
import Replay
import SchemaFormat
import TestRunning
import TestSupport
import Testing
import WALFormat

extension RealDirectory {
  /// Returns the directory in memory, with a log that begins at an entry.
  func purged(to first: UInt64) throws -> InMemoryFileSystem { try files().purged(to: first) }
}

extension InMemoryFileSystem {
  /// Returns the directory as it is after a server has removed the older segments of the log.
  ///
  /// - Parameter first: Index of the first remaining entry.
  /// - Returns: A copy of the directory.
  /// - Throws: `FileError` if the log cannot be read.
  func purged(to first: UInt64) throws -> InMemoryFileSystem {
    let files = InMemoryFileSystem(files)
    let log = EntryLog(try WALDirectory(fileSystem: files, path: "member/wal"), in: files)
    let survey = try log.survey()
    var segment = SegmentEncoder(previousCRC: 0x1234_5678)
    segment.append(.metadata, data: survey.metadata?.encoded(as: .gogo))
    var snapshot = WALSnapshot(index: first - 1, term: 0, confState: ConfState(voters: [1]))
    var state = HardState(term: 0, vote: 0, commit: 0)
    try log.forEach(of: survey) { entry, data, _ in
      (state.term, state.commit) = (entry.term, entry.index)
      if entry.index == first - 1 {
        snapshot.term = entry.term
        segment.append(.snapshot, data: snapshot.encoded(as: .gogo))
      }
      guard entry.index >= first else { return true }
      let bytes = entry.data == nil ? nil : data.array()
      let whole = Entry(type: entry.type, term: entry.term, index: entry.index, data: bytes)
      segment.append(.entry, data: whole.encoded(as: .gogo))
      return true
    }
    segment.append(.state, data: state.encoded(as: .gogo))
    for name in files.files.keys where name.hasSuffix(".wal") { try files.remove(name) }
    let name = SegmentName(sequence: 3, firstIndex: first - 1).fileName
    files.set("member/wal/\(name)", segment.preallocated(to: segment.bytes.count + 4096))
    return files
  }
}

extension InMemoryFileSystem {
  /// Returns the rows of the database in revision order.
  func rows() throws -> [ScannedRow] {
    var reader = RowReader(try DatabaseFile(try open("member/snap/db"), name: "db"))
    return try reader.reduce(into: [], SerialRunner(), progress: SilentProgress()) { rows, row, _ in
      rows.append(row)
    }
  }

  /// Flips a bit near the end of a row; the bit is in the value if that is long enough.
  func flipBit(of row: ScannedRow) throws {
    let database = try DatabaseFile(try open("member/snap/db"), name: "db")
    var damage: [BoltDamage] = []
    let browser = try BoltBrowser(file: database.file, path: database.name)
    let page = try browser.load(PageID(row.page), damage: &damage)?.bytes ?? []
    let key = row.at.encoded
    let start = page.indices.first { page[$0...].starts(with: key) } ?? 0
    var bytes = files["member/snap/db"] ?? []
    let place = Int(row.page) * database.pageByteCount + start + row.byteCount
    bytes[place - (row.lease == 0 ? 2 : 9)] ^= 4
    set("member/snap/db", bytes)
  }
}

/// Most logs of real members begin long after their databases, because etcd removes segments that a
/// snapshot covers.
@Suite(.deadline)
struct LaterLogTests {
  @Test(arguments: RealDirectory.all, [2, 5, 10, 50, 90])
  func `rows of an intact database are proven or unproven, never different`(
    real: RealDirectory,
    percent: UInt64
  ) throws {
    let files = try real.purged(to: max(2, real.index * percent / 100))
    let report = try compared(files)
    #expect(report.rows.different == 0, "\(report.differences)")
    #expect(report.isClean)
    #expect(report.rows.proven + report.rows.unproven == real.rows)
    if percent <= 50 { #expect(report.rows.proven > real.rows / 3, "\(report.rows)") }
  }

  /// Whichever row is damaged, the report has the row and the entry that wrote it.
  @Test(arguments: RealDirectory.all, (0..<6).sampled(oneIn: 6))
  func `a flipped bit in a row that the log covers is found`(
    real: RealDirectory,
    seed: UInt64
  ) throws {
    let files = try real.purged(to: real.index / 4)
    let whole = try compared(files)
    let first = try #require(whole.logFirstRevision)
    let rows = try files.rows().filter {
      $0.main > first && !$0.at.isTombstone && $0.valueByteCount > 8
    }
    var generator = SeededGenerator(seed: seed)
    #expect(rows.count > real.rows / 4)
    guard !rows.isEmpty else { return }
    let row = rows[generator.below(rows.count)]
    try files.flipBit(of: row)
    let report = try compared(files)
    #expect(report.rows.different == 1 && report.differences.first?.revision == row.at)
    // A replay of the complete log finds the same.
    let history = try real.files()
    try history.flipBit(of: row)
    let known = try compared(history)
    #expect(known.differences.first?.index == report.differences.first?.index)
    #expect(known.differences.first?.expected == report.differences.first?.expected)
  }
}
