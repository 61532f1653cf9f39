import DamageRecipes
import DataDirReading
import DataDirWriting
import Environment
import EtcdMessages
import Replay
import SchemaFormat
import TestRunning
import Testing

@Suite(.deadline)
struct ExportTests {
  /// A single member with its whole log, and a database that lacks the last two entries.
  private func disk(withDatabase: Bool = true) -> InMemoryFileSystem {
    let history = StoreHistory.sample(40)
    var directory = EtcdDirectory(history, pageByteCount: 4096)
    let index = UInt64(directory.entries.count)
    directory.appendUnapplied(2)
    let image = EtcdImage(history, pageByteCount: 4096, consistentIndex: index)
    var files = directory.files(database: image.encoded)
    if !withDatabase { files[EtcdDirectory.databasePath] = nil }
    return InMemoryFileSystem(Dictionary(uniqueKeysWithValues: files.map { ("demo/" + $0, $1) }))
  }

  private func keys(
    _ disk: InMemoryFileSystem,
    at moment: LogMoment,
    _ interval: KeyInterval = .all
  ) throws -> [KeyValue] {
    let found = try ExportQuery(ClusterHistory("demo", in: disk), interval, at: moment).run()
    #expect(found.damage.isEmpty)
    return try found.keys.map { try found.pair(of: $0) }
  }

  /// Pairs of a state that is replayed, whatever the database holds.
  private func replayed(_ disk: InMemoryFileSystem, _ moment: LogMoment) throws -> [KeyValue] {
    let found = ExportedKeys(
      try ReplayedState.at(moment, in: ClusterHistory("demo", in: disk)),
      .all
    )
    return try found.keys.map { try found.pair(of: $0) }
  }

  @Test func `every revision is the same in the database and in the log`() throws {
    let disk = disk()
    let logOnly = self.disk(withDatabase: false)
    let stored = try ExportedKeys(
      ofDatabase: "demo",
      .all,
      in: disk,
      progress: SilentProgress()
    )
    #expect(stored.revision > 20)
    var compared = 0
    for revision in 2...stored.revision {
      let found: [KeyValue]
      do {
        found = try keys(disk, at: .revision(revision))
      } catch is RangeError {
        continue
      }
      #expect(try replayed(logOnly, .revision(revision)) == found, "revision \(revision)")
      compared += 1
    }
    #expect(compared > 5)
  }

  @Test func `the log has the changes of every row`() throws {
    let disk = disk()
    let logOnly = self.disk(withDatabase: false)
    var rows = try RowStream(try BoltBrowser(opening: "demo", in: disk))
    var expected: [RevisionKey] = []
    try rows.forEach(progress: SilentProgress()) { row, _ in
      expected.append(row.at)
      return true
    }
    let changes = try ReplayedState.changes(
      of: .all,
      through: rows.currentRevision,
      in: try ClusterHistory("demo", in: logOnly)
    )
    #expect(!expected.isEmpty)
    #expect(Set(changes.map(\.at)).isSuperset(of: expected))
    #expect(changes.map(\.at.revision) == changes.map(\.at.revision).sorted())
    for change in changes where !change.at.isTombstone {
      let found = try keys(disk, at: .revision(change.at.revision.main), .key(change.pair.key))
      if let pair = found.first, pair.modRevision == change.at.revision.main {
        #expect(pair == change.pair)
      }
    }
  }

  @Test func `without a choice, the last entries of the log are included`() throws {
    let later = try keys(disk(), at: .end, .prefix(Array("/later/".utf8)))
    #expect(later.count == 2)
    #expect(try keys(disk(), at: .end) == replayed(disk(withDatabase: false), .end))
  }

  @Test func `before its deletion, a key is there`() throws {
    let disk = disk()
    let history = try ClusterHistory("demo", in: disk)
    let all = ExportedKeys(try ReplayedState.at(.end, in: history), .all)
    var deleted: Set<[UInt8]> = []
    for index in 1...40 as ClosedRange<UInt64> {
      let state = try ReplayedState.at(.index(index), in: history)
      deleted.formUnion(ExportedKeys(state, .all).keys.map(\.bytes))
    }
    deleted.subtract(all.keys.map(\.bytes))
    #expect(!deleted.isEmpty)
    for key in deleted {
      #expect(try keys(disk, at: .beforeDeletion(of: key), .key(key)).map(\.key) == [key])
    }
    #expect(throws: LogMomentError.neverDeleted(try history.reach())) {
      try keys(disk, at: .beforeDeletion(of: Array("/later/0".utf8)))
    }
  }

  @Test func `a moment after the end is refused`() throws {
    #expect(throws: LogMomentError.self) { try keys(disk(), at: .index(1000)) }
    #expect(throws: LogMomentError.self) { try keys(disk(), at: .revision(1000)) }
  }

  @Test func `an exported database has the same pairs`() throws {
    let disk = disk()
    let found = try ExportQuery(ClusterHistory("demo", in: disk), .all, at: .end).run()
    try ExportedDatabase(on: disk, runner: SerialRunner(), progress: SilentProgress())
      .write(found, to: "new.db")
    let copy = try ExportQuery(ClusterHistory("new.db", in: disk), .all, at: .end).run()
    #expect(try copy.keys.map { try copy.pair(of: $0) } == keys(disk, at: .end))
  }

  @Test func `files have the values`() throws {
    let disk = disk()
    let found = try ExportQuery(ClusterHistory("demo", in: disk), .all, at: .end).run()
    try ExportFolder(on: disk, progress: SilentProgress()).write(found, to: "folder")
    let paths = KeyPaths(of: found.keys.map(\.bytes))
    for key in found.keys {
      let path = paths.file(of: key.bytes).path
      #expect(try disk.files["folder/" + path] == found.pair(of: key).value)
    }
  }

  @Test func `after a power cut there is a whole folder or none`() throws {
    let expected = try keys(disk(), at: .end).map(\.value)
    try PowerLoss(disk: { disk() }, target: "folder").tryAll { disk in
      let found = try ExportQuery(ClusterHistory("demo", in: disk), .all, at: .end).run()
      try ExportFolder(on: disk, progress: SilentProgress()).write(found, to: "folder")
    } _: { crashed in
      let paths = KeyPaths(of: try keys(crashed, at: .end).map(\.key))
      let found = try keys(crashed, at: .end).map { pair in
        let path = paths.file(of: pair.key).path
        return try crashed.contents(of: "folder/" + path, byteCountMax: 1 << 20)
      }
      #expect(found == expected)
    }
  }

  /// Keys that would leave the folder, hide, or share a file with another.
  private static let hostileKeys: [[UInt8]] =
    [
      "a", "/a", "a/", "/a/", "//a", "a/b", "/a/b", "a%", "%a", "%2F", "..", "../x", "/../x", "/..",
      "/.", ".", "...", "/", "//", " ", "a b", "A", "%=", "%", "%/", "a%+", "\\", "é",
    ].map { Array($0.utf8) } + [[0], [0xff, 0], [0x2f, 0], Array(repeating: 0x61, count: 900)]

  @Test func `different keys have different files inside the folder`() {
    let paths = KeyPaths(of: Self.hostileKeys)
    let found = Self.hostileKeys.map { paths.file(of: $0).path }
    #expect(found.count == Self.hostileKeys.count)
    #expect(Set(found).count == found.count, "\(found)")
    for path in found {
      let parts = path.split(separator: "/", omittingEmptySubsequences: false)
      #expect(parts.allSatisfy { !["", ".", ".."].contains($0) && $0.utf8.count < 256 }, "\(path)")
      #expect(!found.contains { $0.hasPrefix(path + "/") }, "\(path) is also a folder")
    }
  }

  /// Finds the key of a file by the rules of the manual.
  private func pair(at path: String, _ content: [UInt8], hasSlashes: Bool) -> [[UInt8]] {
    var (text, value) = (path, content)
    if path.hasPrefix("%#/") {
      let line = content.prefix { $0 != 0x0A }
      (text, value) = (
        String(decoding: line.dropFirst(2), as: UTF8.self), Array(content[(line.count + 1)...])
      )
    } else {
      text = path.hasPrefix("%=/") ? String(path.dropFirst(3)) : (hasSlashes ? "/" : "") + path
    }
    let parts = text.replacing("%+/", with: "").split(
      separator: "%",
      omittingEmptySubsequences: false
    )
    let key = parts.dropFirst().reduce(Array(parts[0].utf8)) { key, part in
      UInt8(part.prefix(2), radix: 16).map { key + [$0] + part.dropFirst(2).utf8 } ?? key
        + part.utf8
    }
    return [key, value]
  }

  @Test(arguments: [[true], [false], [true, false]])
  func `every key has a file that leads back to it`(beginsWithSlash: [Bool]) throws {
    let long = [200, 201, 2950, 3000, 5000].flatMap { count in
      ["", ".", "..", "/", "/%+"].map { Array((String(repeating: "a", count: count) + $0).utf8) }
    }
    let all =
      Self.hostileKeys + long + long.map { [0x2F] + $0 } + [[UInt8](repeating: 10, count: 1020)]
    let keys = Set(all).filter { beginsWithSlash.contains($0.first == 0x2F) }.map(\.self)
    let disk = InMemoryFileSystem()
    try ExportFolder(on: disk, progress: SilentProgress()).write(keys, to: "out") {
      keys[$0] + [10]
    }
    let hasSlashes = try !disk.exists("out/%=") || !disk.list("out/%=").isEmpty
    let found = disk.files.map {
      pair(at: String($0.key.dropFirst(4)), $0.value, hasSlashes: hasSlashes)
    }
    #expect(found.count == keys.count && Set(found) == Set(keys.map { [$0, $0 + [10]] }))
    #expect(!disk.files.keys.contains { $0.hasSuffix("/.") || $0.hasSuffix("/..") })
  }

  @Test func `a key such as those of Kubernetes is its path`() {
    let key = Array("/registry/pods/kube-system/coredns-5d78c9869d-abcde".utf8)
    #expect(
      KeyPaths(of: [key]).file(of: key).path == "registry/pods/kube-system/coredns-5d78c9869d-abcde"
    )
  }
}
