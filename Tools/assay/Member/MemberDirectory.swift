internal import AssayKit
internal import ByteCoding
internal import DataDirAdvice
internal import DataDirCheck
internal import DataDirReading
internal import DataDirWriting
internal import Environment
internal import SystemIO

/// The files of a member that is being replaced.
struct MemberDirectory {
  /// The data directory.
  let root: String
  /// The directory of `--wal-dir`; nil if the log is in the data directory.
  let log: String?
  /// The file system with both directories.
  let files: any WritableFileSystem

  /// The database, or the empty directory in its place that keeps etcd from starting.
  var database: String { root + "/member/snap/db" }
  /// The file with the notes of the replacement.
  var notes: NotesFile<ReplacementNotes> { ReplacementNotes.file(in: root, on: files) }

  /// Returns where the parts are; nil if the directory has no member.
  func layout() throws -> DataDirLayout? {
    guard try files.exists(root + "/member") else { return nil }
    guard try files.status(root + "/member").kind == .directory else {
      throw Refusal(
        reason: "\(shown(root))/member is a file, as in an unfinished exchange; --yes finishes that"
      )
    }
    return try DataDirLayout(root, walDirectory: log, on: files)
  }

  /// Returns whether the old files are set aside, and etcd is not yet allowed to start.
  func isSetAside() throws -> Bool {
    try layout() != nil && files.exists(database)
      && files.status(database).kind == .directory
  }

  /// Returns whether a server has the database open.
  func isInUse() throws -> Bool { try layout()?.isDatabaseLocked(on: files) == true }

  /// Verifies the files that are still in place; nil if there are none.
  func report(progress: any ProgressSink) throws -> TargetReport? {
    guard try layout() != nil else { return nil }
    let readable = SectorSkippingFileSystem(files)
    let verifier = Verifier(readable, runner: ThreadRunner(), progress: progress)
    guard try isSetAside() else { return try verifier.verify(root, walDirectory: log) }
    // An earlier `set-aside` without --wal-dir has left this WAL in place.
    guard let log, try !WALDirectory(fileSystem: readable, path: log).segments.isEmpty else {
      return nil
    }
    return try verifier.verify(log)
  }

  /// Throws if the files cannot be set aside; `asWhole` is for a product that moves the data directory.
  func requireMovable(asWhole: Bool) throws {
    if asWhole {
      return try MemberExchange.requireNoMountPoint(try files.realPath(root), on: files)
    }
    if let layout = try layout() { try MemberExchange.requireMovable(layout, on: files) }
  }

  /// Sets the old files aside; returns where they are.
  func setAside() throws -> [String] {
    if try layout() == nil {
      try files.createDirectory(root + "/member")
      if let owner = try files.details(root) {
        try files.setOwnership(of: root + "/member", to: owner)
      }
    }
    let layout = try DataDirLayout(root, walDirectory: log, on: files)
    let old = try MemberExchange.setAside(layout, on: files)
    return [old.member, old.log].compactMap { $0?.oldPath }
  }

  /// Lets etcd start on the directory whose files are set aside.
  func allowStart() throws {
    try files.remove(database)
    try files.syncDirectory(database.parentDirectory)
  }
}
