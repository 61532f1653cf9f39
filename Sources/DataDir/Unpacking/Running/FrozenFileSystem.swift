package import DataDirReading
package import Environment
internal import Synchronization
internal import SystemIO

/// A view of files in which a running member stands still.
///
/// After a member is frozen, its paths show what a kill at one moment would have left, however
/// often they are read. So no reader needs to know that a server writes. Other paths pass through.
package final class FrozenFileSystem: Sendable {
  private typealias Components = [[UInt8]]

  /// The size, inode and mtime of a file, used to detect that it was modified.
  ///
  /// During a truncation, ext4 shows the new size long before the new modification time.
  private struct Stamp: Equatable {
    let details: FileDetails?
    let byteCount: Int
  }

  private let base: any FileSystem
  /// The frozen files and folders, by their normalized paths.
  private let frozen = Mutex<(files: [Components: PinnedFile], folders: Set<Components>)>(([:], []))
  /// The members that were read in place, with the size and mtime of their files at that time.
  private let unfrozen = Mutex<[(layout: DataDirLayout, stamps: [String: Stamp])]>([])

  /// Creates the view, with nothing frozen.
  package init(_ base: any FileSystem) { self.base = base }

  /// Whether the parts of a path are frozen.
  package func isFrozen(_ layout: DataDirLayout) -> Bool {
    let paths = layout.partPaths.map(Self.normalized)
    return frozen.withLock { all in
      paths.contains { all.files[$0] != nil || all.folders.contains($0) }
    }
  }

  /// Freezes a member; one that is frozen already moves on to the current moment.
  ///
  /// - Parameters:
  ///   - layout: The parts of the member.
  ///   - progress: Receives the number of bytes copied.
  ///   - database: Returns the database of a snapshot stream; nil to copy the file.
  /// - Throws: `FileError` if there is no room for the copy, or the server does not allow one.
  package func freeze(
    _ layout: DataDirLayout,
    progress: any ProgressSink,
    database: (() throws -> any ReadableFile)? = nil
  ) throws {
    let copier = layout.lockedDatabase.map { DatabaseCopier($0.path, on: base, progress: progress) }
    let member = try PinnedMember(layout, on: base) {
      try database.map { try MaskedFile(withoutFreePages: $0()) } ?? copier?.copy()
    }
    frozen.withLock { all in
      let folders = member.folders.map(Self.normalized)
      all.files = all.files.filter { !folders.contains($0.key.dropLast()) }
      for file in member.files { all.files[Self.normalized(file.path)] = file }
      all.folders.formUnion(folders)
    }
  }

  /// Freezes a member if a server has locked its files.
  ///
  /// - Throws: What ``freeze(_:progress:database:)`` throws.
  package func freezeIfLocked(_ layout: DataDirLayout, progress: any ProgressSink) throws {
    guard layout.isWrittenByServers, !isFrozen(layout) else { return }
    for path in [layout.lockedDatabase, layout.lockedSegment(on: base)].compactMap({ $0?.path })
    where try base.exists(path) {
      guard try base.lockHolders(of: path).contains(where: { $0.mode == .exclusive }) else {
        continue
      }
      return try freeze(layout, progress: progress)
    }
  }

  /// Returns the result of a body that reads a path through this view, while its files stand still.
  ///
  /// The lock of a server in another container may not be visible. So if the files change while
  /// the body reads them, they are frozen, and the body runs again.
  ///
  /// - Throws: What the body throws, or `FileError` if the files change and cannot be frozen.
  package func reading<Value>(
    _ path: String,
    walDirectory: String? = nil,
    progress: any ProgressSink,
    _ body: () throws -> Value
  ) throws -> Value {
    let found = Result { try DataDirLayout(path, walDirectory: walDirectory, on: self) }
    // The body says why a path cannot be read.
    guard case .success(let layout) = found, layout.isWrittenByServers else { return try body() }
    // An idle server needs no copy, so a failure counts only if the files change.
    let locked = Result { try freezeIfLocked(layout, progress: progress) }
    if isFrozen(layout) { return try body() }
    guard case .success(let before) = Result(catching: { try stamps(of: layout) }) else {
      return try body()
    }
    let result = Result(catching: body)
    if try stamps(of: layout) == before {
      unfrozen.withLock { $0.append((layout, before)) }
      return try result.get()
    }
    try locked.get()
    try freeze(layout, changedSince: before, progress: progress)
    return try body()
  }

  /// Runs `body`, and runs it again if a member that it read with ``reading`` has changed since.
  ///
  /// A supervisor may start a crashed server meanwhile, which rewrites the end of its WAL. Such a
  /// member is frozen, and the body runs again.
  ///
  /// - Throws: What the body throws, or `FileError` if the files change and cannot be frozen.
  package func repeatingAfterChange<Value>(progress: any ProgressSink, _ body: () throws -> Value)
    throws -> Value
  {
    while true {
      unfrozen.withLock { $0 = [] }
      let result = Result(catching: body)
      let changed = try unfrozen.withLock { $0 }.filter {
        try !isFrozen($0.layout) && stamps(of: $0.layout) != $0.stamps
      }
      guard !changed.isEmpty else { return try result.get() }
      for (layout, before) in changed {
        try freeze(layout, changedSince: before, progress: progress)
      }
    }
  }

  /// Waits until the server of a frozen member has committed another consistent index.
  ///
  /// - Returns: False if the server is idle, has restarted, or has not committed within two minutes.
  /// - Throws: `FileError` if a file cannot be read.
  package func awaitCommit(of layout: DataDirLayout) throws -> Bool {
    guard let path = layout.lockedDatabase?.path,
      let index = try CommitMarks(of: try open(path))?.consistentIndex
    else { return false }
    let watch = Stopwatch()
    var (last, changeSeconds) = (try stamps(of: layout), 0.0)
    var servers: Set<Int> = []
    // A defragmentation holds commits back, but it writes a file.
    while watch.seconds < min(changeSeconds + 2, 120) {
      if try CommitMarks(of: try base.open(path))?.consistentIndex ?? index != index { return true }
      // A server in a crash loop changes its files all the time, and never commits.
      let holders = try base.lockHolders(of: path).filter { $0.mode == .exclusive }
      servers.formUnion(holders.compactMap(\.processID))
      if servers.count > 1 { return false }
      SystemThread.sleep(milliseconds: 50)
      let now = try stamps(of: layout)
      if now != last { (last, changeSeconds) = (now, watch.seconds) }
    }
    return false
  }

  /// Runs a body while the frozen database has the consistent index that a server writes at its stop.
  ///
  /// - Parameters:
  ///   - index: The last entry that the server has applied.
  ///   - layout: The frozen member.
  ///   - body: Returns nil to have the database as it was afterwards.
  /// - Returns: The result of the body; nil also if the index cannot be replaced.
  /// - Throws: What the body throws, or `FileError`.
  package func assuming<Value>(
    consistentIndex index: UInt64,
    of layout: DataDirLayout,
    _ body: () throws -> Value?
  ) throws -> Value? {
    guard let path = layout.lockedDatabase?.path, let original = try file(path)?.content,
      let changed = try MaskedFile(original, consistentIndex: index)
    else { return nil }
    frozen.withLock { $0.files[Self.normalized(path)]?.content = changed }
    if let value = try body() { return value }
    frozen.withLock { $0.files[Self.normalized(path)]?.content = original }
    return nil
  }

  /// Freezes a member whose files were modified while they were being read.
  ///
  /// At startup a server truncates its last segment and preallocates it again. A view from between
  /// the two would show a truncated WAL, so this first waits for the old size, up to five seconds.
  private func freeze(
    _ layout: DataDirLayout,
    changedSince before: [String: Stamp],
    progress: any ProgressSink
  ) throws {
    let watch = Stopwatch()
    while watch.seconds < 5,
      try stamps(of: layout).contains(where: { path, now in
        path.hasSuffix(".wal") && now.byteCount < before[path]?.byteCount ?? 0
      })
    {
      SystemThread.sleep(milliseconds: 20)
    }
    try freeze(layout, progress: progress)
  }

  /// Returns the size, inode and mtime of each file of a member, by path.
  private func stamps(of layout: DataDirLayout) throws(FileError) -> [String: Stamp] {
    var stamps: [String: Stamp] = [:]
    for part in layout.partPaths {
      for path in try PinnedFile.paths(in: part, on: base) ?? [] {
        do throws(FileError) {
          let byteCount = try base.status(path).byteCount
          stamps[path] = Stamp(details: try base.details(path), byteCount: byteCount)
        } catch .notFound {
          continue
        }
      }
    }
    return stamps
  }

  /// Returns the components of a path, which are equal for all spellings without `..`.
  private static func normalized(_ path: String) -> Components {
    let names = path.utf8.split(separator: UInt8(ascii: "/")).map(Array.init)
    return (path.utf8.first == UInt8(ascii: "/") ? [[]] : []) + names.filter { $0 != [0x2E] }
  }

  private static func folder(of path: String) -> Components { normalized(path).dropLast() }

  /// Returns the frozen file at a path; nil if the path passes through.
  ///
  /// - Throws: `FileError` for a file that came into a frozen folder later.
  private func file(_ path: String) throws(FileError) -> PinnedFile? {
    let (file, isInFrozenFolder) = frozen.withLock { all in
      all.files.isEmpty
        ? (nil, false)
        : (all.files[Self.normalized(path)], all.folders.contains(Self.folder(of: path)))
    }
    if file == nil, isInFrozenFolder { throw .notFound(path: path) }
    return file
  }
}

extension FrozenFileSystem: FileSystem {
  package func status(_ path: String) throws(FileError) -> FileStatus {
    if let file = try file(path) { return file.status }
    return try base.status(path)
  }

  package func list(_ path: String) throws(FileError) -> [DirectoryEntry] {
    let (folder, all) = (Self.normalized(path), frozen.withLock { $0 })
    guard all.folders.contains(folder) else { return try base.list(path) }
    return all.files.values.filter { Self.folder(of: $0.path) == folder }
      .map { DirectoryEntry(name: $0.name, status: $0.status) }
      .sorted { $0.name.utf8.lexicographicallyPrecedes($1.name.utf8) }
  }

  package func open(_ path: String) throws(FileError) -> any ReadableFile {
    if let content = try file(path)?.content { return content }
    return try base.open(path)
  }

  package func details(_ path: String) throws(FileError) -> FileDetails? {
    if let file = try file(path) { return file.details }
    return try base.details(path)
  }

  package func realPath(_ path: String) throws(FileError) -> String { try base.realPath(path) }

  /// Returns who has locked a file; a frozen file is in use even if its lock is not visible.
  package func lockHolders(of path: String) throws(FileError) -> [LockHolder] {
    let holders = try base.exists(path) ? try base.lockHolders(of: path) : []
    guard holders.isEmpty, try file(path) != nil else { return holders }
    return [LockHolder(processID: nil, command: nil, mode: .exclusive)]
  }

  package func room(at path: String) throws(FileError) -> DiskRoom? { try base.room(at: path) }
}

extension DataDirLayout {
  /// Paths of the log, the snapshots and the database, as far as the path has them.
  fileprivate var partPaths: [String] { [wal, snap, database].compactMap { $0?.path } }

  /// Whether a server may change the files.
  fileprivate var isWrittenByServers: Bool { kind != .backup && kind != .snapshot }
}
