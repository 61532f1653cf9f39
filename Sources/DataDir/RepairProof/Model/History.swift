package import Applying
internal import BackendStore
internal import BoltStore
internal import ByteCoding
internal import ClusterState
internal import DataDirCheck
internal import DataDirReading
internal import Environment
package import EtcdMessages
internal import KeyIndexing
internal import MVCCStore
internal import ProtoWire
internal import SchemaFormat

/// What the entries of a run make of a first state.
///
/// The replay looks at no other database.
struct History: Sendable {
  /// The state after an entry.
  struct Moment: Sendable {
    let revision: Int64
    let compaction: Int64
    let settings: Settings
  }

  /// The rows of the first state, and all that the entries make; no later compaction removes any.
  private(set) var rows: RowList
  /// The first state, the last one, and those that were asked for, by index.
  private(set) var moments: [UInt64: Moment]
  /// The entry that cannot be read or applied; nil for none.
  private(set) var failedIndex: UInt64?
  /// Whether every entry of the result was applied.
  private(set) var isComplete: Bool
  private var startIndex: UInt64
  /// The revision of the first state, and that after each entry.
  private var revisions: [Int64]

  /// Applies the entries up to `last`, and keeps the states after some of them.
  ///
  /// - Throws: `FileError` if a source cannot be read.
  init(_ claim: Claim, _ run: EntrySequence, through last: UInt64, keeping indexes: Set<UInt64>)
    throws
  {
    let start = claim.start
    (rows, startIndex, revisions) = (start.rows, start.index, [start.revision])
    let settings = Settings(start.buckets)
    moments = [
      start.index: Moment(
        revision: start.revision,
        compaction: start.compaction,
        settings: settings
      )
    ]
    isComplete = claim.lastIndex <= start.index
    guard last > start.index else { return }
    // Few requests read a value, so the values are kept only in a second attempt.
    let (before, wanted) = (self, indexes.union([last]))
    let count = run.writes.after(start.index).count
    for keepsValues in [false, true] {
      let storage = HashingStorage(start, writeCount: count, keepsValues: keepsValues)
      self = before
      try apply(run, through: last, to: storage, claim, keeping: wanted)
      rows = storage.rows
      if !storage.lacksValue { break }
    }
    if lastIndex < last { failedIndex = lastIndex + 1 }
    isComplete = lastIndex == claim.lastIndex
  }

  /// The last entry that was applied.
  var lastIndex: UInt64 { startIndex + UInt64(revisions.count - 1) }
  /// The revision after it.
  var revision: Int64 { revisions[revisions.count - 1] }
  /// The leases, users, roles and alarms after it.
  var settings: Settings { (moments[lastIndex] ?? moments[startIndex])?.settings ?? Settings([:]) }

  /// Returns the entry that has made a revision; nil if the first state has it, or none.
  func entry(making revision: Int64) -> UInt64? {
    let position = revisions.partitioningIndex { $0 >= revision }
    return (1..<revisions.count).contains(position) ? startIndex + UInt64(position) : nil
  }

  /// Whether an entry was applied, and has changed no key.
  func isWithoutEffect(_ index: UInt64) -> Bool {
    guard index > startIndex, index <= lastIndex else { return false }
    return revisions[Int(index - startIndex)] == revisions[Int(index - startIndex) - 1]
  }

  /// Stops at the first entry that cannot be read or applied.
  private mutating func apply(
    _ run: EntrySequence,
    through last: UInt64,
    to storage: HashingStorage,
    _ claim: Claim,
    keeping wanted: Set<UInt64>
  ) throws {
    guard case .success(let machine) = Result(catching: { try StateMachine(claim, storage) }) else {
      return try storage.throwReadError()
    }
    // The database and its transactions refer to each other; closing it breaks the cycle.
    defer { _ = Result { try machine.close() } }
    do {
      try run.forEach(after: startIndex, through: last) { entry, data in
        try machine.replay(entry, data)
        if wanted.contains(entry.index) { moments[entry.index] = try machine.moment() }
        revisions.append(machine.revision)
      }
    } catch is ApplyError {
      return
    }
  }
}

extension Claim {
  /// The last entry whose effects the result has, once etcd has started on it.
  package var lastIndex: UInt64 {
    switch result.state {
    case .latest: result.lastIndex
    case .earlier(_, let index): index ?? start.index
    case .mixed: start.index
    }
  }
}

extension StateMachine {
  /// Opens the first state of a claim in memory.
  fileprivate convenience init(_ claim: Claim, _ storage: HashingStorage) throws {
    var (options, buckets) = (claim.options, claim.start.buckets)
    (options.backend.storage.initialMapByteCount, options.keepsLastVoter) = (0, true)
    if claim.start.index > 0 {
      buckets[.meta, default: [:]][Array(MetaKey.consistentIndex.rawValue.utf8)] =
        claim.start.index.bigEndianBytes
    }
    let files = InMemoryFileSystem()
    let backend = try Backend(opening: "db", in: files, options.backend)
    try backend.write { batch throws(BackendError) in
      for (bucket, pairs) in buckets {
        try batch.createBucket(bucket)
        for (key, value) in pairs { try batch.put(value, for: key, in: bucket) }
      }
    }
    try backend.close()
    try self.init(in: files, path: "db", options, storage: storage, arbiter: claim.arbiter())
    store.reserveCapacity(keyCount: storage.rowCountMax)
  }

  /// Applies an entry; the members of a base may be those of another cluster, and do not matter.
  package func replay(_ entry: EntryView, _ data: RawSpan) throws {
    if let id = EntryPayload(forV2Store: entry, data)?.publishedRecord?.id,
      !cluster.members.contains(where: { $0.id == id })
    {
      return
    }
    _ = try apply(entry, data, isAnswered: false)
  }

  fileprivate func moment() throws -> History.Moment {
    try commit()
    var buckets: Buckets = [:]
    for bucket in Settings.buckets {
      for row in try backend.rows(in: bucket) { buckets[bucket, default: [:]][row.key] = row.value }
    }
    return History.Moment(
      revision: revision,
      compaction: max(compactRevision, 0),
      settings: Settings(buckets)
    )
  }
}
