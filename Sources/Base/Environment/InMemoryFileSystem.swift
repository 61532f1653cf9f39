internal import Synchronization

/// A file system in memory that simulates failed calls and power failures.
///
/// For each file and directory, it keeps the current state, the state of the last
/// ``WritableFile/sync()`` or ``WritableFileSystem/syncDirectory(_:)``, and the changes since then.
/// ``crash()`` loses all of these changes; ``crash(_:)`` loses a selection of them.
///
/// Paths are relative to one root, with or without a leading slash. One lock protects all state, so
/// every call is atomic. The current and the synced state of a file share the memory of unchanged
/// parts.
package final class InMemoryFileSystem: WritableFileSystem {
  private let tree: Mutex<InMemoryTree>

  /// Creates a file system with some files and their directories, all durable.
  ///
  /// - Parameter files: Content of each file by path.
  package init(_ files: [String: [UInt8]] = [:]) {
    var tree = InMemoryTree()
    for path in files.keys.sorted() { tree.place(files[path] ?? [], at: path) }
    tree.makeDurable()
    self.tree = Mutex(tree)
  }

  private init(_ tree: InMemoryTree) { self.tree = Mutex(tree) }

  package func status(_ path: String) throws(FileError) -> FileStatus {
    try inspect(.status, path) { tree throws(FileError) in tree.status(of: try tree.find(path)) }
  }

  package func list(_ path: String) throws(FileError) -> [DirectoryEntry] {
    try inspect(.list, path) { tree throws(FileError) in try tree.entries(of: path) }
  }

  package func details(_ path: String) throws(FileError) -> FileDetails? {
    try inspect(.status, path) { tree throws(FileError) in tree.details(of: try tree.find(path)) }
  }

  package func lockHolders(of path: String) throws(FileError) -> [LockHolder] {
    try inspect(.status, path) { tree throws(FileError) in
      tree.locks.holders(of: try tree.find(path))
    }
  }

  package func open(_ path: String) throws(FileError) -> any ReadableFile { try file(path) }

  package func openForWriting(_ path: String) throws(FileError) -> any WritableFile {
    try file(path)
  }

  private func file(_ path: String) throws(FileError) -> InMemoryFile {
    try inspect(.open, path) { tree throws(FileError) in
      let node = try tree.findFile(path)
      let byteCount = tree.status(of: node).byteCount
      return InMemoryFile(path: path, node: node, byteCount: byteCount, system: self)
    }
  }

  package func createDirectory(_ path: String) throws(FileError) {
    try change(.create, path) { tree throws(FileError) in try tree.addDirectory(path) }
  }

  package func create(_ path: String) throws(FileError) -> any WritableFile {
    try change(.create, path) { tree throws(FileError) in
      InMemoryFile(path: path, node: try tree.addFile(path), byteCount: 0, system: self)
    }
  }

  package func rename(_ source: String, to target: String) throws(FileError) {
    try change(.rename, source) { tree throws(FileError) in try tree.rename(source, to: target) }
  }

  package func exchange(_ first: String, with second: String) throws(FileError) {
    try change(.rename, first) { tree throws(FileError) in
      try tree.exchange(first, with: second)
    }
  }

  package func link(_ file: String, as name: String) throws(FileError) {
    try change(.create, name) { tree throws(FileError) in try tree.link(file, as: name) }
  }

  package func syncDirectory(_ path: String) throws(FileError) {
    try sync(path) { tree throws(FileError) in try tree.syncDirectory(path) }
  }

  package func remove(_ path: String) throws(FileError) {
    try change(.remove, path) { tree throws(FileError) in try tree.remove(path) }
  }

  package func lock(_ path: String, _ mode: LockMode) throws(FileError) -> any FileLock {
    try lock(path, mode) { tree throws(FileError) in try tree.findFile(path) }
  }

  package func lockDirectory(_ path: String) throws(FileError) -> any FileLock {
    try lock(path, .exclusive) { tree throws(FileError) in try tree.find(path) }
  }

  private func lock(_ path: String, _ mode: LockMode, node: (InMemoryTree) throws(FileError) -> Int)
    throws(FileError) -> any FileLock
  {
    let token = try locked { tree throws(FileError) in
      try tree.inspect(.lock, path) { _ in }
      return tree.locks.acquire(try node(tree), mode)
    }
    guard let token else { throw .locked(path: path) }
    return InMemoryLock(token: token, system: self)
  }

  fileprivate func unlock(_ token: Int) { tree.withLock { $0.locks.release(token) } }

  // MARK: - Calls

  /// Runs a call that changes nothing.
  fileprivate func inspect<Value: Sendable>(
    _ operation: Operation,
    _ path: String,
    _ body: (InMemoryTree) throws(FileError) -> Value
  ) throws(FileError) -> Value {
    try locked { tree throws(FileError) in try tree.inspect(operation, path, body) }
  }

  /// Runs a call that changes something.
  fileprivate func change<Value: Sendable>(
    _ operation: Operation,
    _ path: String,
    _ body: (inout InMemoryTree) throws(FileError) -> Value
  ) throws(FileError) -> Value {
    try locked { tree throws(FileError) in try tree.change(operation, path, body) }
  }

  /// Runs a call that makes changes durable.
  fileprivate func sync(
    _ path: String,
    ifRefused: (inout InMemoryTree) -> Void = { _ in },
    _ body: (inout InMemoryTree) throws(FileError) -> Void
  ) throws(FileError) {
    try locked { tree throws(FileError) in
      try tree.sync(path, ifRefused: ifRefused, body)
    }
  }

  /// Runs a closure on the tree while holding the lock.
  private func locked<Value: Sendable>(
    _ body: (inout InMemoryTree) throws(FileError) -> Value
  ) throws(FileError) -> Value {
    // The closure returns errors as a value, because errors thrown by `withLock` are not Sendable.
    let outcome: Result<Value, FileError> = tree.withLock { tree in
      do throws(FileError) {
        return .success(try body(&tree))
      } catch {
        return .failure(error)
      }
    }
    return try outcome.get()
  }
}

/// Methods for tests: direct access to files, faults and crashes.
extension InMemoryFileSystem {
  /// Content of all files by path, without leading slash.
  package var files: [String: [UInt8]] { tree.withLock { $0.files() } }

  /// Creates or replaces a file, with the directories it needs, and makes everything durable.
  package func set(_ path: String, _ bytes: [UInt8]) {
    tree.withLock { tree in
      tree.place(bytes, at: path)
      tree.makeDurable()
    }
  }

  /// Sets the owner, group and permission bits of a file or directory.
  ///
  /// - Precondition: the path exists.
  package func setOwner(of path: String, _ owner: UInt32, _ group: UInt32, permissions: UInt16) {
    tree.withLock { tree in
      do throws(FileError) {
        tree.owners[try tree.find(path)] = (owner, group, permissions)
      } catch { preconditionFailure(error.message) }
    }
  }

  /// Makes a later call fail.
  ///
  /// After a failed sync of a file, callers still read its unsynced changes, but no later sync
  /// makes these changes durable. Linux behaves in the same way.
  ///
  /// - Parameters:
  ///   - operation: Kind of the call that fails.
  ///   - count: Number of the call among the next ones of this kind; 1 is the next call.
  ///   - error: Error that the call throws.
  ///   - hasEffect: Whether the call makes its change before it throws, as a rename on NFS can.
  package func fail(
    _ operation: Operation,
    at count: Int = 1,
    with error: FileError,
    hasEffect: Bool = false
  ) {
    precondition(count > 0, "call number \(count) is not positive")
    let outcome: InMemoryFaults.Outcome = hasEffect ? .failsLate(error) : .fails(error)
    tree.withLock { $0.faults.plan(operation, at: count, outcome) }
  }

  /// Number of calls so far that change something or make it durable, including failed calls.
  package var changeCount: Int { tree.withLock { $0.faults.changeCount } }

  /// Makes the power fail during a later call that changes something or makes it durable.
  ///
  /// That call and all later ones throw. Its change may survive the crash; a sync has no effect.
  /// ``crash(_:)`` switches the power on again.
  ///
  /// - Parameter count: Number of the call among the next ones that ``changeCount`` counts; 1 is
  ///   the next call.
  package func losePower(at count: Int) {
    precondition(count > 0, "call number \(count) is not positive")
    tree.withLock { $0.faults.planPowerOff(after: count - 1) }
  }

  /// Makes the next sync report success, although its changes never become durable.
  package func loseNextSync() { tree.withLock { $0.faults.losesNextSync = true } }

  /// Cancels the planned faults that have not happened yet.
  package func cancelFaults() { tree.withLock { $0.faults.cancel() } }

  /// Whether a planned power failure has happened.
  package var hasLostPower: Bool { tree.withLock { $0.faults.isOff } }

  /// Whether a planned error was thrown since the last crash.
  package var hasFailed: Bool { tree.withLock { $0.faults.hasFailed } }

  /// Returns a copy of the file system as the next process finds it after this one was killed.
  ///
  /// All changes are visible, but those that were not synced can still be lost in a crash.
  package func afterKill() -> InMemoryFileSystem {
    var copy = tree.withLock { $0 }
    copy.locks.releaseAll()
    copy.faults.restorePower()
    return InMemoryFileSystem(copy)
  }

  /// Simulates a power failure that loses all changes that are not durable.
  package func crash() { crash { $0.answerCount - 1 } }

  /// Simulates a power failure that loses a selection of the changes that are not durable.
  ///
  /// - Parameter answer: Decides which changes survive. The questions come in the order in which
  ///   the files and directories were created, and for each of them in the order of its changes.
  package func crash(_ answer: CrashChoice.Answer) {
    var crashed = tree.withLock { $0 }
    crashed.crash(answer)
    tree.withLock { $0 = crashed }
  }

  /// Returns a copy of the file system after a crash; this file system does not change.
  package func crashed(_ answer: CrashChoice.Answer) -> InMemoryFileSystem {
    var crashed = tree.withLock { $0 }
    crashed.crash(answer)
    return InMemoryFileSystem(crashed)
  }
}

/// A lock of an ``InMemoryFileSystem``.
private final class InMemoryLock: FileLock {
  let token: Int
  let system: InMemoryFileSystem

  init(token: Int, system: InMemoryFileSystem) {
    self.token = token
    self.system = system
  }

  deinit { unlock() }

  func unlock() { system.unlock(token) }
}

/// An open file of an ``InMemoryFileSystem``; it stays usable after the file is removed.
private struct InMemoryFile: ReadableFile, WritableFile {
  let path: String
  let node: Int
  let byteCount: Int
  let system: InMemoryFileSystem

  func read(
    at offset: Int,
    into buffer: inout [UInt8],
    from start: Int,
    byteCount wanted: Int
  ) throws(FileError) -> Int {
    precondition(
      offset >= 0 && start >= 0 && wanted >= 0 && start <= buffer.count - wanted,
      "\(wanted) bytes from \(start) do not fit a buffer of \(buffer.count)"
    )
    let found = try system.inspect(.read, path) { tree in
      tree.bytes(of: node, at: offset, byteCount: wanted)
    }
    buffer.replaceSubrange(start..<(start + found.count), with: found)
    return found.count
  }

  func nextData(from offset: Int) throws(FileError) -> Range<Int>? {
    let found = try system.inspect(.read, path) { tree in tree.data(of: node, from: offset) }
    return found.flatMap { $0.lowerBound < byteCount ? $0.clamped(to: 0..<byteCount) : nil }
  }

  func write(_ bytes: [UInt8], at offset: Int) throws(FileError) {
    precondition(offset >= 0, "write at offset \(offset)")
    try system.change(.write, path) { tree in
      tree.withFile(node) { $0.write(bytes, at: offset) }
    }
  }

  func truncate(to byteCount: Int) throws(FileError) {
    precondition(byteCount >= 0, "truncate to \(byteCount) bytes")
    try system.change(.truncate, path) { tree in
      tree.withFile(node) { $0.resize(to: byteCount) }
    }
  }

  func sync() throws(FileError) { try sync { $0.sync() } }

  func syncData() throws(FileError) { try sync { $0.syncData() } }

  private func sync(_ body: (inout InMemoryFileNode) -> Void) throws(FileError) {
    let node = node
    try system.sync(path, ifRefused: { tree in tree.withFile(node) { $0.failSync() } }) { tree in
      tree.withFile(node, body)
    }
  }
}

extension InMemoryFileSystem {
  /// A kind of call that can be made to fail.
  package enum Operation: String, CaseIterable, Sendable {
    /// Reading the type, size, details or lock holders of a path.
    case status
    /// Listing a directory.
    case list
    /// Opening a file, also for writing.
    case open
    /// Reading from a file.
    case read
    /// Locking a file.
    case lock
    /// Creating a file or directory.
    case create
    /// Writing to a file.
    case write
    /// Truncating or extending a file.
    case truncate
    /// Syncing a file or directory.
    case sync
    /// Renaming a file or directory.
    case rename
    /// Removing a file or directory.
    case remove

    /// Whether the call changes something or makes a change durable.
    package var isChange: Bool {
      switch self {
      case .status, .list, .open, .read, .lock: false
      case .create, .write, .truncate, .sync, .rename, .remove: true
      }
    }
  }
}
