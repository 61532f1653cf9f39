internal import BoltFormat
internal import DataDirCheck
package import Environment
internal import FileImages
internal import Findings
internal import SchemaFormat
internal import Synchronization

/// Files that are changed or replaced as a whole (family D).
extension DamageRecipe {
  private static let database = "member/snap/db"

  /// Damage to whole files.
  package static let files: [DamageRecipe] = [
    DamageRecipe(.textMode, .error, "the database was transferred in text mode") {
      (files: inout [String: [UInt8]]) in
      files[database] = files[database]?.flatMap { $0 == 10 ? [13, 10] : [$0] }
    },
    DamageRecipe(.otherProgram, .error, "a raft.db of consul replaces the database") {
      (files: inout [String: [UInt8]]) in
      let buckets = ["logs", "conf"].map { BoltImage.Bucket($0, [("a", [1])]) }
      files[database] = BoltImage(buckets: buckets).encoded()
    },
    DamageRecipe(.otherFormat, .error, "the database is compressed") {
      (files: inout [String: [UInt8]]) in
      files[database] = [0x28, 0xB5, 0x2F, 0xFD] + [UInt8](repeating: 9, count: 9000)
    },
    DamageRecipe(.tornCopy, .error, "a backup was copied while a server wrote to it", .backup) {
      files in
      files[backupName] = tornCopy()
    },
  ]

  /// A copy of a database with old meta pages, and with pages of two later commits.
  private static func tornCopy() -> [UInt8] {
    var image = MemberImage().databaseImage
    for place in image.buckets.indices where image.buckets[place].name == Array("key".utf8) {
      image.buckets[place].storage = .pages
    }
    image.freeLeaves = [90, 91].map { (index: UInt8) in
      let pair = LeafItem(key: Array("consistent_index".utf8), value: [0, 0, 0, 0, 0, 0, 0, index])
      return [
        LeafItem(
          flags: LeafElement.bucketFlag,
          key: Array("meta".utf8),
          value: BucketHeader.inlineValue([pair])
        )
      ]
    }
    var editor = BoltImageEditor(image)
    // The first page of rows now belongs to another tree.
    editor.patch(2, at: 0, [77])
    return editor.bytes
  }
}

/// A problem with the files of a healthy member that is not in their contents.
package struct FileRecipe: Sendable {
  /// Id of the catalogue, such as `D1`.
  package let id: String
  /// Description of the problem.
  package let name: String
  /// Creates the problem.
  ///
  /// The returned locks must be held while the files are checked.
  package let prepare: @Sendable (InMemoryFileSystem) throws(FileError) -> [any FileLock]

  /// Every recipe; D3 needs a ``ChangingFileSystem`` instead.
  package static let all = [
    FileRecipe(id: "D1", name: "the database belongs to root") { files in
      for path in ["", "member", "member/wal", "member/snap"] {
        files.setOwner(of: path, 998, 998, permissions: 0o700)
      }
      return []
    },
    FileRecipe(id: "D2", name: "a server has the database open") { (files) throws(FileError) in
      [try files.lock("member/snap/db")]
    },
  ]
}

/// A file system whose files change whenever the database is opened.
package struct ChangingFileSystem: FileSystem {
  private let inner: InMemoryFileSystem
  private let change: @Sendable (Int) throws(FileError) -> Void
  private let openCount = Counter()

  /// Wraps a file system.
  ///
  /// - Parameters:
  ///   - inner: The files.
  ///   - change: Changes the files; called with the number of times that the database was opened,
  ///     this one included.
  package init(
    _ inner: InMemoryFileSystem,
    _ change: @escaping @Sendable (Int) throws(FileError) -> Void
  ) {
    self.inner = inner
    self.change = change
  }

  package func status(_ path: String) throws(FileError) -> FileStatus { try inner.status(path) }
  package func list(_ path: String) throws(FileError) -> [DirectoryEntry] { try inner.list(path) }
  package func details(_ path: String) throws(FileError) -> FileDetails? {
    try inner.details(path)
  }

  package func open(_ path: String) throws(FileError) -> any ReadableFile {
    if path.hasSuffix("/db") { try change(openCount.next()) }
    return try inner.open(path)
  }
}

/// Counts up from 1.
private final class Counter: Sendable {
  private let count = Mutex(0)

  func next() -> Int {
    count.withLock { count in
      count += 1
      return count
    }
  }
}
