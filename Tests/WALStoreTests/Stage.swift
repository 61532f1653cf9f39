import Environment
import EtcdMessages
import ProtoWire
import WALStore

/// A log in memory with small segments.
final class Stage {
  let files: InMemoryFileSystem
  let path = "data/wal"
  let log: WAL
  private var options: WALOptions
  private(set) var nextIndex: UInt64 = 1

  static let metadata = MemberMetadata(nodeID: 0x1a, clusterID: 0xc1).encoded(as: .gogo)

  init(segmentByteCount: Int = 4096, writesZerosAhead: Bool = false) throws {
    files = InMemoryFileSystem(["data/other": []])
    options = WALOptions { $0.segmentByteCount = segmentByteCount }
    options.writesZerosAhead = writesZerosAhead
    log = try WAL.create(path, metadata: Self.metadata, in: files, options)
  }

  /// Saves a committed entry, without a sync.
  func save(byteCount: Int = 100) throws {
    let data = [UInt8](repeating: 1, count: byteCount)
    let entry = Entry(term: 1, index: nextIndex, data: data)
    nextIndex += 1
    try log.save(HardState(term: 1, vote: 0x1a, commit: entry.index), [entry])
  }

  /// Saves committed entries, each of which fills a segment.
  func saveSegments(_ count: Int) throws {
    for _ in 0..<count {
      try save(byteCount: options.segmentByteCount)
      try log.sync()
    }
  }

  /// Names of the files, with their sizes.
  func names() throws -> [String] { try files.list(path).map(\.name) }

  func open(after index: UInt64 = 0) throws -> (log: WAL, contents: WALContents) {
    try WAL.open(
      path,
      after: WALSnapshot(index: index, term: index == 0 ? 0 : 1),
      in: files,
      options
    )
  }
}
