internal import Environment

/// Creates the preallocated files that become segments.
///
/// > Deviation: upstream has the next file ready before a cut needs it. Here the cut creates it.
/// >
/// > Source: formats.md §2.9; `server/storage/wal/file_pipeline.go`, `filePipeline`, in etcd.
struct SegmentPreparation {
  private let directory: String
  private let byteCount: Int
  private let files: any WritableFileSystem
  /// Number of files prepared so far, which gives the next one its name: `0.tmp` or `1.tmp`.
  private var count = 0

  init(_ directory: String, byteCount: Int, in files: any WritableFileSystem) {
    self.directory = directory
    self.byteCount = byteCount
    self.files = files
  }

  /// Creates the next file, or removes what is left of one and creates it again.
  ///
  /// > Deviation: upstream goes on with the old file. If a crash left it with the head of a segment,
  /// > rests of that head can follow the new one.
  mutating func nextFile() throws(FileError) -> PreparedSegment {
    let path = "\(directory)/\(count % 2).tmp"
    count += 1
    if try files.exists(path) { try files.remove(path) }
    let file = try files.create(path)
    let lock = try files.lock(path)
    do throws(FileError) {
      try file.allocate(byteCount: byteCount)
    } catch {
      // A file that is too short is of no use, and takes up space that others may need.
      try files.remove(path)
      throw error
    }
    return PreparedSegment(path: path, file: file, lock: lock)
  }
}

/// A preallocated file that becomes the next segment.
struct PreparedSegment: Sendable {
  let path: String
  let file: any WritableFile
  let lock: any FileLock
}
