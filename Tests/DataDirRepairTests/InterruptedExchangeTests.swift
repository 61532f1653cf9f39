import DataDirCheck
import DataDirReading
import DataDirWriting
import Environment
import Synchronization
import SystemIO
import TestRunning
import Testing
import ToolDriver

/// The real disk, on which no name changes any more after some changes, as if `assay` was killed.
private final class KilledDisk: WritableFileSystem {
  private let disk = DiskFileSystem()
  private let changesLeft: Mutex<Int>
  /// Whether two names can be exchanged in one step, which NFS cannot do.
  private let canExchange: Bool

  init(after count: Int, canExchange: Bool) {
    changesLeft = Mutex(count)
    self.canExchange = canExchange
  }

  var isKilled: Bool { changesLeft.withLock { $0 < 0 } }

  private func live() throws(FileError) -> DiskFileSystem {
    changesLeft.withLock { $0 -= 1 }
    guard !isKilled else { throw .failed(path: "", operation: "change", reason: "killed") }
    return disk
  }

  func rename(_ source: String, to target: String) throws(FileError) {
    try live().rename(source, to: target)
  }
  func exchange(_ first: String, with second: String) throws(FileError) {
    guard canExchange else { throw .failed(path: first, operation: "exchange", reason: "no") }
    try live().exchange(first, with: second)
  }
  func remove(_ path: String) throws(FileError) { try live().remove(path) }
  func create(_ path: String) throws(FileError) -> any WritableFile { try live().create(path) }
  func createDirectory(_ path: String) throws(FileError) { try live().createDirectory(path) }

  func status(_ path: String) throws(FileError) -> FileStatus { try disk.status(path) }
  func details(_ path: String) throws(FileError) -> FileDetails? { try disk.details(path) }
  func list(_ path: String) throws(FileError) -> [DirectoryEntry] { try disk.list(path) }
  func open(_ path: String) throws(FileError) -> any ReadableFile { try disk.open(path) }
  func syncDirectory(_ path: String) {}
  func realPath(_ path: String) throws(FileError) -> String { try disk.realPath(path) }
  func createLink(_ path: String, to target: String) throws(FileError) {
    try disk.createLink(path, to: target)
  }
  func openForWriting(_ path: String) throws(FileError) -> any WritableFile {
    try disk.openForWriting(path)
  }
  func lock(_ path: String, _ mode: LockMode) throws(FileError) -> any FileLock {
    try disk.lock(path, mode)
  }
  func lockDirectory(_ path: String) throws(FileError) -> any FileLock {
    try disk.lockDirectory(path)
  }
}

/// Each file of the member has the text `old`, and each that replaces it the text `new`.
@Suite(.deadline)
struct `an exchange of member` {
  enum Layout: CaseIterable { case plain, outerLog, linkedLog }

  private struct Member {
    private static let segment = "/0000000000000000-0000000000000000.wal"

    let scratch: Scratch
    let layout: Layout
    var root: String { scratch.path("d") }
    private var log: String { layout == .outerLog ? "the wal" : "d/member/wal" }

    init(_ layout: Layout) throws {
      (scratch, self.layout) = (try Scratch(), layout)
      let real = layout == .plain ? log : "the wal"
      let old = Array("old".utf8)
      _ = try scratch.write(["d/member/snap/db": old, real + Self.segment: old], below: ".")
      if layout == .linkedLog {
        try DiskFileSystem().createLink(scratch.path(log), to: scratch.path(real))
      }
    }

    func parts() throws -> DataDirLayout {
      try DataDirLayout(
        root,
        walDirectory: layout == .outerLog ? scratch.path(log) : nil,
        on: DiskFileSystem()
      )
    }

    func exchange(
      on disk: some WritableFileSystem,
      asRead read: DirectoryState? = nil,
      meanwhile: () throws -> Void = {}
    ) throws {
      let exchange = try MemberExchange(try parts(), asRead: read, keptAs: "old", on: disk)
      defer { exchange.unlock() }
      let wal = exchange.logPath ?? exchange.path + "/wal"
      for folder in [exchange.path + "/snap", wal] where try !disk.exists(folder) {
        try disk.createDirectory(folder)
      }
      for path in [exchange.path + "/snap/db", wal + Self.segment] {
        try disk.create(path).write(Array("new".utf8), at: 0)
      }
      _ = try exchange.complete { _ in try meanwhile() }
    }

    /// The texts of the database and the WAL that etcd would open; nil if it finds no directory.
    func texts(suffix: String = "") throws -> String? {
      let member = "d/member" + suffix
      guard
        try DiskFileSystem().list(root).contains(where: {
          "d/" + $0.name == member && $0.status.kind == .directory
        })
      else { return nil }
      let wal = layout == .outerLog ? log + suffix : member + "/wal"
      return try scratch.text(member + "/snap/db") + scratch.text(wal + Self.segment)
    }

    /// The names beside the directories, without the folders of outputs that were never complete.
    func names() throws -> [String] {
      try [scratch.path, root, root + "/member"].flatMap {
        try DiskFileSystem().list($0).map(\.name)
      }
      .filter { !$0.contains(StagedOutput.partialSuffix) }
    }
  }

  @Test(arguments: Layout.allCases, [true, false])
  func `after a kill at any change, and another one, the next run ends as an undisturbed one`(
    layout: Layout,
    canExchange: Bool
  ) throws {
    let model = try Member(layout)
    try model.exchange(on: DiskFileSystem())
    var finishedCount = 0
    for count in 0... {
      let (member, disk) = (try Member(layout), KilledDisk(after: count, canExchange: canExchange))
      _ = try? member.exchange(on: disk)
      guard disk.isKilled else { break }
      for again in 0... {
        // etcd never finds a mix; it finds no `member` only where names cannot be exchanged.
        let texts = try member.texts()
        #expect([nil, "oldold", "newnew"].contains(texts), "\(count), \(again)")
        #expect(try !canExchange || DiskFileSystem().exists(member.root + "/member"))
        #expect(texts != nil || layout == .outerLog || !canExchange)
        let disk = KilledDisk(after: again, canExchange: canExchange)
        if (try? PendingExchange.finish(in: member.root, on: disk)) != nil { finishedCount += 1 }
        if !disk.isKilled { break }
      }
      if try member.texts() == "oldold" { try member.exchange(on: DiskFileSystem()) }
      #expect(
        try member.texts() == "newnew" && member.texts(suffix: ".old") == "oldold",
        "\(count)"
      )
      #expect(try member.names() == model.names(), "\(count)")
    }
    #expect(finishedCount > 0)
  }

  /// Returns a member whose exchange was killed at the first moment that has some texts.
  private func killed(_ layout: Layout, canExchange: Bool = true, at texts: String?) throws
    -> Member
  {
    for count in 0..<100 {
      let member = try Member(layout)
      _ = try? member.exchange(on: KilledDisk(after: count, canExchange: canExchange))
      if try member.texts() == texts, try DiskFileSystem().exists(member.root + "/member.new") {
        return member
      }
    }
    throw FileError.notFound(path: "such a moment")
  }

  @Test func `new files that were not in place yet never replace what etcd has written since`()
    throws
  {
    let member = try killed(.plain, at: "oldold")
    try member.scratch.write(Array("later".utf8), to: "d/member/snap/db")
    #expect(try PendingExchange.finish(in: member.root, on: DiskFileSystem()) == nil)
    #expect(try member.texts() == "laterold" && !member.names().contains("member.new"))
  }

  @Test func `a member that etcd has made between two renames is neither trusted nor replaced`()
    throws
  {
    let member = try killed(.plain, canExchange: false, at: nil)
    try DiskFileSystem().createDirectory(member.root + "/member")
    let error = #expect(throws: FileError.self) {
      try PendingExchange.finish(in: member.root, on: DiskFileSystem())
    }
    #expect(error?.message.contains("member.old") == true)
    #expect(
      try member.texts(suffix: ".old") == "oldold" && member.texts(suffix: ".new") == "newnew"
    )
  }

  @Test func `a copy of an unfinished directory does not move the WAL of the original`() throws {
    let member = try killed(.outerLog, at: nil)
    let (copy, names) = (
      try member.scratch.copy(of: member.root, as: "copy"),
      try DiskFileSystem().list(member.scratch.path)
    )
    #expect(throws: FileError.self) { try PendingExchange.finish(in: copy, on: DiskFileSystem()) }
    #expect(try DiskFileSystem().list(member.scratch.path) == names)
  }

  @Test(arguments: Layout.allCases, [true, false])
  func `files that were written after they were read are not replaced`(layout: Layout, isLate: Bool)
    throws
  {
    let member = try Member(layout)
    let (read, names) = (
      try DirectoryState(member.parts(), on: DiskFileSystem()), try member.names()
    )
    func write() throws { try member.scratch.write(Array("later".utf8), to: "d/member/snap/db") }
    if !isLate { try write() }
    let error = #expect(throws: FileError.self) {
      try member.exchange(on: DiskFileSystem(), asRead: read) { if isLate { try write() } }
    }
    #expect(error?.message.contains("since it was read") == true)
    #expect(try member.texts() == "laterold" && member.names() == names)
  }

  @Test func `a second run is refused, also without a database to lock`() throws {
    let member = try Member(.plain)
    try DiskFileSystem().remove(member.root + "/member/snap/db")
    try member.exchange(on: DiskFileSystem()) {
      let error = #expect(throws: FileError.self) { try member.exchange(on: DiskFileSystem()) }
      #expect(error?.message.contains("another run") == true)
    }
    #expect(try member.texts() == "newnew")
  }
}
