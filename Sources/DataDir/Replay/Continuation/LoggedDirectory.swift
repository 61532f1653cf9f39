internal import Applying
internal import BackendStore
internal import ByteCoding
internal import DataDirCheck
package import DataDirReading
package import Environment
internal import EtcdMessages
internal import Histories
internal import MVCCStore
internal import ProtoWire
internal import SchemaFormat
internal import SnapFormat
internal import StoreV2

/// A data directory whose log is applied to one of its databases, or from the first entry on.
struct LoggedDirectory {
  /// Path of the directory.
  var path: String { layout.path }
  /// The log; nil if there is none, as beside a backup.
  let log: EntryLog?
  /// Which entries of the log are valid.
  private(set) var survey: LogSurvey
  /// Up to this index, the database has shown which dropped entries were applied.
  private var decidedIndex: UInt64 = 0
  /// The assumptions and rules under which a replay up to `index` matches the database.
  private var followed: (assumptions: Assumptions, rules: ApplyRules, index: UInt64)?
  private let layout: DataDirLayout
  private let files: any FileSystem
  private let progress: any ProgressSink

  /// Reads the log once, unless a check has done that.
  ///
  /// - Throws: `FileError`, or ``ReplayError/logTooLarge(path:)``.
  init(
    _ layout: DataDirLayout,
    checked wal: WALReport? = nil,
    in files: any FileSystem,
    progress: any ProgressSink
  ) throws {
    var directory: WALDirectory?
    if let part = layout.wal, try files.exists(part.path) {
      directory = try WALDirectory(fileSystem: files, path: part.path)
    }
    if let directory, !directory.segments.isEmpty {
      guard EntryPlace.canHold(directory) else {
        throw ReplayError.logTooLarge(path: directory.path)
      }
      let log = EntryLog(directory, in: files)
      survey = try log.survey(checked: wal, progress: progress)
      self.log = log
    } else {
      survey = LogSurvey()
      log = nil
    }
    self.layout = layout
    self.files = files
    self.progress = progress
    guard let log, !survey.entries.droppedByForce.isEmpty, let stored = try ownDatabase() else {
      return
    }
    do {
      var context = try ReplayContext(path: path, log, search, stored: stored, progress: progress)
      try context.followDroppedEntries()
      (survey, decidedIndex) = (context.survey, stored.consistentIndex)
    } catch is ReplayError {
      // Then `missing(after:)` names these entries.
    }
  }

  /// Finds the outcomes of uncertain entries that match the database, for use in later replays.
  ///
  /// - Throws: ``ReplayError`` or `FileError`.
  /// - Complexity: that of several replays of the whole log
  mutating func followDatabase() throws {
    guard let log, let stored = try ownDatabase() else { return }
    var context = try ReplayContext(path: path, log, search, stored: stored, progress: progress)
    context.showsContents = false
    var replay = try context.replayFollowingDatabase()
    try replay.giveUpRun()
    followed = (replay.assumptions, context.rules, stored.consistentIndex)
  }

  private var search: BaseSearch { BaseSearch(files: files, layout: layout, survey: survey) }

  /// Index of the last entry, also if it lies behind damage.
  var lastKnownIndex: UInt64 { max(survey.lastIndex, survey.entries.laterIndexes?.upperBound ?? 0) }

  /// Whether the log has the first entries of its cluster, also if a server would skip them.
  var reachesBack: Bool { continuing(after: 0).survey.reachesBack }

  /// Returns the directory with the entries that follow a database; damage before them is passed.
  func continuing(after index: UInt64) -> LoggedDirectory {
    var later = self
    let run = survey.runs.last { $0.baseIndex <= index && index <= $0.lastIndex }
    if index >= survey.lastIndex || index < survey.baseIndex, let run { later.survey = run }
    return later
  }

  /// What is missing where there is no log.
  static let noLog = "there is no WAL, which may hold later writes"

  /// Opens the database and those that were received as snapshots, as far as they can be read.
  func databases() throws -> [StoredDatabase] { try search.databases() }

  /// Opens the database; nil if it is missing or has no valid meta page.
  func ownDatabase() throws -> StoredDatabase? {
    try databases().first { $0.browser.path == layout.database?.path }
  }

  /// Names the first dropped entry in a range, unless the database shows whether it was applied.
  func undecidedDrop(after index: UInt64, through last: UInt64 = .max) -> String? {
    survey.entries.droppedByForce.lazy.map(\.firstIndex)
      .first { $0 > max(index, decidedIndex) && $0 <= last }
      .map { "--force-new-cluster has dropped entry \($0), which may have been acknowledged" }
  }

  /// Returns the newest `.snap.db` file that etcd ignores, if it has later entries than the log.
  ///
  /// A member that is killed between receiving a snapshot and writing its WAL record leaves one.
  func unusedDatabase() throws -> StoredDatabase? {
    var search = search
    search.usesOwnDatabase = false
    return try search.databases()
      .filter { $0.consistentIndex > survey.lastIndex && $0.browser.path != layout.database?.path }
      .max { $0.consistentIndex < $1.consistentIndex }
  }

  /// Returns a warning if an ignored `.snap.db` file has entries after `index`; otherwise nil.
  func laterDatabase(than index: UInt64) throws -> String? {
    guard let file = try unusedDatabase(), file.consistentIndex > index else { return nil }
    return "\(shown(file.browser.path)) has later ones, up to entry \(file.consistentIndex); name "
      + "that file with --source"
  }

  /// Which entries the log lacks although clients may rely on them; nil if it is whole.
  func missing(after consistentIndex: UInt64) -> String? {
    guard log != nil else { return Self.noLog }
    if survey.baseIndex > consistentIndex {
      return "the WAL lacks entries \(consistentIndex + 1) to \(survey.baseIndex)"
    }
    if let text = undecidedDrop(after: consistentIndex) { return text }
    switch survey.ending {
    case .log: break
    case .damage(let place, let observed), .gap(let place, let observed):
      if survey.isTorn, survey.ending == survey.lastEnding { break }
      return "\(place.file) offset \(place.offset): the WAL cannot be read further: \(observed)"
    }
    if consistentIndex > survey.lastIndex {
      return "the database says that it has applied entry \(consistentIndex), but the WAL ends with"
        + " \(survey.lastIndex): one of them is wrong or incomplete"
    }
    guard survey.commit > survey.lastIndex else { return nil }
    return "the WAL ends at entry \(survey.lastIndex), but entry \(survey.commit) was committed"
  }

  /// Opens a state machine after the last entry of a database.
  func machine(
    after base: StoredDatabase?,
    storage: any RowStorage,
    in memory: InMemoryFileSystem
  ) throws -> StateMachine {
    let index = base?.consistentIndex ?? 0
    do throws(BackendError) {
      try base?.copySmallBuckets(to: "db", in: memory)
    } catch {
      throw ReplayError.failed(path: path, index: index, .backend(error))
    }
    var options = ApplyOptions()
    let known = followed.flatMap { index < $0.index ? $0 : nil }
    options.rules = known?.rules ?? .common(in: base?.schema, survey)
    options.memberID = survey.metadata?.nodeID ?? 0
    options.keepsLastVoter = true
    if base != nil { options.snapshot = try search.snapshot(upTo: index) }
    do throws(ApplyError) {
      return try StateMachine(
        in: memory,
        path: "db",
        options,
        storage: storage,
        arbiter: DatabaseArbiter(known?.assumptions ?? Assumptions(), after: index)
      )
    } catch {
      throw ReplayError.failed(path: path, index: index, error)
    }
  }

  /// The first entry that a state machine needs after an index.
  ///
  /// Members and the v2 store come from a snapshot that can be older than the database.
  func firstNeeded(after index: UInt64) throws -> UInt64 {
    guard index > 0 else { return 1 }
    return min(index, try search.snapshot(upTo: index)?.index ?? index) + 1
  }

  /// Calls a body with each valid entry from an index on, until it returns false.
  func forEachEntry(
    from first: UInt64,
    _ body: (EntryView, RawSpan, EntryPlace) throws -> Bool
  ) throws {
    guard let log else { return }
    var failure: (any Error)?
    let isAsSurveyed = try log.forEach(of: survey, progress: progress) { entry, data, place in
      guard entry.index >= first else { return true }
      do {
        return try body(entry, data, place)
      } catch {
        failure = error
        return false
      }
    }
    if let failure { throw failure }
    if !isAsSurveyed { throw UnexpectedEntries() }
  }
}

extension ApplyRules {
  /// The rules of the most common patch release that writes such a database or log.
  static func common(in schema: SchemaVersion?, _ survey: LogSurvey) -> ApplyRules {
    .common(minor: schema?.minor ?? (survey.isOfOldRelease ? 4 : 5))
  }
}

extension DataDirLayout {
  /// Counts the keys of clients in the v2 store, as it is after the last entry of the log.
  ///
  /// - Throws: `FileError`, or ``ReplayError/logTooLarge(path:)``.
  /// - Complexity: O(*n*) in the bytes of the log
  package func v2KeyCount(in files: any FileSystem, progress: any ProgressSink) throws -> Int {
    guard kind == .dataDir else { return 0 }
    let directory = try LoggedDirectory(self, in: files, progress: progress)
    let snapshot = try BaseSearch(files: files, layout: self, survey: directory.survey)
      .snapshot(upTo: .max - 1)
    var store = snapshot?.store ?? V2LiveStore()
    var requests: [EntryPayload] = []
    try directory.forEachEntry(from: (snapshot?.index ?? 0) + 1) { entry, data, _ in
      if let request = EntryPayload(forV2Store: entry, data) { requests.append(request) }
      return true
    }
    store.replay(requests)
    return store.nodes.customLeafCount
  }
}
