internal import ByteCoding
internal import DataDirReading
internal import Environment
internal import EtcdMessages
internal import Histories
internal import SnapFormat
internal import StoreV2

/// The state with which a replay begins, before the first entry is applied.
enum ReplayBase: Equatable, Sendable {
  /// An empty state: the log has all entries from the first on.
  case nothing
  /// A database that has applied all entries up to its consistent index.
  case database(DataDirLayout.Part, index: UInt64)
  /// Like ``database(_:index:)``, but perhaps of another member, and older than the member's own.
  case backup(DataDirLayout.Part, index: UInt64)

  /// The database file and its consistent index; nil if the replay starts from an empty store.
  var start: (file: DataDirLayout.Part, index: UInt64)? {
    switch self {
    case .nothing: nil
    case .database(let file, let index), .backup(let file, let index): (file, index)
    }
  }

  /// Whether the replay starts before the member's database, so that the two can be compared.
  var leadsToDatabase: Bool { if case .database = self { false } else { true } }

  /// Opens the database, with ``start`` as its consistent index; nil for an empty state.
  func open(in files: any FileSystem) throws -> StoredDatabase? {
    try start.map {
      try StoredDatabase(opening: $0.file.path, name: $0.file.name, in: files).moved(to: $0.index)
    }
  }
}

/// Chooses the state with which a replay begins.
struct BaseSearch {
  let files: any FileSystem
  let layout: DataDirLayout
  let survey: LogSurvey
  /// Whether the member's own database may be the base.
  var usesOwnDatabase = true
  /// The base that the caller has chosen; nil to search for one.
  var backup: ReplayBase?

  /// Returns an empty state if the log has all entries, or else the database with the highest
  /// consistent index.
  ///
  /// - Throws: ``ReplayError/noBase(path:firstIndex:reason:)``.
  func choose(path: String) throws -> ReplayBase {
    if let backup { return backup }
    if survey.reachesBack || (survey.indexes == nil && survey.baseIndex == 0) { return .nothing }
    var reasons: [String] = []
    var best: ReplayBase?
    for file in try candidates() {
      let opened = try file.database(in: files)
      if let fault = opened.fault { reasons.append(fault) }
      guard let index = opened.database?.consistentIndex else { continue }
      guard index >= survey.baseIndex else {
        reasons.append("\(file.name) ends at entry \(index)")
        continue
      }
      if case .database(_, let other)? = best, other <= index { continue }
      // A new database gets all rows of its base.
      if !usesOwnDatabase, try opened.database?.hasDamagedRows() == true {
        reasons.append("rows of \(file.name) cannot be read")
        continue
      }
      best = .database(file, index: index)
    }
    guard let best else {
      throw ReplayError.noBase(
        path: path,
        firstIndex: survey.baseIndex &+ 1,
        reason: reasons.isEmpty ? "there is no database" : reasons.joined(separator: "; ")
      )
    }
    return best
  }

  /// Returns the v2 store with which a replay begins; nil for an empty one.
  func snapshot(for base: ReplayBase) throws(FileError) -> (store: V2LiveStore, index: UInt64)? {
    guard let index = base.start?.index else { return nil }
    return try snapshot(upTo: index)
  }

  /// Returns the v2 store of the newest snapshot file that does not go beyond an index.
  ///
  /// - Returns: nil if no such file can be read; from 3.8 on there is none.
  func snapshot(upTo index: UInt64) throws(FileError) -> (store: V2LiveStore, index: UInt64)? {
    guard let snap = layout.snap else { return nil }
    let names = try entries(of: snap).filter {
      $0.status.kind == .file && $0.name.hasSuffix(".snap")
        && $0.status.byteCount <= SnapFile.byteCountMax
    }.map(\.name)
    return try files.v2Snapshot(
      among: names.sorted(by: >).map { "\(snap.path)/\($0)" },
      upTo: index
    )
  }

  /// Opens the database and all databases that were received as snapshots, if they can be read.
  func databases() throws -> [StoredDatabase] {
    try candidates().compactMap { try $0.database(in: files).database }
  }

  /// Returns the database and all databases that were received as snapshots.
  private func candidates() throws(FileError) -> [DataDirLayout.Part] {
    var found: [DataDirLayout.Part] = []
    if usesOwnDatabase, let database = layout.database { found.append(database) }
    guard let snap = layout.snap else { return found }
    for entry in try entries(of: snap)
    where entry.name.hasSuffix(".snap.db") && entry.status.kind == .file {
      let name = snap.name.isEmpty ? entry.name : "\(snap.name)/\(entry.name)"
      found.append(DataDirLayout.Part(path: "\(snap.path)/\(entry.name)", name: name))
    }
    return found
  }

  /// Lists a folder; a missing one is empty.
  private func entries(of folder: DataDirLayout.Part) throws(FileError) -> [DirectoryEntry] {
    do throws(FileError) {
      return try files.list(folder.path)
    } catch {
      guard case .notFound = error else { throw error }
      return []
    }
  }
}

extension StoredDatabase {
  /// Reads bucket `key`, and returns whether any part of it cannot be read.
  fileprivate func hasDamagedRows() throws -> Bool {
    do {
      var rows = try RowStream(browser)
      try rows.forEach(progress: SilentProgress()) { _, _ in true }
      return !rows.damage.isEmpty
    } catch is BoltBrowserError {
      return true
    }
  }
}

extension DataDirLayout.Part {
  /// Opens the file as a database; nil if it is missing or invalid, with the reason.
  func database(in files: any FileSystem) throws -> (database: StoredDatabase?, fault: String?) {
    do {
      return (try StoredDatabase(opening: path, name: name, in: files), nil)
    } catch let error as BoltBrowserError {
      return (nil, error.message)
    } catch FileError.notFound {
      return (nil, "\(name) is missing")
    }
  }
}
