internal import Environment

/// An open file, which stays readable after a server has renamed or purged it.
struct PinnedFile: Sendable {
  let path: String
  let details: FileDetails?
  /// The bytes; nil for a folder or a device.
  var content: (any ReadableFile)?
  private let kind: FileKind

  /// The last component of the path.
  var name: String {
    String(path.unicodeScalars.split(separator: "/").last ?? "".unicodeScalars[...])
  }
  var status: FileStatus { FileStatus(kind: kind, byteCount: content?.byteCount ?? 0) }

  /// Opens a file; nil if it is gone.
  init?(_ path: String, on files: any FileSystem) throws(FileError) {
    self.path = path
    do throws(FileError) {
      kind = try files.status(path).kind
      details = try files.details(path)
      content = kind == .file ? try files.open(path) : nil
    } catch {
      guard case .notFound = error else { throw error }
      return nil
    }
  }

  /// Returns the paths in a folder, or the path of a file itself; nil if nothing is there.
  static func paths(in path: String, on files: any FileSystem) throws(FileError) -> [String]? {
    guard try files.exists(path) else { return nil }
    guard try files.status(path).kind == .directory else { return [path] }
    return try files.list(path).map { path + "/" + $0.name }
  }

  /// Opens the files of a folder, or one file, in the order of their names.
  ///
  /// A server purges the oldest file first. The newest is opened first, so the result has no gap.
  static func all(in path: String?, on files: any FileSystem) throws(FileError) -> [PinnedFile] {
    guard let path else { return [] }
    var found: [PinnedFile] = []
    for path in try paths(in: path, on: files)?.reversed() ?? [] {
      if let file = try PinnedFile(path, on: files) { found.append(file) }
    }
    return found.reversed()
  }
}

/// The first bytes of a file, followed by zeros: a segment as it was before later records came.
struct FileHead: ReadableFile {
  let byteCount: Int
  private let file: any ReadableFile
  private let end: Int

  init(_ file: any ReadableFile, end: Int) {
    (self.file, self.end, byteCount) = (file, end, file.byteCount)
  }

  func read(
    at offset: Int,
    into buffer: inout [UInt8],
    from start: Int,
    byteCount wanted: Int
  ) throws(FileError) -> Int {
    let count = max(min(wanted, byteCount - offset), 0)
    let stored = max(min(count, end - offset), 0)
    let found = try file.read(at: offset, into: &buffer, from: start, byteCount: stored)
    let zeros = [UInt8](repeating: 0, count: count - found)
    buffer.replaceSubrange(start + found..<start + count, with: zeros)
    return count
  }

  func nextData(from offset: Int) throws(FileError) -> Range<Int>? {
    guard offset < end, let data = try file.nextData(from: offset), data.lowerBound < end else {
      return nil
    }
    return data.clamped(to: 0..<end)
  }
}
