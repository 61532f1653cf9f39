package import ByteCoding
package import Environment
internal import SnapFormat
internal import WALFormat

/// Paths of the parts of a data directory, and the names that findings use for them.
///
/// > Source: formats.md §1.
package struct DataDirLayout: Equatable, Sendable {
  /// A part of a data directory.
  package struct Part: Equatable, Sendable {
    /// Path to open.
    package var path: String
    /// Name in findings, relative to the checked path.
    package var name: String

    /// Creates a part.
    package init(path: String, name: String) { (self.path, self.name) = (path, name) }
  }

  /// Name of the file in a new `member` that shows an unfinished exchange.
  package static let exchangeNoteName = "assay-exchange.json"

  /// Path that is checked: the given one, or the only data directory or backup in it.
  package var path: String
  /// Kind of data at the path.
  package var kind: TargetKind
  /// The log: its directory, or a single segment; nil if the path has none.
  package var wal: Part?
  /// The snapshots: their directory, or a single file; nil if the path has none.
  package var snap: Part?
  /// The file with the data: `db`, or a `.snap.db` that is about to replace it; nil for none.
  package var database: Part?

  /// The database that a server opens first, and locks.
  package var lockedDatabase: Part? {
    guard kind == .dataDir, let snap, database != nil else { return database }
    return Part(path: snap.path + "/db", name: snap.name + "/db")
  }

  /// Path of the data directory that has `member`; nil for anything else.
  package var rootPath: String? {
    guard kind == .dataDir, let path = lockedDatabase?.path else { return nil }
    for end in ["/member/snap/db", "member/snap/db"] where path.hasSuffix(end) {
      let root = path.dropLast(end.count)
      return root.isEmpty ? (end.hasPrefix("/") ? "/" : ".") : String(root)
    }
    return nil
  }

  /// Path of the log where a server without `--wal-dir` has it: beside the snapshots.
  package var defaultLogPath: String? { snap.map { $0.path.dropLast("/snap".count) + "/wal" } }

  /// Path of the log if that is not beside the snapshots, as with `--wal-dir`; otherwise nil.
  package var outerLogPath: String? { wal?.path == defaultLogPath ? nil : wal?.path }

  /// Whether the path is a single database file, which may be a backup with a SHA-256 trailer.
  package var isSealable: Bool { kind == .backup || kind == .database }

  /// Finds the parts of a data directory, or the kind of a single file.
  ///
  /// - Parameters:
  ///   - path: A data directory; its `member`, `wal` or `snap` directory; one of its files; a
  ///     backup; or a folder with exactly one data directory or backup in it.
  ///   - walDirectory: Directory of the log if the server runs with `--wal-dir`.
  ///   - acceptsOtherPrograms: Whether bolt databases of other programs are accepted.
  ///   - fileSystem: File system to read.
  /// - Throws: ``NotEtcd`` if the path has nothing that belongs to etcd, or `FileError`.
  package init(
    _ path: String,
    walDirectory: String? = nil,
    acceptsOtherPrograms: Bool = false,
    on fileSystem: any FileSystem
  ) throws {
    let base = path.count > 1 && path.hasSuffix("/") ? String(path.dropLast()) : path
    if try fileSystem.status(path).kind != .directory {
      let file = try LoneFile(path, on: fileSystem)
      self.init(file, try file.kind(acceptsOtherPrograms: acceptsOtherPrograms))
    } else if let found = Self.directory(base, try fileSystem.list(path), on: fileSystem) {
      self = found
    } else if walDirectory != nil,
      try fileSystem.list(path).allSatisfy({ Self.isLeftover($0.name) })
    {
      throw NotEtcd(
        message: "\(base): it is empty; mount its disk. If that is lost, create the directory "
          + "\(base)/member, and repair it with the WAL and a backup"
      )
    } else {
      try self.init(try TargetSearch(base, on: fileSystem).found(), on: fileSystem)
    }
    if let walDirectory { wal = Part(path: walDirectory, name: walDirectory) }
    // If `db` or the WAL cannot be read, no server gets as far as the rename; their readers say why.
    if case .success(let pending?) = Result(catching: { try pendingDatabase(on: fileSystem) }) {
      database = pending
    }
  }

  /// Finds the database at a path.
  ///
  /// - Returns: All parts at the path, and the database among them.
  /// - Throws: ``NotEtcd`` if there is no database, or `FileError`.
  package static func withDatabase(
    _ path: String,
    acceptsOtherPrograms: Bool = false,
    on fileSystem: any FileSystem
  ) throws -> (layout: DataDirLayout, database: Part) {
    let layout = try DataDirLayout(path, acceptsOtherPrograms: acceptsOtherPrograms, on: fileSystem)
    guard let part = layout.database else { throw NotEtcd(message: "\(path): no database found") }
    return (layout, part)
  }

  /// Finds the `wal` or `snap` directory at a path, which need not have the other parts.
  ///
  /// - Parameters:
  ///   - name: `wal` or `snap`.
  ///   - path: A data directory, a member directory, or the directory itself.
  ///   - fileSystem: The file system of the path.
  ///   - missing: What the error says if there is none.
  ///   - isPart: Whether a file shows that the path is the directory, if its name does not.
  /// - Returns: The path of the directory.
  /// - Throws: `FileError`, also if there is none.
  static func directory(
    _ name: String,
    at path: String,
    on fileSystem: some FileSystem,
    missing: String,
    isPart: (DirectoryEntry) -> Bool
  ) throws(FileError) -> String {
    for below in ["member/\(name)", name] {
      let candidate = WALDirectory.join(path, below)
      do throws(FileError) {
        if try fileSystem.status(candidate).kind == .directory { return candidate }
      } catch {
        guard case .notFound = error else { throw error }
      }
    }
    let entries = try fileSystem.list(path)
    guard path.split(separator: "/").last == Substring(name) || entries.contains(where: isPart)
    else { throw .failed(path: path, operation: "read", reason: missing) }
    return path
  }

  /// Returns the only data directory or backup in a folder; returns any other path unchanged.
  ///
  /// - Throws: `FileError` if nothing is at the path.
  package static func located(_ path: String, on fileSystem: any FileSystem) throws -> String {
    guard try fileSystem.status(path).kind == .directory,
      directory(path, try fileSystem.list(path), on: fileSystem) == nil
    else { return path }
    do {
      return try TargetSearch(path, on: fileSystem).found()
    } catch is NotEtcd {
      return path
    }
  }

  private init(
    _ path: String,
    _ kind: TargetKind,
    wal: Part? = nil,
    snap: Part? = nil,
    database: Part? = nil
  ) {
    self.path = path
    self.kind = kind
    self.wal = wal
    self.snap = snap
    self.database = database
  }

  private init(_ file: LoneFile, _ kind: TargetKind) {
    let part = Part(path: file.path, name: file.name)
    switch kind {
    case .segment: self.init(file.path, kind, wal: part)
    case .snapshot: self.init(file.path, kind, snap: part)
    case .database, .backup, .dataDir, .walDir, .snapDir:
      self.init(file.path, kind, database: part)
    }
  }

  /// Finds the parts in a directory; returns nil if it has none.
  static func directory(
    _ base: String,
    _ entries: [DirectoryEntry],
    on fileSystem: any FileSystem
  ) -> DataDirLayout? {
    if BackupName.isOfKubespray(base, entries) { return nil }
    if hasDirectory("member", entries) {
      return member("\(base)/member", of: base, prefix: "member/")
    }
    if isDataDirectory(base, entries, on: fileSystem) {
      return member(base, of: base, prefix: "")
    }
    if entries.contains(where: { $0.name.hasSuffix(".wal") }) {
      return DataDirLayout(base, .walDir, wal: Part(path: base, name: ""))
    }
    // Backups often end in `.snap` too, but their names are not a term and an index.
    if !hasDirectory("db", entries),
      entries.contains(where: { $0.name == "db" || SnapName($0.name).isNumbered })
    {
      let database = Part(path: "\(base)/db", name: "db")
      return DataDirLayout(base, .snapDir, snap: Part(path: base, name: ""), database: database)
    }
    return nil
  }

  private static func member(
    _ member: String,
    of path: String,
    prefix: String
  ) -> DataDirLayout {
    DataDirLayout(
      path,
      .dataDir,
      wal: Part(path: "\(member)/wal", name: "\(prefix)wal"),
      snap: Part(path: "\(member)/snap", name: "\(prefix)snap"),
      database: Part(path: "\(member)/snap/db", name: "\(prefix)snap/db")
    )
  }

  /// Whether a directory is a data directory, or the `member` of one.
  ///
  /// Other programs also have directories named `wal` or `snap`. If only one of the two exists, it
  /// must be empty or have a file with a name that etcd gives.
  static func isDataDirectory(
    _ path: String,
    _ entries: [DirectoryEntry],
    on fileSystem: any FileSystem
  ) -> Bool {
    if hasDirectory("member", entries) { return !BackupName.isOfKubespray(path, entries) }
    let parts = ["wal", "snap"].filter { hasDirectory($0, entries) }
    guard parts.count == 1 else { return !parts.isEmpty }
    do throws(FileError) {
      let names = try fileSystem.list("\(path)/\(parts[0])").map(\.name)
      return names.isEmpty
        || names.contains { LogFileKind($0) != .foreign || SnapName($0) != .other }
    } catch {
      return true
    }
  }

  /// Whether a path is named like a `member` that was set aside, such as `member.before-repair`.
  package static func isSetAside(_ path: String) -> Bool {
    path.split(separator: "/").last?.hasPrefix("member.") == true
  }

  /// How the name of the file begins that marks a data directory while `assay recover` works on it.
  package static let recoveryMarkPrefix = "assay-recover-"
  /// The name of the notes of `assay member replace` in a data directory.
  package static let replacementNotesName = "assay-replace.json"

  /// Whether a data directory that has only such a name is empty for etcd.
  ///
  /// These are left by a file system, by k3s and RKE2, by OpenShift, by Bitnami's image, and by assay.
  package static func isLeftover(_ name: String) -> Bool {
    [
      "lost+found", "config", "name", "tombstone", "revision.json", "member_id",
      replacementNotesName,
    ].contains(name)
      || name.hasPrefix(recoveryMarkPrefix)
  }

  private static func hasDirectory(_ name: String, _ entries: [DirectoryEntry]) -> Bool {
    entries.contains { $0.name == name && $0.status.kind == .directory }
  }
}

extension SnapName {
  /// Whether the name has the term and index that servers put into the name of a snapshot.
  fileprivate var isNumbered: Bool {
    if case .snapshot = self { true } else { false }
  }
}

/// What a path turned out to be.
package enum TargetKind: String, Sendable {
  /// A whole data directory, or its `member` directory.
  case dataDir = "data-dir"
  /// The directory of the write-ahead log, `wal`.
  case walDir = "wal-dir"
  /// The directory of the database and the snapshots, `snap`.
  case snapDir = "snap-dir"
  /// A database file.
  case database = "db"
  /// A database file with a sha256 trailer, as `etcdctl snapshot save` writes it.
  case backup
  /// A `.snap` file.
  case snapshot = "snap"
  /// One segment of a log.
  case segment = "wal"
}

extension DataDirLayout: JSONRecord {
  package static var blank: Self { Self("", .dataDir) }

  package mutating func visit(_ fields: inout JSONFields) {
    fields(path: "path", &path)
    fields("kind", &kind)
    fields("wal", &wal)
    fields("snap", &snap)
    fields("database", &database)
  }

  /// Changes the path of the whole and of each part.
  package mutating func movePaths(_ change: (String) -> String) {
    func moved(_ part: Part) -> Part { Part(path: change(part.path), name: part.name) }
    (path, wal, snap, database) = (
      change(path), wal.map(moved), snap.map(moved), database.map(moved)
    )
  }
}

extension DataDirLayout.Part: JSONRecord {
  package static var blank: Self { Self(path: "", name: "") }

  package mutating func visit(_ fields: inout JSONFields) {
    fields(path: "path", &path)
    fields("name", &name)
  }
}

extension TargetKind: JSONField {}
