internal import ByteCoding
package import Environment
internal import Synchronization
internal import SystemIO

/// A file system that measures the writes and syncs of a member.
package struct MeasuredFileSystem: WritableFileSystem {
  /// The times.
  package let times = DiskTimes()
  private let files: any WritableFileSystem
  private let logDirectory: String?
  private let syncs: Bool

  /// Measures another file system.
  ///
  /// - Parameters:
  ///   - files: The other file system.
  ///   - logDirectory: Directory of the log, if its name is not `wal`.
  ///   - syncs: Whether files are synced; false for `--unsafe-no-fsync`.
  package init(_ files: any WritableFileSystem, logDirectory: String? = nil, syncs: Bool = true) {
    (self.files, self.logDirectory, self.syncs) = (files, logDirectory, syncs)
  }

  private func measured(_ file: any WritableFile, _ path: String) -> any WritableFile {
    let file = syncs ? file : UnsyncedFile(file: file)
    let name = path.split(separator: "/").last ?? ""
    if name == "db" { return MeasuredDatabase(file, times) }
    if path.contains((logDirectory ?? "/wal") + "/") {
      return MeasuredFile(file, times, syncs: \.logSyncs, isLog: true)
    }
    if name.contains(".snap.db") { return MeasuredFile(file, times, syncs: \.databaseSyncs) }
    if name.contains(".snap") { return MeasuredFile(file, times, syncs: \.snapshotSyncs) }
    return file
  }

  package func create(_ path: String) throws(FileError) -> any WritableFile {
    measured(try files.create(path), path)
  }

  package func openForWriting(_ path: String) throws(FileError) -> any WritableFile {
    measured(try files.openForWriting(path), path)
  }
}

// Calls that are not measured.
extension MeasuredFileSystem {
  package func status(_ path: String) throws(FileError) -> FileStatus { try files.status(path) }

  package func list(_ path: String) throws(FileError) -> [DirectoryEntry] { try files.list(path) }

  package func open(_ path: String) throws(FileError) -> any ReadableFile { try files.open(path) }

  package func details(_ path: String) throws(FileError) -> FileDetails? { try files.details(path) }

  package func lockHolders(of path: String) throws(FileError) -> [LockHolder] {
    try files.lockHolders(of: path)
  }

  package func createDirectory(_ path: String) throws(FileError) {
    try files.createDirectory(path)
  }

  package func rename(_ source: String, to target: String) throws(FileError) {
    try files.rename(source, to: target)
  }

  package func exchange(_ first: String, with second: String) throws(FileError) {
    try files.exchange(first, with: second)
  }

  package func link(_ file: String, as name: String) throws(FileError) {
    try files.link(file, as: name)
  }

  package func syncDirectory(_ path: String) throws(FileError) { try files.syncDirectory(path) }

  package func setOwnership(of path: String, to details: FileDetails) throws(FileError) {
    try files.setOwnership(of: path, to: details)
  }

  package func remove(_ path: String) throws(FileError) { try files.remove(path) }

  package func lock(_ path: String, _ mode: LockMode) throws(FileError) -> any FileLock {
    try files.lock(path, mode)
  }
}

/// A file whose syncs do nothing.
private struct UnsyncedFile: WritableFile {
  let file: any WritableFile

  func write(_ bytes: [UInt8], at offset: Int) throws(FileError) {
    try file.write(bytes, at: offset)
  }

  func write(_ bytes: RawSpan, at offset: Int) throws(FileError) {
    try file.write(bytes, at: offset)
  }

  func truncate(to byteCount: Int) throws(FileError) { try file.truncate(to: byteCount) }
  func allocate(byteCount: Int) throws(FileError) { try file.allocate(byteCount: byteCount) }
  func sync() {}
  func syncData() {}
}

/// A file whose syncs are measured, and its writes if it belongs to the log.
private struct MeasuredFile: WritableFile {
  private let file: any WritableFile
  private let times: DiskTimes
  private let syncs: any WritableKeyPath<DiskTimes.Values, Histogram> & Sendable
  private let isLog: Bool

  init(
    _ file: any WritableFile,
    _ times: DiskTimes,
    syncs: any WritableKeyPath<DiskTimes.Values, Histogram> & Sendable,
    isLog: Bool = false
  ) {
    (self.file, self.times, self.syncs, self.isLog) = (file, times, syncs, isLog)
  }

  func write(_ bytes: [UInt8], at offset: Int) throws(FileError) {
    let watch = Stopwatch()
    try file.write(bytes, at: offset)
    noteWrite(bytes.count, watch)
  }

  func write(_ bytes: RawSpan, at offset: Int) throws(FileError) {
    let watch = Stopwatch()
    try file.write(bytes, at: offset)
    noteWrite(bytes.byteCount, watch)
  }

  private func noteWrite(_ byteCount: Int, _ watch: Stopwatch) {
    guard isLog else { return }
    let seconds = watch.seconds
    times.note {
      $0.logWrites.add(seconds)
      $0.logByteCount += UInt64(byteCount)
    }
  }

  func truncate(to byteCount: Int) throws(FileError) { try file.truncate(to: byteCount) }

  func allocate(byteCount: Int) throws(FileError) { try file.allocate(byteCount: byteCount) }

  func startWriteback() { file.startWriteback() }

  func sync() throws(FileError) {
    let watch = Stopwatch()
    try file.sync()
    noteSync(watch)
  }

  func syncData() throws(FileError) {
    let watch = Stopwatch()
    try file.syncData()
    noteSync(watch)
  }

  private func noteSync(_ watch: Stopwatch) {
    let seconds = watch.seconds
    times.note { $0[keyPath: syncs].add(seconds) }
  }
}

/// The member's database, whose commits are measured.
///
/// A commit writes pages and syncs, then writes a meta page and syncs again.
private final class MeasuredDatabase: WritableFile {
  private let file: any WritableFile
  private let times: DiskTimes
  private let commit = Mutex(Commit())

  private struct Commit {
    /// Runs since the first write.
    var watch: Stopwatch?
    var hasMeta = false
  }

  init(_ file: any WritableFile, _ times: DiskTimes) { (self.file, self.times) = (file, times) }

  func write(_ bytes: [UInt8], at offset: Int) throws(FileError) {
    try write(bytes.rawSpan, at: offset)
  }

  func write(_ bytes: RawSpan, at offset: Int) throws(FileError) {
    let isMeta = offset == 0 || offset == bytes.byteCount && Self.isMeta(bytes)
    commit.withLock {
      if $0.watch == nil { $0.watch = Stopwatch() }
      if isMeta { $0.hasMeta = true }
    }
    try file.write(bytes, at: offset)
  }

  /// Whether the flags of a page say that it is a meta page.
  ///
  /// > Source: formats.md §5.1.
  private static func isMeta(_ page: RawSpan) -> Bool {
    page.byteCount >= 16 && page.byte(at: 8) == 4
  }

  func truncate(to byteCount: Int) throws(FileError) { try file.truncate(to: byteCount) }

  func allocate(byteCount: Int) throws(FileError) { try file.allocate(byteCount: byteCount) }

  func sync() throws(FileError) {
    try file.sync()
    noteSync()
  }

  func syncData() throws(FileError) {
    try file.syncData()
    noteSync()
  }

  private func noteSync() {
    let seconds = commit.withLock { commit -> Double? in
      guard commit.hasMeta, let watch = commit.watch else { return nil }
      commit = Commit()
      return watch.seconds
    }
    if let seconds { times.note { $0.commits.add(seconds) } }
  }
}
