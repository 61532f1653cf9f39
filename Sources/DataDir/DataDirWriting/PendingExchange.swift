package import ByteCoding
internal import DataDirReading
package import Environment

/// The renames that put a new `member` in place, and a note by which a later run finishes them.
///
/// The note lies in the new directory until the last step. So after a kill at any moment, the names
/// alone tell what is left to do:
///
///     member     member.new   a later run
///     old        new          deletes the new files: etcd may have run on the old ones since
///     a file     new          exchanges the WAL under --wal-dir, and then `member`
///     missing    new          the same; only if the file system cannot exchange two names
///     new        old          gives the old files their name
///
/// That file keeps etcd from starting on the database of one side and the WAL of the other.
package struct PendingExchange {
  /// A directory, and the names of its new and its old contents beside it.
  struct Part {
    /// Its path, behind any symbolic link.
    fileprivate(set) var path: String
    fileprivate var newSuffix: String
    fileprivate var oldSuffix: String

    var new: String { path + newSuffix }
    var old: String { path + oldSuffix }

    /// Creates it from three paths, of which the others begin with the first.
    init(_ path: String, new: String, old: String) {
      self.path = path
      (newSuffix, oldSuffix) = (String(new.trimmingPrefix(path)), String(old.trimmingPrefix(path)))
    }
  }

  private var member: Part
  private var isOldKept: Bool
  /// What the caller calls the new files, to know them again; may be empty.
  var label = ""
  /// The WAL under `--wal-dir`; nil if it is in `member`.
  var log: Part?
  /// New directories to which `wal` or `snap` of the new `member` link.
  var linkedPaths: [String] = []

  /// Where the new `member` is until it is in place, and then the old one for a moment.
  package var newPath: String { member.new }
  /// Where the file that stops etcd is written, and then the old `member` is for a moment.
  private var stopPath: String { member.new + ".stop" }

  init(_ member: Part, isOldKept: Bool) { (self.member, self.isOldKept) = (member, isOldKept) }

  /// Writes the note into the new `member`, before that gets its name.
  func write(into directory: String, on files: any WritableFileSystem) throws(FileError) {
    var writer = JSONWriter()
    writer.value(json)
    try files.createFile(Self.note(in: directory), writer.bytes + [0x0A])
  }

  private static func note(in directory: String) -> String {
    directory + "/" + DataDirLayout.exchangeNoteName
  }

  // MARK: A later run

  /// Finds the note in a data directory, or in its `member`; nil if no exchange is unfinished.
  ///
  /// - Throws: `FileError`, also if the note is damaged or was written for another path.
  package init?(in given: String, on files: any FileSystem) throws(FileError) {
    guard let member = try Self.member(at: given.trimmingSlashes, on: files) else { return nil }
    let (folder, name) = (member.parentDirectory, member.split(separator: "/").last ?? "")
    let suffixes = try files.list(folder).filter { $0.status.kind == .directory }.map(\.name)
      .filter { $0 == name || $0.hasPrefix(name + ".new") }.map { String($0.dropFirst(name.count)) }
    for suffix in suffixes where try files.exists(Self.note(in: member + suffix)) {
      let path = Self.note(in: member + suffix)
      let bytes = try files.contents(of: path, byteCountMax: 1 << 20)
      guard case .success(let json) = Result(catching: { try JSONValue(parsing: bytes.rawSpan) }),
        var found = Self(json: json)
      else { throw .failed(path: path, operation: "read", reason: "it is damaged") }
      // The caller may have named the new directory itself.
      guard found.member.path.split(separator: "/").last == name,
        ["", found.member.newSuffix].contains(suffix)
      else { continue }
      // A copy of the data directory must not move the WAL of the original.
      guard found.member.path == member || found.log == nil && found.linkedPaths.isEmpty else {
        let reason = "it is about \(shown(found.member.path)); finish the exchange under that path"
        throw .failed(path: path, operation: "read", reason: reason)
      }
      found.member.path = member
      self = found
      return
    }
    return nil
  }

  /// Returns the real path of the `member` that a path has or is; nil if the path is no directory.
  private static func member(at path: String, on files: any FileSystem) throws(FileError) -> String?
  {
    var member = path
    if try files.isDirectory(path) {
      let (hasMember, hasSnap) = (
        try files.exists(path + "/member"), try files.exists(path + "/snap")
      )
      if hasMember || !hasSnap { member += "/member" }
    } else {
      guard path.split(separator: "/").last == "member", try files.exists(path.parentDirectory)
      else {
        return nil
      }
    }
    return try files.exists(member)
      ? files.realPath(member) : files.realPath(member.parentDirectory) + "/member"
  }

  /// Keeps other runs from changing a member, also if it has no database to lock.
  static func lock(_ member: String, on files: any WritableFileSystem) throws(FileError)
    -> any FileLock
  {
    do {
      return try files.lockDirectory(member.parentDirectory)
    } catch {
      guard case .locked(let path) = error else { throw error }
      throw .failed(path: path, operation: "lock", reason: "another run of assay is changing it")
    }
  }

  /// Finishes the exchange that a killed run has left in a data directory.
  ///
  /// - Returns: Where everything is; nil if there was none, or if the old files had not moved yet.
  /// - Throws: `FileError`.
  package static func finish(in path: String, on files: any WritableFileSystem) throws(FileError)
    -> ReplacedMember?
  {
    guard let seen = try Self(in: path, on: files) else { return nil }
    let lock = try lock(seen.member.path, on: files)
    defer { lock.unlock() }
    guard let pending = try Self(in: path, on: files) else { return nil }
    if try pending.isInPlace(on: files) { return try pending.carryOut(on: files) }
    let member = pending.member
    if try !files.exists(member.old), try !files.isDirectory(pending.stopPath) {
      try pending.discard(on: files)
      return nil
    }
    guard try !files.isDirectory(member.path) else {
      let reason =
        "an interrupted run has moved the old files to \(shown(member.old)), so etcd may have made "
        + "this directory without data. Stop etcd, move it away, and run the command again; to keep "
        + "it, delete \(shown(member.new))"
      throw .failed(path: member.path, operation: "replace", reason: reason)
    }
    return try pending.carryOut(on: files)
  }

  /// Whether `member` has the new files already.
  package func isInPlace(on files: any FileSystem) throws(FileError) -> Bool {
    try files.isDirectory(member.path) ? files.exists(Self.note(in: member.path)) : false
  }

  // MARK: Steps

  /// Deletes the new files, and last of all their note.
  func discard(on files: any WritableFileSystem) throws(FileError) {
    if try files.exists(stopPath) { try files.remove(stopPath) }
    for path in linkedPaths + [log?.new, member.new].compactMap({ $0 }) {
      try StagedOutput.withdraw(path, on: files)
    }
  }

  /// Takes the steps that are left.
  func carryOut(on files: any WritableFileSystem) throws(FileError) -> ReplacedMember {
    if try !isInPlace(on: files) {
      if let log {
        try keepServersOut(on: files)
        try exchangeLog(log, on: files)
      }
      try replaceMember(by: member.new, else: log == nil ? member.old : stopPath, on: files)
    }
    try clear(member.new, on: files)
    try clear(stopPath, on: files)
    try files.remove(Self.note(in: member.path))
    try files.syncDirectory(member.path)
    var result = ReplacedMember(
      member: try .init(member, on: files),
      linkedPaths: linkedPaths,
      isOldKept: isOldKept,
      label: label
    )
    if let log { result.log = try .init(log, on: files) }
    return result
  }

  /// Puts a file in the place of the old `member`.
  private func keepServersOut(on files: any WritableFileSystem) throws(FileError) {
    if try files.exists(member.path) ? files.isDirectory(member.path) : true {
      if try !files.exists(stopPath) {
        let text =
          "This file keeps etcd from starting while assay exchanges `member` and the WAL.\n"
          + "If that was interrupted, run the same command again.\n"
        try files.createFile(stopPath, Array(text.utf8))
        try files.syncDirectory(stopPath.parentDirectory)
      }
      try replaceMember(by: stopPath, else: member.old, on: files)
    }
    try clear(stopPath, on: files)
  }

  private func exchangeLog(_ log: Part, on files: any WritableFileSystem) throws(FileError) {
    guard try files.exists(log.new) else { return }
    if try !files.exists(log.old) { try Self.rename(log.path, to: log.old, on: files) }
    try Self.rename(log.new, to: log.path, on: files)
  }

  /// Exchanges `member` with another name; if the file system cannot, it first moves it aside.
  private func replaceMember(by path: String, else aside: String, on files: any WritableFileSystem)
    throws(FileError)
  {
    if try files.exists(member.path) {
      if case .success = Result(catching: { try files.exchange(path, with: member.path) }) {
        return try files.syncDirectory(path.parentDirectory)
      }
      try files.rename(member.path, to: aside)
    }
    try Self.rename(path, to: member.path, on: files)
  }

  /// Frees a name that an exchange has given to the old `member`, or to the file that stops etcd.
  private func clear(_ path: String, on files: any WritableFileSystem) throws(FileError) {
    if try files.isDirectory(path) { return try Self.rename(path, to: member.old, on: files) }
    guard try files.exists(path) else { return }
    try files.remove(path)
    try files.syncDirectory(path.parentDirectory)
  }

  private static func rename(_ path: String, to new: String, on files: any WritableFileSystem)
    throws(FileError)
  {
    try files.rename(path, to: new)
    try files.syncDirectory(new.parentDirectory)
  }
}

extension PendingExchange: JSONRecord {
  package static var blank: Self { Self(.blank, isOldKept: true) }

  package mutating func visit(_ fields: inout JSONFields) {
    fields("member", &member)
    fields("wal", &log)
    fields("linked", &linkedPaths)
    fields("isOldKept", &isOldKept)
    fields("label", &label)
    fields.require(!member.path.isEmpty && linkedPaths.allSatisfy { $0.contains(".new") })
  }
}

extension PendingExchange.Part: JSONRecord {
  static var blank: Self { Self("", new: "", old: "") }

  mutating func visit(_ fields: inout JSONFields) {
    fields("path", &path)
    fields("new", &newSuffix)
    fields("old", &oldSuffix)
    fields.require(
      newSuffix.hasPrefix(".new") && oldSuffix.hasPrefix(".")
        && !(newSuffix + oldSuffix).contains("/")
    )
  }
}
