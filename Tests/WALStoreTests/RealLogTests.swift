import ByteCoding
import Environment
import EtcdMessages
import ProtoWire
import SystemIO
import TestRunning
import TestSupport
import Testing
import WALFormat
import WALStore

/// Reads the logs of real servers and writes them anew.
@Suite(.deadline)
struct RealLogTests {
  /// A segment of a real server.
  struct Sample: Sendable, CustomTestStringConvertible {
    var path: String
    var release: WALRelease
    var testDescription: String { path }

    private static let first = "/member/wal/" + SegmentName(sequence: 0, firstIndex: 0).fileName

    static let all = [
      Sample(path: "etcd-3.4" + first, release: .v3_4),
      Sample(path: "etcd-3.5" + first, release: .v3_5),
      Sample(path: "etcd-3.5-restored" + first, release: .v3_5),
      Sample(path: "etcd-3.5-three-members/m1" + first, release: .v3_5),
      Sample(path: "etcd-3.5-three-members/m2" + first, release: .v3_5),
      Sample(path: "etcd-3.5-three-members/m3" + first, release: .v3_5),
      Sample(path: "etcd-3.8-alpha" + first, release: .v3_7),
      Sample(path: "storev2/keys.wal", release: .v3_4),
    ]

    func bytes() throws -> [UInt8] {
      let path = Repository.path("Fixtures/" + path)
      return try DiskFileSystem().contents(of: path, byteCountMax: 1 << 26)
    }
  }

  /// A record of a segment.
  struct Record {
    var kind: RecordKind
    var data: [UInt8]
  }

  /// Reads the records of a segment with the decoder of the checkers.
  private static func records(of bytes: [UInt8]) -> (records: [Record], byteCount: Int) {
    var decoder = RecordDecoder(fileByteCount: bytes.count, seed: 0)
    var records: [Record] = []
    while case .record(let record) = decoder.next(in: bytes.rawSpan, at: 0) {
      records.append(Record(kind: record.kind, data: record.data.map { Array(bytes[$0]) } ?? []))
    }
    return (records, decoder.offset)
  }

  @Test(arguments: Sample.all)
  func `a log written anew has the same bytes`(sample: Sample) throws {
    let bytes = try sample.bytes()
    let (records, byteCount) = Self.records(of: bytes)
    #expect(records.count > 3 && records[1].kind == .metadata && records[2].kind == .snapshot)
    let files = InMemoryFileSystem()
    let options = WALOptions { $0.release = sample.release }
    let log = try WAL.create("wal", metadata: records[1].data, in: files, options)
    var entries: [Entry] = []
    for record in records.dropFirst(3) {
      let data = record.data.rawSpan
      switch record.kind {
      case .entry: entries.append(try Entry(decoding: data))
      case .state:
        try log.save(try HardState(decoding: data), entries)
        entries = []
      case .snapshot:
        try log.save(nil, entries)
        entries = []
        try log.save(try WALSnapshot(decoding: data))
      case .crc, .metadata: Issue.record("a second \(record.kind.name) record")
      }
      if entries.isEmpty { try log.sync() }
    }
    try log.save(nil, entries)
    log.requireSync()
    try log.sync()

    let file = try files.open("wal/" + SegmentName(sequence: 0, firstIndex: 0).fileName)
    #expect(file.byteCount == 64_000_000)
    #expect(try file.bytes(at: 0, byteCount: byteCount) == Array(bytes[..<byteCount]))
    #expect(try file.nextData(from: (byteCount / 4096 + 1) * 4096) == nil)
  }

  @Test(arguments: Sample.all)
  func `a log is read as the checkers read it`(sample: Sample) throws {
    let bytes = try sample.bytes()
    let records = Self.records(of: bytes).records
    let name = SegmentName(sequence: 0, firstIndex: 0).fileName
    let files = InMemoryFileSystem(["wal/" + name: bytes])
    let read = try WAL.read("wal", in: files)
    let (log, contents) = try WAL.open("wal", in: files)
    #expect(read == contents)
    #expect(contents.metadata == records[1].data)
    let last = records.last { $0.kind == .state }
    #expect(try last.map { try HardState(decoding: $0.data.rawSpan) } == contents.state)
    let snapshots = records.filter { $0.kind == .snapshot }
    #expect(try WAL.validSnapshots("wal", in: files).count == snapshots.count)
    let entries = try records.filter { $0.kind == .entry }.map {
      try Entry(decoding: $0.data.rawSpan)
    }
    #expect(contents.entries == entries)
    #expect(log.lastIndex == entries.last?.index)
    // Opening clears the unused space and changes nothing else.
    #expect(files.files["wal/" + name] == bytes)
  }
}
