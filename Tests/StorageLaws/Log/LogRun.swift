import ByteCoding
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

  private static let path = "data/wal"
  private static let metadata = MemberMetadata(nodeID: 0x1a, clusterID: 0xc1).encoded(as: .gogo)
  private var term: UInt64 = 1
  /// Index of a received snapshot whose hard state a crash has lost; 0 for none.
  private var unconfirmedIndex: UInt64 = 0

  /// Creates a log whose segments are cut after every save, or after many.
  init(_ choices: Choices) throws {
    self.choices = choices
    options = WALOptions {
      $0.segmentByteCount = choices.element(of: [4000, 1, 700, 20_000, 200_000])
      $0.release = choices.element(of: [.v3_5, .v3_4, .v3_7])
      $0.writesZerosAhead = choices.element(of: [false, true])
    }
    choices.note("segments of \(options.segmentByteCount) bytes, \(options.release)")
    log = try WAL.create(Self.path, metadata: Self.metadata, in: files, options)
  }

  // MARK: Steps

  /// Makes a random call, and checks the log.
  func step() throws {
    let (sequence, commit) = (log.sequence, log.state?.commit ?? 0)
    try call()
    try log.checkInvariants()
    try log.checkStep(fromSegment: sequence, commit: commit)
  }

  private func call() throws {
    // The leader sends it again, because the member's log lacks what the snapshot contains.
    if unconfirmedIndex > 0 { return try receiveSnapshot() }
    switch choices.weighted([(10, 0), (6, 1), (2, 2), (2, 3), (2, 4), (1, 5), (1, 6)]) {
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
    default: try purge(keeping: choices.int(in: 1...3))
    }
  }

  private func purge(keeping count: Int) throws {
    choices.note("purge, keep \(count)")
    try WAL.purge(Self.path, keeping: count, in: files)
    try checkPromise()
  }

  /// Releases the segments before a snapshot; only a purge shows whether those were too many.
  private func release(to index: UInt64) throws {
    log.release(to: index)
    if choices.bool() { try purge(keeping: 1) }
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
    let commit = model.state?.commit ?? 0
    let isElection = term != model.state?.term
    let base = isElection ? choices.integer(in: commit...model.lastIndex) : model.lastIndex
    let entries = choices.array(count: 0...entryCountMax) { _ in
      choices.element(of: [10, 0, 480, 1100, 140_000])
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
      state = HardState(term: term, vote: 0x1a, commit: choices.integer(in: commit...last))
    }
    let stateText = state.map { ", term \($0.term), commit \($0.commit)" } ?? ""
    choices.note("save \(entries.map { "\($0.index):\($0.payloadByteCount)" })\(stateText)")
    choices.sometimes("entries were replaced", if: !entries.isEmpty && base < model.lastIndex)
    model.save(state, entries)
    try log.save(state, entries)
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

  /// Saves a record of a snapshot at the commit index, and releases what came before.
  private func snapshot() throws {
    guard let state = model.state, state.commit > model.snapshotIndex else { return }
    try save(snapshotAt: state.commit)
    try sync(isPatient: true)
    try release(to: state.commit)
  }

  /// Saves a record of a snapshot that replaces the log, and then the hard state that belongs to it.
  private func receiveSnapshot() throws {
    let index = max(model.lastIndex, unconfirmedIndex) + choices.integer(in: 1...5)
    try save(snapshotAt: index)
    try sync(isPatient: true)
    let state = HardState(term: term, vote: 0x1a, commit: index)
    model.save(state, [])
    try log.save(state, [])
    log.requireSync()
    try sync(isPatient: true)
    unconfirmedIndex = 0
    try release(to: index)
  }

  private func save(snapshotAt index: UInt64) throws {
    choices.note("snapshot at \(index)")
    let confState = options.release == .v3_4 ? nil : ConfState(voters: [0x1a])
    let term = model.term(at: index) ?? term
    let snapshot = WALSnapshot(index: index, term: term, confState: confState)
    model.save(snapshot)
    try log.save(snapshot)
  }

  // MARK: Starts

  /// Starts again after a crash, perhaps with further crashes during the start.
  func crashAndStart() throws {
    crash()
    while choices.chance(1, in: 3) {
      files.losePower(at: choices.int(in: 1...6))
      do { _ = try open() } catch  where isPowerFailure(error) {
        choices.sometimes("the power failed during a start")
      }
      crash()
    }
    try start()
  }

  private func crash() {
    guard choices.chance(2, in: 3) else {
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
    try checkTail()
    choices.sometimes("a crash lost records", if: count < model.records.count)
    model.keep(count)
    let recorded = found.recordedSnapshotIndex
    unconfirmedIndex = recorded > found.snapshotIndex ? recorded : 0
    choices.sometimes("a snapshot was not confirmed", if: unconfirmedIndex > 0)
    term = max(1, model.state?.term ?? 1)
    // The member acts on what it has read, also if a killed process had not synced it.
    try checkPromise()
  }

  /// Checks that only zeros follow the last record; new records could join up with anything else.
  private func checkTail() throws {
    let segments = files.files.filter { $0.key.hasSuffix(".wal") }
    guard let (path, bytes) = segments.max(by: { $0.key < $1.key }) else { return }
    var decoder = RecordDecoder(fileByteCount: bytes.count, seed: nil)
    while case .record = decoder.next(in: bytes.rawSpan, at: 0) {}
    try choices.hold(
      bytes[decoder.offset...].allSatisfy { $0 == 0 },
      "after a start, \(path) has old bytes behind its last record"
    )
  }

  /// Opens the log as a server does: at the newest snapshot that the log confirms.
  private func open() throws -> LogModel.Contents {
    let valid = try WAL.validSnapshots(Self.path, in: files, options)
    let snapshot = valid.last ?? WALSnapshot(index: 0, term: 0)
    let (log, contents) = try WAL.open(Self.path, after: snapshot, in: files, options)
    self.log = log
    try choices.equal(contents.metadata, Self.metadata, "metadata")
    return LogModel.Contents(
      snapshotIndex: snapshot.index,
      recordedSnapshotIndex: try recordedSnapshotIndex(),
      entries: contents.entries,
      state: contents.state,
      lastIndex: contents.lastIndex
    )
  }

  /// Index of the last snapshot record, as the decoder of the checkers finds it.
  private func recordedSnapshotIndex() throws -> UInt64 {
    var index: UInt64 = 0
    for (path, bytes) in files.files.sorted(by: { $0.key < $1.key }) where path.hasSuffix(".wal") {
      var decoder = RecordDecoder(fileByteCount: bytes.count, seed: nil)
      while case .record(let record) = decoder.next(in: bytes.rawSpan, at: 0) {
        guard record.kind == .snapshot, let data = record.data else { continue }
        index = try WALSnapshot(decoding: bytes.rawSpan.extracting(data)).index
      }
    }
    return index
  }

  /// Whether an error comes from a simulated power failure.
  func isPowerFailure(_ error: any Error) -> Bool {
    guard let error = error as? WALError else { return false }
    return error.message.contains("the power is off")
  }
}
