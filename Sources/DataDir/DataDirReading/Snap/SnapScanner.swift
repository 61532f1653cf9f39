internal import ByteCoding
package import Environment
internal import EtcdMessages
internal import SnapFormat

/// Reads the files of `member/snap`, except the database.
package struct SnapScanner: Sendable {
  private let fileSystem: any FileSystem

  /// Creates a scanner.
  package init(_ fileSystem: any FileSystem) { self.fileSystem = fileSystem }

  /// Finds the snapshot directory at a path: of a data directory, of a member directory, or itself.
  ///
  /// - Throws: `FileError` if nothing is at the path.
  package func directory(at path: String) throws(FileError) -> String {
    try DataDirLayout.directory(
      "snap",
      at: path,
      on: fileSystem,
      missing: "not a snapshot directory, and no file of one in it"
    ) { $0.status.kind == .file && SnapName($0.name) != .other }
  }

  /// Reads the files of a directory, in name order.
  ///
  /// - Throws: `FileError` if the directory cannot be listed.
  /// - Complexity: O(*n*) in the bytes of all `.snap` files
  package func files(in path: String) throws(FileError) -> [SnapFileReport] {
    var files: [SnapFileReport] = []
    for entry in try fileSystem.list(path) where entry.status.kind == .file {
      var file = SnapFileReport(name: entry.name, byteCount: entry.status.byteCount)
      if file.isSnapshot { read("\(path)/\(entry.name)", into: &file) }
      if file.kind == .defragmentation { file.reach = reach(of: "\(path)/\(entry.name)") }
      files.append(file)
    }
    return files
  }

  /// Reads one file as a `.snap` file, whatever its name.
  ///
  /// - Throws: `FileError` if nothing is at the path.
  package func file(_ path: String, name: String) throws(FileError) -> SnapFileReport {
    var file = SnapFileReport(name: name, byteCount: try fileSystem.status(path).byteCount)
    read(path, into: &file)
    return file
  }

  /// Reads how far a database has come; nil if it has no tree, or if a server has just renamed it.
  private func reach(of path: String) -> DatabaseReach? {
    do {
      var rows = try RowStream(BoltBrowser(file: try fileSystem.open(path), path: path))
      if let index = rows.consistentIndex { return DatabaseReach(index: index) }
      try rows.forEach(progress: SilentProgress()) { _, _ in true }
      return DatabaseReach(revision: rows.lastMain)
    } catch { return nil }
  }

  private func read(_ path: String, into file: inout SnapFileReport) {
    guard file.byteCount <= SnapFile.byteCountMax else {
      file.fault = .tooLong
      return
    }
    do throws(FileError) {
      let open = try fileSystem.open(path)
      decode(try open.bytes(at: 0, byteCount: file.byteCount), into: &file)
    } catch { file.fault = .unreadable(error) }
  }

  private func decode(_ bytes: [UInt8], into file: inout SnapFileReport) {
    let content: SnapFile
    do throws(SnapFileError) {
      content = try SnapFile(decoding: bytes.rawSpan)
    } catch {
      file.fault = .file(error)
      return
    }
    file.metadata = content.snapshot.metadata
    do throws(V2StoreError) {
      let data = content.snapshot.data ?? []
      file.store = V2StoreSummary(try V2Store(parsing: data.rawSpan))
    } catch { file.fault = .store(error) }
  }
}
