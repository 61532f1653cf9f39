import Environment
import EtcdMessages
import PropertyTesting
import ProtoWire
import WALFormat
import WALStore

/// A log under random calls, with a model of its records.
final class LogRun {
  let choices: Choices
  private(set) var files = InMemoryFileSystem(["data/other": []])
  let options: WALOptions
  private(set) var log: WAL
  private(set) var model = LogModel()

  static let path = "data/wal"
  private static let metadata = MemberMetadata(nodeID: 0x1a, clusterID: 0xc1).encoded(as: .gogo)
  private let hasLargeEntries: Bool
  private var term: UInt64 = 1
  /// Index of a received snapshot whose hard state a crash has lost; 0 for none.
  private var unconfirmedIndex: UInt64 = 0
  /// Index of the last entry or, if that is higher, of a snapshot after it.
  private var endIndex: UInt64 = 0
  /// The expected head of each segment, by its sequence number.
  private var heads: [UInt64: LogFiles.Head] = [:]

  /// Creates a log whose segments are cut after every save, or after many.
  init(_ choices: Choices) throws {
    self.choices = choices
    hasLargeEntries = choices.chance(1, in: 4)
    options = WALOptions {
      $0.segmentByteCount = choices.element(of: [4000, 1, 700, 20_000, 200_000])
      $0.release = choices.element(of: [.v3_5, .v3_4, .v3_7])
      $0.writesZerosAhead = choices.element(of: [false, true])
    }
    choices.note("segments of \(options.segmentByteCount) bytes, \(options.release)")
    if choices.chance(1, in: 4) {
      files.losePower(at: choices.int(in: 1...9))
      choices.note("the power fails while the log is created")
      _ = try? WAL.create(Self.path, metadata: Self.metadata, in: files, options)
      files.crash { question in choices.int(in: 0...(question.answerCount - 1)) }
    }
    log =
      try WAL.exists(Self.path, in: files)
      ? WAL.open(Self.path, in: files, options).log
      : WAL.create(Self.path, metadata: Self.metadata, in: files, options)
    try checkPromise()
  }

  // MARK: Steps

  /// Makes a random call, and checks the log.
  func step() throws {
    let (sequence, commit) = (log.sequence, log.state?.commit ?? 0)
    try call()
    try log.checkInvariants()
    try log.checkStep(fromSegment: sequence, commit: commit)
    try choices.equal(log.lastIndex, endIndex, "the last index")
    try choices.equal(log.state, model.state, "the hard state")
  }

  private func call() throws {
    // The leader sends it again, because the member's log lacks what the snapshot contains.
    if unconfirmedIndex > 0 { return try receiveSnapshot() }
    switch choices.weighted([(10, 0), (6, 1), (2, 2), (2, 3), (2, 4), (1, 5), (1, 6), (1, 7)]) {
    case 0: try save()
    case 1: try sync()
    case 2: try snapshot()
    case 3: try receiveSnapshot()
    case 4: for _ in 0..<choices.element(of: [1, 3, 40]) { try save(entryCountMax: 0) }
    case 5:
      choices.note("sync all")
      log.requireSync()
      try log.sync()
      model.syncedAll()
      try checkPromise()
    case 6: try purge(keeping: choices.int(in: 0...3))
    default: try checkLock()
    }
  }

  private func checkLock() throws {
    choices.note("a second server opens the log")
    let open = log
    defer { log = open }
    do {
      _ = try self.open()
      throw Falsified("the log is opened twice")
    } catch WALError.file(.locked) {}
  }

  private var segmentNames: [SegmentName] {
    get throws { try files.list(Self.path).compactMap { SegmentName($0.name) } }
  }

  private func purge(keeping count: Int) throws {
    choices.note("purge, keep \(count)")
    let before = try segmentNames
    try WAL.purge(Self.path, keeping: count, in: files)
    let left = try segmentNames
    try choices.hold(
      left == before.suffix(max(left.count, count == 0 ? .max : count)),
      "a purge leaves \(left.map(\.sequence)) of the segments \(before.map(\.sequence))"
    )
    try checkPromise()
  }

  /// Releases the segments before a snapshot; only a purge shows whether those were too many.
  private func release(to index: UInt64) throws {
    log.release(to: index)
    guard choices.bool() else { return }
    try purge(keeping: 1)
    let older = try segmentNames.prefix { $0.firstIndex < index }
    try choices.hold(older.count <= 1, "\(older.count) segments before entry \(index) stay")
  }

  /// Checks that a power failure right now would lose nothing that counts as durable.
  ///
  /// A later crash cannot tell: by then, other calls may have synced what this one has left out.
  private func checkPromise() throws {
    let (running, open) = (files, log)
    defer { (files, log) = (running, open) }
    files = running.crashed { $0.answerCount - 1 }
    files.cancelFaults()
    _ = try survivingCount(in: try self.open())
  }

  /// Saves entries, which may replace older ones, or a hard state, or both.
  private func save(entryCountMax: Int = 3) throws {
    if choices.chance(1, in: 6) { term += 1 }
    let hasVoted = term == model.state?.term && model.state?.vote != 0
    let commit = model.state?.commit ?? 0
    let isElection = term != model.state?.term
    let base = isElection ? choices.integer(in: commit...model.lastIndex) : model.lastIndex
    let entries = choices.array(count: 0...entryCountMax) { _ in
      choices.element(of: [10, 0, 480, 1100, hasLargeEntries ? 140_000 : 30])
    }.enumerated().map { place, byteCount in
      let data = byteCount == 0 ? nil : [UInt8](repeating: UInt8(place + 1), count: byteCount)
      var entry = Entry(term: term, index: base + UInt64(place) + 1, data: data)
      // The older encoder writes the type of every entry.
      if options.release != .v3_7 { entry.setType(.normal) }
      return entry
    }
    let last = entries.last?.index ?? (isElection ? commit : base)
    var state: HardState?
    if isElection || choices.bool() {
      let vote: UInt64 = hasVoted || choices.bool() ? 0x1a : 0
      state = HardState(term: term, vote: vote, commit: choices.integer(in: commit...last))
    }
    let stateText = state.map { ", term \($0.term), vote \($0.vote), commit \($0.commit)" } ?? ""
    choices.note("save \(entries.map { "\($0.index):\($0.payloadByteCount)" })\(stateText)")
    choices.sometimes("entries were replaced", if: !entries.isEmpty && base < model.lastIndex)
    try save(state, entries)
  }

  private func save(_ state: HardState?, _ entries: [Entry]) throws {
    let sequence = log.sequence
    model.save(state, entries)
    endIndex = entries.last?.index ?? endIndex
    try log.save(state, entries)
    guard log.sequence > sequence else { return }
    heads[log.sequence] = LogFiles.Head(firstIndex: endIndex + 1, state: model.state)
  }

  /// Makes what was saved durable; sometimes more is saved meanwhile.
  func sync(isPatient: Bool = false) throws {
    choices.note("sync")
    while let sync = try log.nextSync() {
      if !isPatient, choices.chance(1, in: 4) {
        choices.sometimes("something was saved during a sync")
        try save()
      }
      if choices.bool() { sync.startWriteback() }
      try log.syncEnded(sync.run())
      try log.checkInvariants()
    }
    model.synced()
    try checkPromise()
  }

  /// Saves a record of a snapshot of committed entries, and releases what came before.
  private func snapshot() throws {
    guard let state = model.state, state.commit > model.snapshotIndex else { return }
    let index = choices.integer(in: model.snapshotIndex + 1...state.commit)
    try save(snapshotAt: index, term: model.term(at: index) ?? term)
    try sync(isPatient: true)
    try release(to: index)
  }

  /// Saves a record of a snapshot that replaces the log, and then the hard state that belongs to it.
  private func receiveSnapshot() throws {
    var index = max(model.lastIndex, unconfirmedIndex) + choices.integer(in: 1...5)
    let commit = model.state?.commit ?? 0
    if unconfirmedIndex == 0, commit < model.lastIndex, choices.bool() {
      choices.sometimes("a snapshot replaced entries")
      (index, term) = (choices.integer(in: commit + 1...model.lastIndex), term + 1)
    }
    try save(snapshotAt: index, term: term)
    try sync(isPatient: true)
    try save(HardState(term: term, vote: 0x1a, commit: index), [])
    log.requireSync()
    try sync(isPatient: true)
    model.syncedAll()
    try checkPromise()
    unconfirmedIndex = 0
    try release(to: index)
  }

  private func save(snapshotAt index: UInt64, term: UInt64) throws {
    choices.note("snapshot at \(index) of term \(term)")
    let confState = options.release == .v3_4 ? nil : ConfState(voters: [0x1a])
    let snapshot = WALSnapshot(index: index, term: term, confState: confState)
    model.save(snapshot)
    endIndex = max(endIndex, index)
    try log.save(snapshot)
  }

  // MARK: Faults

  /// Plans a power failure, an error of one call, or nothing.
  func planFault() {
    switch choices.weighted([(1, 0), (4, 1), (2, 2)]) {
    case 0: break
    case 1: files.losePower(at: choices.int(in: 1...choices.element(of: [12, 40])))
    default:
      let operations: [InMemoryFileSystem.Operation] = [
        .sync, .write, .create, .rename, .truncate,
      ]
      let (operation, count) = (choices.element(of: operations), choices.int(in: 1...5))
      choices.note("\(operation) number \(count) will fail")
      let error = FileError.failed(path: "wal", operation: operation.rawValue, reason: "refused")
      files.fail(operation, at: count, with: error)
    }
  }

  /// Checks that a log takes nothing after an error, because nobody knows what is durable.
  func checkRefusal() throws {
    guard files.hasFailed else { return choices.sometimes("the power failed in a call") }
    choices.sometimes("a call was refused")
    try choices.hold((try? log.save(nil, [])) == nil, "the log goes on after an error")
  }

  // MARK: Starts

  /// Starts again after a crash, perhaps with further crashes during the start.
  func crashAndStart() throws {
    crash()
    while choices.chance(1, in: 3) {
      files.losePower(at: choices.int(in: 1...6))
      do { _ = try open() } catch  where isFault(error) {
        choices.sometimes("the power failed during a start")
      }
      crash()
    }
    try start()
  }

  private func crash() {
    defer { files.cancelFaults() }
    // After a failed sync, a kill would leave data in memory that never reach the disk.
    guard files.hasFailed || choices.bool() else {
      choices.note("kill")
      choices.sometimes("the process was killed")
      return files = files.afterKill()
    }
    choices.note("crash")
    files.crash { question in choices.int(in: 0...(question.answerCount - 1)) }
  }

  /// Closes the log and opens it again.
  func restart() throws {
    choices.note("restart")
    try log.close()
    model.synced()
    try checkPromise()
    try start()
  }

  /// Returns how many records a start has found.
  private func survivingCount(in found: LogModel.Contents) throws -> Int {
    let counts = model.durableCount...model.records.count
    if let count = counts.last(where: { model.contents(of: $0) == found }) { return count }
    let (least, most) = (
      model.contents(of: counts.lowerBound), model.contents(of: counts.upperBound)
    )
    throw Falsified("a start finds \(found)\nat least      \(least)\nat most       \(most)")
  }

  private func start() throws {
    let found = try open()
    let count = try survivingCount(in: found)
    let onDisk = LogFiles(files, Self.path)
    try onDisk.checkTail(choices)
    try onDisk.checkHeads(heads, choices)
    let durable = LogFiles(files.crashed { $0.answerCount - 1 }, Self.path).segments.last
    try choices.hold(
      durable?.name == onDisk.segments.last?.name && durable?.bytes == onDisk.segments.last?.bytes,
      "after a start, a power failure would change the last segment"
    )
    endIndex = found.lastIndex
    choices.sometimes("a crash lost records", if: count < model.records.count)
    model.keep(count)
    let recorded = found.recordedSnapshotIndex
    unconfirmedIndex = recorded > found.snapshotIndex ? recorded : 0
    choices.sometimes("a snapshot was not confirmed", if: unconfirmedIndex > 0)
    term = max(1, model.state?.term ?? 1)
    // The member acts on what it has read, also if a killed process had not synced it.
    try checkPromise()
  }

  /// Opens the log as a server does: at the newest snapshot that the log confirms.
  func open() throws -> LogModel.Contents {
    let valid = try WAL.validSnapshots(Self.path, in: files, options)
    let snapshot = valid.last ?? WALSnapshot(index: 0, term: 0)
    let (log, contents) = try WAL.open(Self.path, after: snapshot, in: files, options)
    self.log = log
    try choices.equal(contents.metadata, Self.metadata, "metadata")
    return LogModel.Contents(
      snapshotIndex: snapshot.index,
      recordedSnapshotIndex: try LogFiles(files, Self.path).recordedSnapshotIndex(),
      entries: contents.entries,
      state: contents.state,
      lastIndex: contents.lastIndex
    )
  }

  /// Whether an error comes from a planned fault.
  func isFault(_ error: any Error) -> Bool {
    error is WALError && (files.hasLostPower || files.hasFailed)
  }
}
