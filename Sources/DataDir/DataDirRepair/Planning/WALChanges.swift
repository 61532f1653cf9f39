internal import DataDirCheck
internal import DataDirReading
internal import Environment
internal import Findings

/// The changes that any repair makes to a log that stays.
///
/// A torn tail is cut off, as etcd's own repair does. After a power cut this loses nothing that had
/// been synced. Damaged segments that a server no longer needs, because a snapshot covers them, are
/// left out; etcd itself deletes such segments later.
///
/// > Source: formats.md §2.14; `Repair` in `server/storage/wal/repair.go`, etcd@c34dc7e.
struct WALChanges: Sendable {
  /// The last segment, and the number of its bytes to keep; nil if it stays as it is.
  private(set) var cut: (segment: SegmentFile, byteCount: Int)?
  /// Damaged segments that no server reads any more, the oldest first.
  private(set) var superseded: [SegmentFile] = []
  private var lastIndex: UInt64 = 0

  /// Finds the changes that the report on the log suggests.
  init(_ parts: DirectoryParts, on fileSystem: any FileSystem) throws(FileError) {
    guard let log = parts.wal, let path = parts.layout.wal?.path else { return }
    let directory = try WALDirectory(fileSystem: fileSystem, path: path)
    lastIndex = log.lastValidIndex
    if case .torn(_, let offset) = log.tail, log.rest == .zeros || log.rest == .shortened,
      let segment = directory.segments.last
    {
      cut = (segment, offset)
    }
    guard log.segments.count == directory.segments.count else { return }
    let count = log.supersededCount(snapshotIndex: parts.snap?.loaded?.index ?? 0)
    superseded = Array(directory.segments.prefix(count))
  }

  /// The changes as steps.
  var steps: [RepairStep] {
    let drop = superseded.last.map {
      RepairStep.dropSegments(count: superseded.count, last: $0.fileName)
    }
    let cut = cut.map { segment, kept in
      RepairStep.cutTail(segment: segment.fileName, offset: kept, lastIndex: lastIndex)
    }
    return [drop, cut].compactMap { $0 }
  }

  /// The same changes by path.
  var files: FileChanges {
    var changes = FileChanges()
    if let cut { changes.erasures[cut.segment.path] = cut.byteCount }
    changes.hidden = Set(superseded.map(\.path))
    return changes
  }
}
