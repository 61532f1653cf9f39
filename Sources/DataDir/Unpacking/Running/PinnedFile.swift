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
