package import Environment
internal import EtcdMessages

/// Writes keys as files in folders.
package struct ExportFolder {
  private let fileSystem: any WritableFileSystem
  private let progress: any ProgressSink

  /// Prepares the export.
  package init(on fileSystem: any WritableFileSystem, progress: any ProgressSink) {
    self.fileSystem = fileSystem
    self.progress = progress
  }

  /// Writes a file for each key, with its value; see ``KeyPaths`` for their names.
  ///
  /// The folder gets its name when all files are durable.
  ///
  /// - Parameters:
  ///   - keys: The keys.
  ///   - target: The new folder; does not exist.
  /// - Throws: `FileError`.
  package func write(_ keys: ExportedKeys, to target: String) throws {
    try write(
      keys.keys.map(\.bytes),
      to: target,
      reading: { try keys.pair(of: keys.keys[$0]).value }
    )
  }

  /// Writes a file for each name.
  ///
  /// - Parameters:
  ///   - names: Names, from which ``KeyPaths`` makes paths.
  ///   - target: The new folder; does not exist.
  ///   - suffix: Returns the extension of the file at a position, which a long name must keep whole.
  ///   - read: Returns the content for the name at a position; nil for no file.
  /// - Throws: `FileError`, and what `read` throws.
  package func write(
    _ names: [[UInt8]],
    to target: String,
    suffix: (_ position: Int) -> String = { _ in "" },
    reading read: (_ position: Int) throws -> [UInt8]?
  ) throws {
    let folder = try StagedOutput(directory: target, on: fileSystem)
    let paths = KeyPaths(of: names)
    var made: Set<String> = []
    var files: [any WritableFile] = []
    if let name = paths.emptyFolder { try fileSystem.createDirectory(folder.path + "/" + name) }
    progress.begin("export", total: names.count, in: .things("keys"))
    for (position, name) in names.enumerated() {
      guard let value = try read(position) else { continue }
      let (path, head) = paths.file(of: name)
      let content = head + value
      try createDirectories(of: path, in: folder.path, &made)
      let file = try fileSystem.create(folder.path + "/" + path + suffix(position))
      if !content.isEmpty { try file.write(content, at: 0) }
      files.append(file)
      if files.count == Self.openFileCountMax { try Self.sync(&files) }
      progress.advance(by: 1)
    }
    try Self.sync(&files)
    try folder.complete { _ in }
  }

  /// Number of files that are written before they are synced, which is faster than one by one.
  private static let openFileCountMax = 200

  private static func sync(_ files: inout [any WritableFile]) throws(FileError) {
    for file in files { try file.sync() }
    files = []
  }

  private func createDirectories(
    of path: String,
    in folder: String,
    _ made: inout Set<String>
  ) throws(FileError) {
    var parent = ""
    for component in path.split(separator: "/").dropLast() {
      parent += (parent.isEmpty ? "" : "/") + component
      if made.insert(parent).inserted { try fileSystem.createDirectory(folder + "/" + parent) }
    }
  }
}
