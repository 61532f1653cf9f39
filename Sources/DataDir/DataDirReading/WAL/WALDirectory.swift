internal import ByteCoding
package import Environment
package import WALFormat

/// A segment file of a log directory.
package struct SegmentFile: Equatable, Sendable {
  /// Sequence number and index in the name.
  package var name: SegmentName
  /// File name.
  package var fileName: String
  /// Path to open the file.
  package var path: String
  /// Size in bytes when the directory was listed.
  package var byteCount: Int
}

/// The files of a log directory, classified by their names.
package struct WALDirectory: Sendable {
  /// Path of the directory.
  package var path: String
  /// Segments in name order, which is the order of the log.
  package var segments: [SegmentFile] = []
  /// Names of files that are not segments.
  package var others: [String] = []
  /// Whether a directory was listed: false for a single segment.
  package var isDirectory = true

  /// Lists a log directory.
  ///
  /// - Throws: ``FileError`` if the directory cannot be listed.
  package init(fileSystem: some FileSystem, path: String) throws(FileError) {
    self.path = path
    for entry in try fileSystem.list(path) {
      if case .segment(let name) = LogFileKind(entry.name), entry.status.kind == .file {
        segments.append(
          SegmentFile(
            name: name,
            fileName: entry.name,
            path: Self.join(path, entry.name),
            byteCount: entry.status.byteCount
          )
        )
      } else {
        others.append(entry.name)
      }
    }
  }

  /// Treats one segment file as a whole log.
  ///
  /// - Throws: ``FileError`` if the file cannot be read or is not a segment.
  package init(fileSystem: some FileSystem, file: String) throws(FileError) {
    let slash = file.lastIndex(of: "/")
    let fileName = slash.map { String(file[file.index(after: $0)...]) } ?? file
    path = slash.map { String(file[..<$0]) } ?? "."
    var name = SegmentName(fileName)
    if name == nil { name = try LoneFile.segmentName(of: file, on: fileSystem) }
    guard let name else {
      throw .failed(path: file, operation: "read", reason: "not the name of a wal segment")
    }
    isDirectory = false
    let byteCount = try fileSystem.status(file).byteCount
    segments = [SegmentFile(name: name, fileName: fileName, path: file, byteCount: byteCount)]
  }

  /// Finds the log at a path: a data directory, a member directory, the log directory or one
  /// segment.
  ///
  /// - Throws: ``FileError``, also if the directory is not a log.
  package static func find(
    _ fileSystem: some FileSystem,
    at path: String
  ) throws(FileError) -> WALDirectory {
    guard try fileSystem.status(path).kind == .directory else {
      return try WALDirectory(fileSystem: fileSystem, file: path)
    }
    let directory = try DataDirLayout.directory(
      "wal",
      at: path,
      on: fileSystem,
      missing: "no WAL in it, and no segment of one"
    ) { $0.status.kind == .file && SegmentName($0.name) != nil }
    return try WALDirectory(fileSystem: fileSystem, path: directory)
  }

  /// Joins a directory and a name.
  static func join(_ directory: String, _ name: String) -> String {
    if directory.isEmpty { return name }
    return directory.hasSuffix("/") ? directory + name : directory + "/" + name
  }
}

extension WALDirectory {
  /// Returns the log without the segments that a server skips when it starts from an entry.
  package func beginning(at index: UInt64) -> WALDirectory {
    var rest = self
    rest.segments.removeFirst(segments.lastIndex { $0.name.firstIndex <= index } ?? 0)
    return rest
  }
}
