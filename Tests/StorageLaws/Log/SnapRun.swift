import ByteCoding
import Environment
import EtcdMessages
import PropertyTesting
import SnapFormat
import SnapStore

/// The snapshot files of a member under random calls, with a model of what they must contain.
final class SnapRun {
  let choices: Choices
  let files = InMemoryFileSystem(["snap/db": [0]])
  private let store: Snapshotter

  /// All snapshots that the member began to save, by name.
  private var begun: [String: RaftSnapshot] = [:]
  /// Names of the snapshots that a crash must not lose, oldest first.
  private var saved: [String] = []
  /// The databases that were received in full, by the index of their snapshot.
  private var received: [UInt64: [UInt8]] = [:]
  /// All databases that the leader began to send, by the same index.
  private var sent: [UInt64: [UInt8]] = [:]
  /// What the member's database may contain.
  private var databases: [[UInt8]] = [[0]]
  private var lastIndex: UInt64 = 0

  init(_ choices: Choices) {
    self.choices = choices
    store = Snapshotter("snap", in: files)
  }

  // MARK: Steps

  /// Makes a random call.
  func step() throws {
    switch choices.weighted([
      (weight: 4, value: 0), (3, 1), (2, 2), (2, 3), (2, 4), (1, 5), (2, 6), (1, 7), (1, 8), (1, 9),
    ]) {
    case 0: try save()
    case 1: for _ in 0..<choices.element(of: [1, 3]) { try receive() }
    case 2: try install()
    case 3: try load()
    case 4: try purge()
    case 5: try release()
    case 6: try damage()
    case 7: try removeLeftovers()
    case 8: try receiveTwice()
    default: try saveOnFullDisk()
    }
    for path in files.files.keys.sorted() {
      try choices.hold(!path.contains("tmp"), "\(path) is left over")
    }
    // A later crash cannot tell whether a call has synced: by then, other calls have.
    try checkPromises(files.files)
    try checkPromises(files.crashed { $0.answerCount - 1 }.files)
  }

  /// Checks that some files have all that the store has promised to keep.
  private func checkPromises(_ found: [String: [UInt8]]) throws {
    try choices.hold(databases.contains(found["snap/db"] ?? []), "the database is damaged")
    for (index, bytes) in received.sorted(by: { $0.key < $1.key }) {
      try choices.hold(
        found[databasePath(index)] == bytes,
        "the database that was received at \(index) is lost or damaged"
      )
    }
    for name in saved { try choices.hold(found["snap/" + name] != nil, "\(name) is lost") }
  }

  /// Removes leftovers, among them all broken snapshots but the newest.
  private func removeLeftovers() throws {
    choices.note("remove leftovers")
    func broken() -> [String] { files.files.keys.filter { $0.hasSuffix(".broken") }.sorted() }
    let newest = Array(broken().suffix(1))
    try files.createFile("snap/db.tmp.\(lastIndex)", [1])
    try store.removeLeftovers()
    try choices.equal(broken(), newest, "the broken snapshots")
  }

  private func release() throws {
    let index = choices.integer(in: 0...lastIndex + 1)
    choices.note("release the databases before \(index)")
    let old = received.keys.filter { $0 < index }
    for index in old { received[index] = nil }
    try store.releaseDatabases(before: index)
    for index in old {
      try choices.hold(files.files[databasePath(index)] == nil, "the database of \(index) stays")
    }
  }

  private func save() throws {
    lastIndex += choices.integer(in: 1...3)
    let metadata = SnapshotMetadata(
      confState: ConfState(voters: [0x1a]),
      index: lastIndex,
      term: 1 + lastIndex / 8
    )
    let data = [UInt8](repeating: UInt8(lastIndex & 0xff), count: choices.element(of: [3, 0, 600]))
    let snapshot = RaftSnapshot(data: data, metadata: metadata)
    let name = SnapName.snapshotFile(term: metadata.term, index: metadata.index)
    choices.note("save \(name)")
    begun[name] = snapshot
    try store.save(snapshot)
    saved.append(name)
  }

  /// Saves a snapshot while some call fails.
  private func saveOnFullDisk() throws {
    let operation: InMemoryFileSystem.Operation = choices.element(of: [.write, .sync, .rename])
    choices.note("the next \(operation) fails")
    files.fail(operation, with: .failed(path: "snap", operation: "save", reason: "refused"))
    do {
      try save()
      throw Falsified("a snapshot counts as saved after an error")
    } catch let error as SnapError where !isPowerFailure(error) {
      choices.sometimes("a save was refused")
    }
  }

  /// Receives two databases at once, as from an old and a new leader; they may have one index.
  private func receiveTwice() throws {
    let indexes = [lastIndex + 1, lastIndex + choices.integer(in: 1...2)]
    lastIndex = indexes[1]
    choices.note("receive databases at \(indexes) at once")
    let bytes = indexes.map { [UInt8](repeating: UInt8($0 & 0xff), count: 700) }
    (sent[indexes[0]], sent[indexes[1]]) = (bytes[0], bytes[1])
    var first = try store.receiveDatabase(index: indexes[0])
    var second = try store.receiveDatabase(index: indexes[1])
    let (one, other) = (bytes[0], bytes[1])
    try first.append(one.rawSpan)
    try second.append(other.rawSpan)
    try second.finish()
    received[indexes[1]] = bytes[1]
    try first.finish()
    received[indexes[0]] = bytes[0]
  }

  /// Receives a database in two parts; the leader may stop in between.
  private func receive() throws {
    lastIndex += 1
    let bytes = [UInt8](repeating: UInt8(lastIndex & 0xff), count: choices.int(in: 2...900))
    choices.note("receive a database at \(lastIndex)")
    sent[lastIndex] = bytes
    var database = try store.receiveDatabase(index: lastIndex)
    try database.append(Array(bytes.prefix(1)).rawSpan)
    if choices.chance(1, in: 4) {
      choices.note("the leader stops")
      return try database.cancel()
    }
    try database.append(Array(bytes.dropFirst()).rawSpan)
    try database.finish()
    received[lastIndex] = bytes
  }

  private func install() throws {
    let index = choices.element(of: received.keys.sorted(by: >) + [lastIndex + 1])
    choices.note("install the database at \(index)")
    guard let bytes = received.removeValue(forKey: index) else {
      do {
        try store.installDatabase(index: index)
        throw Falsified("a database is installed that was never received")
      } catch SnapError.noDatabase(index) { return }
    }
    databases.append(bytes)
    try store.installDatabase(index: index)
    databases = [bytes]
  }

  /// Loads the newest snapshot of those that the log knows.
  private func load() throws {
    let known = saved.filter { _ in choices.chance(3, in: 4) }
    choices.note("load; the log knows \(known)")
    let records = saved.compactMap { name -> WALSnapshot? in
      guard let metadata = begun[name]?.metadata else { return nil }
      let (index, term) = (metadata.index, metadata.term)
      if known.contains(name) { return WALSnapshot(index: index, term: term) }
      // Any other snapshot has no record, or one with the wrong term.
      return index.isMultiple(of: 2) ? nil : WALSnapshot(index: index, term: term + 1)
    }
    let found = try store.load(matching: records)
    try check(found, known.last, "the loaded snapshot")
  }

  private func purge() throws {
    let count = choices.int(in: 0...3)
    let indexes = received.keys.sorted() + saved.compactMap { begun[$0]?.metadata.index }
    let needed = choices.bool() ? choices.element(of: indexes + [lastIndex]) : nil
    choices.note("purge, keep \(count) and \(needed.map(String.init) ?? "no other")")
    let old = count == 0 ? [] : saved.dropLast(count).filter { begun[$0]?.metadata.index != needed }
    let oldDatabases =
      count == 0 ? [] : received.keys.sorted().dropLast(count).filter { $0 != needed }
    saved.removeAll(where: old.contains)
    for index in oldDatabases { received[index] = nil }
    let removed = try store.purge(keeping: count, and: needed)
    let expected = old + oldDatabases.map { SnapName.databaseSnapshotFile(index: $0) }
    try choices.equal(removed.sorted(), expected.sorted(), "the removed files")
  }

  /// Damages the newest snapshot, so that the one before it must be loaded.
  private func damage() throws {
    guard let name = saved.popLast(), var bytes = files.files["snap/\(name)"] else { return }
    choices.note("damage \(name)")
    bytes[bytes.count - 1] ^= 1
    files.set("snap/\(name)", bytes)
    choices.sometimes("a snapshot was damaged")
    try check(try store.load(), saved.last, "the snapshot before it")
    try choices.hold(files.files["snap/\(name).broken"] == bytes, "\(name) is not put aside")
  }

  // MARK: Crashes

  /// Simulates a power failure, and checks which files the next start finds.
  func crashAndStart() throws {
    choices.note("crash")
    files.crash { question in choices.int(in: 0...(question.answerCount - 1)) }
    files.cancelFaults()
    let removed = try store.removeLeftovers()
    choices.sometimes("a crash left a part of a file", if: removed.contains { $0.contains("tmp") })
    for path in files.files.keys.sorted() {
      try choices.hold(!path.contains("tmp"), "\(path) is still there after the start")
    }
    try checkPromises(files.files)
    databases = [files.files["snap/db"] ?? []]
    // What was not yet acknowledged may be there, too.
    for (index, bytes) in sent.sorted(by: { $0.key < $1.key }) {
      guard let found = files.files[databasePath(index)] else { continue }
      try choices.hold(found == bytes, "the database that was sent at \(index) is damaged")
      received[index] = found
    }
    let newest = try store.load()
    let names = files.files.keys.map { String($0.dropFirst(5)) }.filter { $0.hasSuffix(".snap") }
    saved = names.sorted()
    try check(newest, saved.last, "the newest snapshot")
  }

  /// Checks that a snapshot is the one that was saved under a name.
  private func check(_ found: RaftSnapshot?, _ name: String?, _ what: String) throws {
    let expected = name.flatMap { begun[$0] }
    try choices.equal(found?.metadata.index, expected?.metadata.index, what)
    try choices.equal(found?.data ?? [], expected?.data ?? [], "the data of \(what)")
  }

  private func databasePath(_ index: UInt64) -> String {
    "snap/" + SnapName.databaseSnapshotFile(index: index)
  }

  /// Whether an error comes from a simulated power failure.
  func isPowerFailure(_ error: any Error) -> Bool { "\(error)".contains("the power is off") }
}
