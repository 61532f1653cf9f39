internal import Environment
internal import WALFormat

/// The segments of a directory, in the order of their names.
///
/// > Source: formats.md §2.1; `server/storage/wal/util.go`, `readWALNames`, `searchIndex`.
struct SegmentList {
  /// File names, each with its parsed form.
  private(set) var segments: [(fileName: String, name: SegmentName)]
  private let path: String

  /// Lists a directory; other files are ignored.
  init(_ path: String, in files: any FileSystem) throws(WALError) {
    self.path = path
    let entries = try withFiles { () throws(FileError) in try files.list(path) }
    segments = entries.compactMap { entry in SegmentName(entry.name).map { (entry.name, $0) } }
    guard !segments.isEmpty else { throw .noSegments(path: path) }
  }

  /// Path of each segment.
  var paths: [String] { segments.map { path + "/" + $0.fileName } }

  /// Removes the segments that are not needed to read the log after an index.
  mutating func removeSegments(before index: UInt64) throws(WALError) {
    guard let first = segments.lastIndex(where: { $0.name.firstIndex <= index }) else {
      throw .noSegment(index: index)
    }
    segments.removeFirst(first)
    for (left, right) in zip(segments, segments.dropFirst())
    where left.name.sequence &+ 1 != right.name.sequence {
      throw .sequenceGap(after: left.name.sequence)
    }
  }
}
