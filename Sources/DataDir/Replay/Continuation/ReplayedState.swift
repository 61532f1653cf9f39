internal import Applying
internal import BackendStore
internal import ByteCoding
internal import ClusterState
internal import DataDirCheck
package import DataDirReading
package import Environment
package import EtcdMessages
package import Histories
internal import KeyIndexing
internal import MVCCStore
internal import ProtoWire
package import SchemaFormat

/// The keys of a member at a moment in its log, also from before a compaction.
///
/// The log is applied anew from the latest database before that moment, or from its first entry.
/// Values are read from log and database when they are asked for.
package final class ReplayedState {
  /// Raft index of the last entry that was applied.
  package var index: UInt64 { max(machine.appliedIndex, first - 1) }
  /// The current revision.
  package var revision: Int64 { machine.revision }
  /// Path of the database that the replay began with; nil if it began with the first entry.
  package let basePath: String?

  /// Why the state may lack a write that `--force-new-cluster` has dropped; nil if it cannot.
  package var undecidedDrop: String? { directory.undecidedDrop(after: first - 1, through: index) }
  /// The applied entries that the member did not know to be committed; nil for none.
  package var uncertainEntries: ClosedRange<UInt64>? {
    guard index >= first, machine.cluster.members.count > 1 else { return nil }
    return directory.survey.uncommitted(of: first...index)
  }
  private let directory: LoggedDirectory
  private let rows: ReplayedRows
  private let machine: StateMachine
  private let memory = InMemoryFileSystem()
  private let first: UInt64

  /// Applies a log up to a moment, from the latest sound database before it.
  ///
  /// - Parameters:
  ///   - moment: The moment.
  ///   - history: Logs and databases.
  /// - Returns: The state at that moment.
  /// - Throws: ``LogMomentError``, ``ReplayError`` or `FileError`.
  /// - Complexity: O(*n* log *n*) in the entries and in the rows.
  package static func at(_ moment: LogMoment, in history: ClusterHistory) throws -> ReplayedState {
    if case .beforeDeletion(let key) = moment {
      return try at(try history.moment(beforeDeletionOf: key).moment, in: history)
    }
    let logs = try history.logs()
    guard !logs.isEmpty else { throw ReplayError.noLog(path: history.layouts[0].path) }
    for log in logs {
      let early = try history.bases(of: log).filter { base in
        if case .index(let index) = moment { return base.consistentIndex <= index }
        guard case .revision(let wanted) = moment else { return true }
        return try history.revision(of: base) ?? .max <= wanted
      }
      let isUnproven = { (base: StoredDatabase) in history.unprovenPaths.contains(base.browser.path)
      }
      let proven: [StoredDatabase?] =
        early.filter { !isUnproven($0) } + (log.reachesBack ? [nil] : [])
      guard let state = try first(of: proven + early.filter(isUnproven), log) else { continue }
      do {
        try state.advance(to: moment)
      } catch LogMomentError.tooLate where state.index < log.survey.lastIndex {
        // The log goes on after a snapshot from the leader, and the moment lies before that.
        continue
      }
      return state
    }
    let reach = try history.reach()
    switch moment {
    case .index(let index): throw LogMomentError.tooEarly(index, reach)
    case .revision(let revision): throw LogMomentError.compacted(revision, reach)
    case .end, .beforeDeletion: throw LogMomentError.noBase(reach)
    }
  }

  /// Returns the earliest state from which a log goes on beyond an entry; nil if there is none.
  private static func earliest(in history: ClusterHistory, beyond end: UInt64?) throws
    -> ReplayedState?
  {
    var found: ReplayedState?
    for log in try history.logs() {
      let bases = try (log.reachesBack ? [nil] : []) + history.bases(of: log).reversed()
      let earlier = bases.filter { base in
        let index = base?.consistentIndex ?? 0
        return index < found?.index ?? .max
          && end.map { log.continuing(after: index).survey.lastIndex > $0 } ?? true
      }
      found = try first(of: earlier, log) ?? found
    }
    return found
  }

  /// Begins with the first of some databases whose rows can all be read; nil is the empty state.
  private static func first(
    of bases: [StoredDatabase?],
    _ directory: LoggedDirectory
  ) throws -> ReplayedState? {
    guard let log = directory.log else { return nil }
    for base in bases {
      do {
        let state = try ReplayedState(
          directory.continuing(after: base?.consistentIndex ?? 0),
          log,
          after: base
        )
        if !state.rows.lacksRows { return state }
      } catch ReplayError.failed where base != nil {
        continue
      }
    }
    return nil
  }

  private init(_ directory: LoggedDirectory, _ log: EntryLog, after base: StoredDatabase?) throws {
    self.directory = directory
    rows = ReplayedRows(log, base: base)
    first = (base?.consistentIndex ?? 0) + 1
    basePath = base?.browser.path
    machine = try directory.machine(after: base, storage: rows, in: memory)
  }

  // The database and its transactions refer to each other; closing it breaks the reference cycle.
  deinit { _ = Result { try machine.close() } }

  private func advance(to moment: LogMoment) throws {
    if !hasReached(moment) { try forEachEntry { _ in !self.hasReached(moment) } }
    switch moment {
    case .end, .beforeDeletion: return
    case .index, .revision:
      guard hasReached(moment) else {
        throw LogMomentError.tooLate(lastIndex: index, lastRevision: revision)
      }
    }
  }

  private func hasReached(_ moment: LogMoment) -> Bool {
    switch moment {
    case .end, .beforeDeletion: false
    case .index(let wanted): index >= wanted
    case .revision(let wanted): revision >= wanted
    }
  }

  /// Applies entries until the body returns false.
  private func forEachEntry(_ body: (EntryView) throws -> Bool) throws {
    try directory.forEachEntry(from: directory.firstNeeded(after: first - 1)) {
      entry,
      data,
      place in
      rows.entry = (entry.index, place)
      do throws(ApplyError) {
        _ = try machine.apply(entry, data, isAnswered: false)
        if rows.hasGrown { try machine.finishCompactions() }
      } catch {
        throw ReplayError.failed(path: directory.path, index: entry.index, error)
      }
      return try entry.index < first || body(entry)
    }
  }
}

// MARK: - Changes

/// A change of a key that an entry of the log made.
package struct LoggedChange: Equatable, Sendable {
  /// Revision of the change, and whether it deleted the key.
  package var at: RevisionKey
  /// Raft index of the entry.
  package var index: UInt64
  /// Raft term of the entry.
  package var term: UInt64
  /// The new key-value pair; of a deletion only the key and its revision.
  package var pair: KeyValue
}

/// A part of the history that can be replayed.
struct LoggedStretch {
  /// Raft index of the last entry that was applied before the replay starts.
  let baseIndex: UInt64
  /// Path of the base database of the replay; nil if the replay starts at entry 1.
  let basePath: String?
  /// The store revisions at the start and at the end of the replay.
  let revisions: ClosedRange<Int64>
  /// The changes of the keys that were asked for.
  let changes: [LoggedChange]
}

extension ReplayedState {
  /// Lists the changes of some keys up to a revision, also those that were compacted since.
  ///
  /// - Parameters:
  ///   - interval: Which keys.
  ///   - revision: The last main revision of interest.
  ///   - history: Logs and databases.
  /// - Returns: The changes, the oldest first; none without a log or a state to begin with.
  /// - Throws: ``ReplayError`` or `FileError`.
  /// - Complexity: O(*n* log *n*) in the entries and in the rows before them.
  package static func changes(
    of interval: KeyInterval,
    through revision: Int64,
    in history: ClusterHistory
  ) throws -> [LoggedChange] {
    try stretches(of: interval, through: revision, in: history).flatMap(\.changes)
  }

  /// Returns the changes of some keys for each part of the history that can be replayed, in order.
  ///
  /// There are several if a member has received a snapshot, or if its log has a gap.
  static func stretches(
    of interval: KeyInterval,
    through revision: Int64,
    in history: ClusterHistory
  ) throws -> [LoggedStretch] {
    var (found, end) = ([LoggedStretch](), UInt64?.none)
    while let state = try earliest(in: history, beyond: end), state.revision < revision {
      let (index, first) = (state.index, state.revision)
      let changes = try state.changes(of: interval, through: revision).filter {
        $0.index > end ?? 0
      }
      found.append(
        LoggedStretch(
          baseIndex: index,
          basePath: state.basePath,
          revisions: first...max(first, state.revision),
          changes: changes
        )
      )
      guard state.revision < revision, end.map({ state.index > $0 }) ?? true else { break }
      end = state.index
    }
    return found
  }

  /// Replays the WAL up to a revision, and returns the changes to the keys in `interval`.
  private func changes(of interval: KeyInterval, through last: Int64) throws -> [LoggedChange] {
    var changes: [LoggedChange] = []
    try forEachChange(while: { revision < last }) { change in
      guard change.at.revision.main <= last, interval.contains(change.pair.key.rawSpan) else {
        return
      }
      changes.append(change)
    }
    return changes
  }

  /// Applies a member's WAL to another database, and returns what that changes.
  ///
  /// - Parameters:
  ///   - layout: The member.
  ///   - path: The database to begin with.
  ///   - index: The last entry that it has applied.
  ///   - last: Index of the last entry to apply.
  ///   - files: File system of both.
  ///   - progress: Receives the number of bytes read.
  /// - Returns: The changes; nil if the WAL lacks one of these entries.
  /// - Throws: ``ReplayError`` or `FileError`.
  /// - Complexity: O(*n* log *n*) in the entries and in the rows of the database
  package static func changes(
    of layout: DataDirLayout,
    to path: String,
    after index: UInt64,
    through last: UInt64,
    in files: any FileSystem,
    progress: any ProgressSink
  ) throws -> ReplayedChanges? {
    let directory = try LoggedDirectory(layout, in: files, progress: progress).continuing(
      after: index
    )
    guard let log = directory.log, directory.survey.baseIndex <= index,
      last <= directory.survey.lastIndex
    else { return nil }
    let base = try StoredDatabase(opening: path, in: files).moved(to: index)
    let state = try ReplayedState(directory, log, after: base)
    var changes = ReplayedChanges()
    try state.forEachChange(while: { state.index < last }) { change in
      let pair = change.pair
      let content = WrittenContent(
        key: pair.key.rawSpan,
        value: pair.value.rawSpan,
        lease: pair.lease
      )
      changes.add(
        LastWrite(content, lease: pair.lease, at: change.at, index: change.index),
        of: content.key
      )
    }
    changes.buckets = try state.bucketsWithoutHashes().mapValues(\.byKey)
    return changes
  }

  /// Applies entries while a condition holds after each, and calls a body with their changes.
  private func forEachChange(while goesOn: () -> Bool, _ body: (LoggedChange) -> Void) throws {
    var made: [(revision: Int64, events: [Event])] = []
    machine.store.onChange = { made.append(($0, $1)) }
    defer { machine.store.onChange = nil }
    try forEachEntry { entry in
      for (main, events) in made {
        for (sub, event) in events.enumerated() {
          guard let pair = event.kv else { continue }
          let row = Revision(main: main, sub: Int64(sub))
          let at = RevisionKey(revision: row, isTombstone: event.type == .delete)
          body(LoggedChange(at: at, index: entry.index, term: entry.term, pair: pair))
        }
      }
      made = []
      return goesOn()
    }
  }
}

// MARK: - Reading

extension ReplayedState {
  /// Calls a body with each key of an interval, in order, and the revision of its last put.
  package func forEachKey(
    in interval: KeyInterval,
    _ body: (_ key: [UInt8], _ modified: Revision) -> Void
  ) {
    machine.store.index.visit(interval, at: revision) { key, state in
      body(key.array(), state.modified)
      return true
    }
  }

  /// Returns a key with its value; nil if it does not exist.
  package func pair(of key: [UInt8]) throws -> KeyValue? {
    guard let state = machine.store.state(of: key.rawSpan) else { return nil }
    do throws(KVError) {
      let (value, lease) = try rows.value(of: key.rawSpan, at: state)
      return KeyValue.with {
        ($0.key, $0.value, $0.lease) = (key, value, lease)
        ($0.createRevision, $0.modRevision) = (state.created.main, state.modified.main)
        $0.version = state.version
      }
    } catch {
      throw ReplayError.failed(path: directory.path, index: index, .store(error))
    }
  }

  /// Returns the rows of all buckets but `key`.
  package func buckets() throws -> [EtcdBucket: [StoredRow]] {
    try machine.finishCompactions()
    var buckets = try bucketsWithoutHashes()
    PasswordHashes(passwords: machine.plainPasswords).fill(in: &buckets)
    return buckets
  }

  private func bucketsWithoutHashes() throws -> [EtcdBucket: [StoredRow]] {
    try machine.commit()
    return try StoredDatabase(opening: "db", in: memory).buckets
  }
}
