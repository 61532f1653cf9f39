internal import ByteCoding
package import Environment

/// A file or folder that was unpacked, with everything in it.
package struct ArchiveTree: Sendable {
  /// A file or folder.
  package struct Entry: Sendable {
    /// Its type; symbolic links are not followed, so they are ``FileKind/other``.
    package var kind: FileKind
    /// The bytes of a regular file.
    package var file: (any ReadableFile)?
    /// Owner, permissions and time, if the archive has them.
    package var details: FileDetails?
    /// Positions of the entries in a folder, by the bytes of their names.
    fileprivate var children: [[UInt8]: Int] = [:]

    /// Type and size.
    package var status: FileStatus { FileStatus(kind: kind, byteCount: file?.byteCount ?? 0) }

    init(_ kind: FileKind, _ file: (any ReadableFile)? = nil, _ details: FileDetails? = nil) {
      self.kind = kind
      self.file = file
      self.details = details
    }
  }

  /// Greatest length of a name in an archive, in bytes; that of a path on Linux.
  static let nameByteCountMax = 4096

  private var entries: [Entry]
  private var root = 0

  /// Creates a tree that is one file, or an empty folder.
  init(_ entry: Entry = Entry(.directory)) { entries = [entry] }

  /// The entry at a path below the root, or as the archive lists it; nil if there is none.
  package subscript(path: [UInt8]) -> Entry? {
    func entry(below start: Int) -> Entry? {
      Self.components(of: path).reduce(entries[start]) { (entry: Entry?, name) in
        entry?.children[name].map { entries[$0] }
      }
    }
    return entry(below: root) ?? entry(below: 0)
  }

  /// Lists a folder, sorted by the bytes of the names.
  package func list(_ folder: Entry) -> [DirectoryEntry] {
    folder.children.sorted { $0.key.lexicographicallyPrecedes($1.key) }.map { name, position in
      DirectoryEntry(name: String(systemBytes: name), status: entries[position].status)
    }
  }

  /// Adds an entry and the folders above it; a later file replaces an earlier one, as with `tar`.
  mutating func add(_ entry: Entry, at path: [UInt8], _ limits: UnpackLimits) throws(UnpackError) {
    let names = Self.components(of: path)
    guard path.count <= Self.nameByteCountMax, !names.contains(Array("..".utf8)) else {
      throw .unsupported("it has the name \(printable(path, limit: 80))")
    }
    var position = root
    for name in names {
      guard entries[position].kind == .directory else { throw Self.conflict(path) }
      if entries[position].children[name] == nil {
        entries[position].children[name] = entries.count
        entries.append(Entry(.directory))
        try limits.check(entryCount: entries.count - 1)
      }
      position = entries[position].children[name] ?? position
    }
    var entry = entry
    entry.children = entries[position].children
    guard entry.kind == .directory || entry.children.isEmpty && position != root else {
      throw Self.conflict(path)
    }
    entry.details?.inode = UInt64(position)
    entries[position] = entry
  }

  /// Makes the root what the archive was made from: its only file, or the folder around `member`.
  mutating func dropOuterFolders() {
    let parts = ["member", "wal", "snap"].map { Array($0.utf8) }
    while true {
      // macOS adds its own attributes to archives.
      let children = entries[root].children.filter { name, _ in
        !name.starts(with: "._".utf8) && !name.elementsEqual("__MACOSX".utf8)
      }
      guard children.count == 1, let (name, position) = children.first,
        entries[position].kind == .file
          || entries[position].kind == .directory && !parts.contains(name)
      else { return }
      root = position
    }
  }

  private static func components(of path: [UInt8]) -> [[UInt8]] {
    path.split(separator: UInt8(ascii: "/")).filter { $0 != [UInt8(ascii: ".")] }.map(Array.init)
  }

  private static func conflict(_ path: [UInt8]) -> UnpackError {
    .damaged("\(printable(path, limit: 80)) is both a file and a folder")
  }
}
