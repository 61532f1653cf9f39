internal import Applying
internal import BackendStore
internal import ByteCoding
internal import DataDirCheck
package import DataDirReading
package import Environment
package import EtcdMessages
internal import KeyIndexing
internal import MVCCStore
internal import ProtoWire
package import SchemaFormat

/// A moment in the log of a member.
package enum LogMoment: Equatable, Sendable {
  /// After the last entry.
  case end
  /// After an entry, by its raft index.
  case index(UInt64)
  /// When a main revision was the current one.
  case revision(Int64)
  /// Just before the last time that a key was deleted.
  case beforeDeletion(of: [UInt8])
}

/// Why a moment cannot be reached.
package enum LogMomentError: Error, Equatable, Sendable {
  /// The log and the databases begin later; `first` is the first raft index that can be reached.
  case tooEarly(first: UInt64)
  /// The log ends before; with its last index and revision.
  case tooLate(lastIndex: UInt64, lastRevision: Int64)
  /// The log does not show a deletion of the key.
  case neverDeleted

  /// One-line error message.
  package var message: String {
    switch self {
    case .tooEarly(let first): "what is left of the log reaches back only to entry \(first)"
    case .tooLate(let index, let revision):
      "the log ends with entry \(index), at revision \(revision)"
    case .neverDeleted: "what is left of the log has no deletion of this key"
    }
  }
}

/// The keys of a member at a moment in its log, also from before a compaction.
///
/// The log is applied anew from the latest database before that moment, or from its first entry.
/// Values are read from log and database when they are asked for.
package final class ReplayedState {
  /// Raft index of the last entry that was applied.
  package var index: UInt64 { machine.appliedIndex }
  /// The current revision.
  package var revision: Int64 { machine.revision }
  /// Whether rows of the database that the replay began with could not be read.
  package var lacksRows: Bool { rows.lacksRows }

  private let directory: LoggedDirectory
  private let rows: ReplayedRows
  private let machine: StateMachine
  private let memory = InMemoryFileSystem()
  private let first: UInt64

  /// Applies the log of a directory up to a moment.
  ///
  /// - Parameters:
  ///   - moment: The moment.
  ///   - layout: The directory, with a log.
  ///   - files: File system of the directory.
  ///   - progress: Receives the number of bytes read.
  /// - Returns: The state at that moment.
  /// - Throws: ``LogMomentError``, ``ReplayError`` or `FileError`.
  /// - Complexity: O(*n* log *n*) in the entries and in the rows.
  package static func at(
    _ moment: LogMoment,
    of layout: DataDirLayout,
    in files: any FileSystem,
    progress: any ProgressSink = SilentProgress()
  ) throws -> ReplayedState {
    let directory = try LoggedDirectory(layout, in: files, progress: progress)
    guard let log = directory.log else { throw ReplayError.noLog(path: directory.path) }
    guard case .beforeDeletion(let key) = moment else {
      let state = try ReplayedState(directory, log, before: moment)
      try state.advance(to: moment)
      return state
    }
    var deletion: UInt64?
    let search = try ReplayedState(directory, log, before: .index(0))
    var existed = search.exists(key)
    try search.forEachEntry { entry in
      let exists = search.exists(key)
      if existed, !exists { deletion = entry.index }
      existed = exists
      return true
    }
    guard let deletion else { throw LogMomentError.neverDeleted }
    let state = try ReplayedState(directory, log, before: .index(deletion - 1))
    try state.advance(to: .index(deletion - 1))
    return state
  }

  /// Begins with the latest database from before a moment, or with nothing.
  ///
  /// For ``LogMoment/index(_:)`` 0, the earliest possible state is the result.
  private init(
    _ directory: LoggedDirectory,
    _ log: EntryLog,
    before moment: LogMoment
  ) throws {
    self.directory = directory
    let base = try directory.base(before: moment)
    rows = ReplayedRows(log, base: base)
    first = (base?.consistentIndex ?? 0) + 1
    machine = try directory.machine(after: base, storage: rows, in: memory)
  }

  // The database and its transactions refer to each other; closing it breaks the reference cycle.
  deinit { _ = Result { try machine.close() } }

  private func exists(_ key: [UInt8]) -> Bool { machine.store.state(of: key.rawSpan) != nil }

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

extension ReplayedState {
  /// Lists the changes of some keys up to a revision, also those that were compacted since.
  ///
  /// - Parameters:
  ///   - interval: Which keys.
  ///   - revision: The last main revision of interest.
  ///   - layout: The directory.
  ///   - files: File system of the directory.
  ///   - progress: Receives the number of bytes read.
  /// - Returns: The changes, the oldest first; none without a log or a state to begin with.
  /// - Throws: ``ReplayError`` or `FileError`.
  /// - Complexity: O(*n* log *n*) in the entries and in the rows before them.
  package static func changes(
    of interval: KeyInterval,
    through revision: Int64,
    in layout: DataDirLayout,
    _ files: any FileSystem,
    progress: any ProgressSink
  ) throws -> [LoggedChange] {
    let directory = try LoggedDirectory(layout, in: files, progress: progress)
    guard let log = directory.log else { return [] }
    let state: ReplayedState
    do {
      state = try ReplayedState(directory, log, before: .index(0))
    } catch is LogMomentError {
      return []
    }
    var made: [(revision: Int64, events: [Event])] = []
    state.machine.store.onChange = { made.append(($0, $1)) }
    var changes: [LoggedChange] = []
    guard state.revision < revision else { return [] }
    try state.forEachEntry { entry in
      for (main, events) in made where main <= revision {
        for (sub, event) in events.enumerated() {
          guard let pair = event.kv, interval.contains(pair.key.rawSpan) else { continue }
          let row = Revision(main: main, sub: Int64(sub))
          changes.append(
            LoggedChange(
              at: RevisionKey(revision: row, isTombstone: event.type == .delete),
              index: entry.index,
              term: entry.term,
              pair: pair
            )
          )
        }
      }
      made = []
      return state.revision < revision
    }
    state.machine.store.onChange = nil
    return changes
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
    try machine.commit()
    return try StoredDatabase(try memory.open("db"), path: "db", name: "db").buckets
  }
}
