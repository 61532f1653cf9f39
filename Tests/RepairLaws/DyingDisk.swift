package import Environment

/// A disk that answers reads of some sectors with an error.
package struct DyingDisk: FileSystem {
  private let base: any FileSystem
  private let badSectors: [String: [Int]]

  /// Creates the disk.
  package init(_ base: any FileSystem, badSectors: [String: [Int]]) {
    (self.base, self.badSectors) = (base, badSectors)
  }

  package func status(_ path: String) throws(FileError) -> FileStatus { try base.status(path) }

  package func list(_ path: String) throws(FileError) -> [DirectoryEntry] { try base.list(path) }

  package func open(_ path: String) throws(FileError) -> any ReadableFile {
    DyingFile(base: try base.open(path), path: path, badSectors: badSectors[path] ?? [])
  }
}

private struct DyingFile: ReadableFile {
  let base: any ReadableFile
  let path: String
  let badSectors: [Int]

  var byteCount: Int { base.byteCount }

  func read(at offset: Int, into buffer: inout [UInt8], from start: Int, byteCount: Int)
    throws(FileError) -> Int
  {
    let wanted = offset..<max(offset, min(offset + byteCount, base.byteCount))
    if badSectors.contains(where: { wanted.overlaps($0 * 512..<$0 * 512 + 512) }) {
      throw .failed(path: path, operation: "read", reason: "Input/output error")
    }
    return try base.read(at: offset, into: &buffer, from: start, byteCount: byteCount)
  }
}
