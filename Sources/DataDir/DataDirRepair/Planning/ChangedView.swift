internal import DataDirReading
internal import Environment

/// Small changes to the files of a directory, which can be checked before any file is written.
struct FileChanges: Equatable, Sendable {
  /// Bytes that replace others at an offset of a file.
  struct Patch: Equatable, Sendable {
    /// Byte offset in the file.
    var offset: Int
    /// The new bytes.
    var bytes: [UInt8]
  }

  /// Sizes that files are cut to, by path.
  var cuts: [String: Int] = [:]
  /// Offsets from which on a segment has only zeros, by path.
  var erasures: [String: Int] = [:]
  /// Paths of files and directories that are left out.
  var hidden: Set<String> = []
  /// New bytes, by path.
  var patches: [String: Patch] = [:]
  /// Files that take the place of others: the path to read instead, by path.
  var substitutes: [String: String] = [:]

  /// Whether nothing changes.
  var isEmpty: Bool { self == FileChanges() }

  /// Adds other changes; they replace earlier ones of the same file.
  mutating func add(_ other: FileChanges) {
    cuts.merge(other.cuts) { $1 }
    erasures.merge(other.erasures) { $1 }
    hidden.formUnion(other.hidden)
    patches.merge(other.patches) { $1 }
    substitutes.merge(other.substitutes) { $1 }
  }
}

/// A read-only view of a directory as it would be after some changes.
///
/// A repair is planned only if the directory passes the checks through this view.
struct ChangedView: FileSystem {
  /// The file system with the directory.
  let base: any FileSystem
  /// The changes, by path.
  var changes = FileChanges()

  func status(_ path: String) throws(FileError) -> FileStatus {
    if changes.hidden.contains(path) { throw .notFound(path: path) }
    var status = try base.status(changes.substitutes[path] ?? path)
    if let cut = changes.cuts[path] { status.byteCount = min(status.byteCount, cut) }
    return status
  }

  func list(_ path: String) throws(FileError) -> [DirectoryEntry] {
    if changes.hidden.contains(path) { throw .notFound(path: path) }
    let prefix = path.hasSuffix("/") ? path : path + "/"
    var entries: [DirectoryEntry] = []
    // If a replacement file goes into a missing directory, list that directory as if it existed.
    let hasSubstitute = changes.substitutes.keys.contains { $0.hasPrefix(prefix) }
    let isNew = hasSubstitute ? try !base.exists(path) : false
    for var entry in isNew ? [] : try base.list(path)
    where !changes.hidden.contains(prefix + entry.name) {
      let file = prefix + entry.name
      if changes.substitutes[file] != nil || changes.cuts[file] != nil {
        entry.status = try status(file)
      }
      entries.append(entry)
    }
    for target in changes.substitutes.keys
    where target.hasPrefix(prefix) && !changes.hidden.contains(target) {
      let name = String(target.dropFirst(prefix.count))
      guard !name.contains("/"), !entries.contains(where: { $0.name == name }) else { continue }
      entries.append(DirectoryEntry(name: name, status: try status(target)))
    }
    return entries.sorted { $0.name.utf8.lexicographicallyPrecedes($1.name.utf8) }
  }

  func open(_ path: String) throws(FileError) -> any ReadableFile {
    if changes.hidden.contains(path) { throw .notFound(path: path) }
    let file = try base.open(changes.substitutes[path] ?? path)

    if let end = changes.erasures[path] { return FileHead(file, end: end) }
    let byteCount = min(changes.cuts[path] ?? .max, file.byteCount)
    let patch = changes.patches[path]
    guard byteCount < file.byteCount || patch != nil else { return file }
    return ChangedFile(base: file, byteCount: byteCount, patch: patch)
  }
}

/// The first bytes of a file, some of them replaced.
private struct ChangedFile: ReadableFile {
  let base: any ReadableFile
  let byteCount: Int
  let patch: FileChanges.Patch?

  func read(
    at offset: Int,
    into buffer: inout [UInt8],
    from start: Int,
    byteCount wanted: Int
  ) throws(FileError) -> Int {
    let available = min(wanted, byteCount - offset)
    guard available > 0 else { return 0 }
    let count = try base.read(at: offset, into: &buffer, from: start, byteCount: available)
    if let patch {
      let patched = patch.offset..<patch.offset + patch.bytes.count
      for position in patched.clamped(to: offset..<offset + count) {
        buffer[start + position - offset] = patch.bytes[position - patch.offset]
      }
    }
    return count
  }
}
