internal import ByteCoding
internal import DataDirAdvice
internal import DataDirCheck
internal import DataDirReading
internal import DataDirWriting
internal import Environment
internal import EtcdMessages
internal import Findings
internal import Histories
internal import ProtoWire
internal import RepairProof
internal import Replay
internal import SchemaFormat

/// The keys from which a member that is alone goes on, with a new database and a new log.
struct KeptState: Sendable {
  enum Origin {
    /// The sound database at a path, or else the empty state, and entries of these sources.
    case files(RelatedSources, databasePath: String?)
    /// Single rows and entries of all sources.
    case salvage
  }

  /// Which state of the cluster they are.
  let state: RepairResult.State
  /// Where they come from.
  let origin: Origin
  /// Their revision.
  let revision: Int64
  /// The row of each key, in order.
  let rows: RowList
  /// The other buckets.
  let buckets: Buckets
  /// The keys whose last put or delete is assumed to have succeeded, without proof.
  var guessedKeys: Set<UInt64> = []
  /// Reads the keys with their values.
  let read: @Sendable () throws -> ExportedKeys
}

/// Makes a plan of some keys, for a member that is alone; no plan has a proof yet.
///
/// Raft's index and the revision go forward in all these results, so that clients with a cache
/// notice.
struct StateProposals {
  private let proposals: Proposals
  /// What the WAL leads to from its first entry on; nil if that is not known.
  private let rebuild: DatabaseRebuild?

  private var input: RepairInput { proposals.input }
  private var parts: DirectoryParts { input.parts }
  private var related: RelatedSources { input.related }

  init(_ proposals: Proposals, rebuild: DatabaseRebuild? = nil) {
    (self.proposals, self.rebuild) = (proposals, rebuild)
  }

  /// Proposes to go on from the keys of an earlier moment.
  ///
  /// - Throws: ``RepairRefusal``; `LogMomentError` or `RangeError` if no file leads to the moment.
  func plan(keeping state: EarlierState, on files: any FileSystem) throws -> RepairPlan {
    guard input.isAlone else { throw RepairRefusal.notAlone }
    let read: @Sendable () throws -> ExportedKeys = { [progress = input.progress] in
      try state.read(in: files, progress: progress)
    }
    let keys = try read()
    guard !keys.lacksRows else { throw RepairRefusal.noDatabase(nil) }
    let kept = KeptState(
      state: .earlier(revision: keys.revision, index: keys.index),
      origin: .files(state.related, databasePath: keys.databasePath),
      revision: keys.revision,
      rows: try hashedRows(of: keys, in: state.related),
      buckets: try keys.buckets().mapValues(\.byKey),
      read: read
    )
    let step = RepairStep.earlierKeys(revision: keys.revision, from: keys.databasePath)
    return try plan(keeping: kept, step)
  }

  /// Reads only the values whose rows the database that the keys began with does not have.
  private func hashedRows(of keys: ExportedKeys, in related: RelatedSources) throws -> RowList {
    let sources = [related.own] + related.relatives.map(\.source)
    let base = try sources.first {
      $0.layout.database?.path == keys.databasePath && keys.databasePath != nil
    }
    .flatMap { try $0.isSound() ? $0.rows() : nil }
    var list = RowList(sharing: [base?.rows ?? []])
    let all = keys.keys
    for key in all.indices.sorted(by: { all[$0].modified < all[$1].modified }).lazy.map({ all[$0] })
    {
      if let row = base?.copies(at: key.modified).first(where: \.isReached) {
        list.append(row)
        continue
      }
      let value = try keys.pair(of: key).encoded(as: .gogo)
      let view = try KeyValueView(decoding: value.rawSpan)
      list.append(HashedRow(RevisionKey(revision: key.modified), view, in: value.rawSpan))
    }
    return list
  }

  /// Keeps rows that were chosen for one moment.
  private func kept(
    _ rows: JoinedRows,
    of related: RelatedSources,
    as state: RepairResult.State
  ) throws -> KeptState {
    let buckets = try smallBuckets(of: related)
    return KeptState(
      state: state,
      origin: .salvage,
      revision: rows.compacted,
      rows: try rows.hashedRows().keeping { $0.content.key != WrittenContent.emptyKey },
      buckets: buckets
    ) { try rows.keys(buckets: buckets) }
  }

  /// Proposes to go on from a revision at which the rows and entries leave one value for each key.
  func likelyPlan(at revision: Int64) throws -> RepairPlan {
    let history = try related.history()
    let rows = try JoinedRows(history, of: related, at: history.moment(atRevision: revision))
    let state = try kept(rows, of: related, as: .earlier(revision: revision, index: nil))
    return try plan(keeping: state, .provenKeys(revision: revision))
  }

  /// Proposes to give each key the newest value that can be read; nil if nothing can be read.
  ///
  /// This is the last resort, for files in which nothing tells how the pages fit the log.
  func salvagePlan() throws -> RepairPlan? {
    guard input.isAlone else { return nil }
    // Without the WAL, nothing links another source to a database that is chosen.
    let related =
      input.choice?.kept.part == .database ? try RelatedSources(related.own, []) : related
    let history = try related.history().guessed(through: nil)
    let hasEntries = try related.logs.contains { try !$0.log().runs.isEmpty }
    guard try history.rows.count > 0 || hasEntries || !related.own.rows().rows.isEmpty else {
      return nil
    }
    let end = history.moment(atRevision: history.lastRevision)
    var state = try kept(try JoinedRows(history, of: related, at: end), of: related, as: .mixed)
    state.guessedKeys = history.keys(guessedAt: end, from: try related.history())
    return try plan(keeping: state, .salvageKeys(count: state.rows.count))
  }

  /// Returns each bucket but `key` from the newest database that has it whole, or else from the log.
  private func smallBuckets(of related: RelatedSources) throws -> [EtcdBucket: [[UInt8]: [UInt8]]] {
    let own = related.own
    let others = try related.usable.map { ($0.source, try $0.source.revision()) }.ordered {
      $0.1 > $1.1
    }
    let laterCount = try others.prefix {
      try $1 > own.revision() && $0.consistentIndex ?? 0 > own.consistentIndex ?? .max
    }.count
    var databases = others.map(\.0)
    databases.insert(own, at: laterCount)
    var buckets = rebuild?.smallBuckets.mapValues(\.byKey) ?? [:]
    for bucket in EtcdBucket.allCases where bucket != .key {
      let found = try databases.map { try $0.pairs(of: bucket) }
      let best = found.first { $0.isWhole && !$0.pairs.isEmpty }?.pairs
      buckets[bucket] = best ?? buckets[bucket] ?? found[0].pairs
    }
    let lost = try [EtcdBucket.lease, .auth, .authUsers, .authRoles].filter {
      try !related.own.pairs(of: $0).isWhole
    }
    guard !lost.isEmpty, databases.count > 1 else { return buckets }
    // The WAL may have changed these since the other databases.
    let state = EarlierState(at: .end, of: related, trustsDatabase: false)
    let later = try ifReached { try state.read(in: input.fileSystem, progress: input.progress) }
    guard let later,
      later.index ?? 0 > others.compactMap(\.0.consistentIndex).max() ?? 0
    else { return buckets }
    let replayed = try later.buckets()
    for bucket in lost { buckets[bucket] = replayed[bucket]?.byKey ?? [:] }
    return buckets
  }

  private func plan(keeping state: KeptState, _ step: RepairStep) throws
    -> RepairPlan
  {
    let index = max(RevisionJump.lastIndex(in: input), 1)
    let revision =
      input.goal.keepsRevision
      ? state.revision : try RevisionJump.revision(above: state.revision, input)
    return try proposals.plan(
      refounding: DatabaseChoice(state, step, index: index, revision: revision)
    )
  }
}

/// Returns what some work gives; nil if the files do not lead there.
func ifReached<Value>(_ work: () throws -> Value) throws(FileError) -> Value? {
  do { return try work() } catch let error as FileError {
    if case .notFound = error { return nil } else { throw error }
  } catch { return nil }
}
