internal import ByteCoding
internal import Environment
internal import SystemIO

/// A new folder for temporary files, which is removed with this value.
final class ScratchFolder {
  let path: String
  /// Whether the folder stays.
  var isKept = false

  init(in parent: String, named name: String) throws(FileError) {
    path = "\(parent)/\(name)-\(hexadecimal(ThisProcess.randomSeed() >> 40))"
    try DiskFileSystem().createDirectory(path)
  }

  deinit { if !isKept { _ = Result { try Self.removeTree(path) } } }

  /// Removes a directory recursively; it does not follow symbolic links.
  static func removeTree(_ path: String) throws(FileError) {
    let files = DiskFileSystem()
    do throws(FileError) { try files.remove(path) } catch {
      if case .notFound = error { return }
      for entry in try files.list(path) { try removeTree("\(path)/\(entry.name)") }
      try files.remove(path)
    }
  }

  /// Returns the lines at the end of a log, from an offset on; none if it cannot be read.
  static func lastLines(of path: String, from offset: Int = 0) -> [String] {
    let bytes = Result { () throws(FileError) in
      let file = try DiskFileSystem().open(path)
      let count = min(max(file.byteCount - offset, 0), 64 << 10)
      return try file.bytes(at: file.byteCount - count, byteCount: count)
    }
    guard case .success(let bytes) = bytes else { return [] }
    return bytes.split(separator: 10).map { String(decoding: $0.prefix(400), as: UTF8.self) }
  }
}
