package import BackendStore
internal import ByteCoding
internal import SchemaFormat

/// Index and term of the last log entry whose effects are in the database.
///
/// At its next start, the member applies the entries after this index. The index must therefore
/// become durable in the same commit as the effects of its entry. While an entry is applied, its
/// index is held back. It becomes the current one when the first critical section of the entry
/// begins, because no commit can happen before that section ends:
///
///     beginApplying(7)   sectionBegan    put put   end of section   finishApplying
///     ───────┬────────────────┬──────────────────────────┬────────────────┬───────
///     a commit here saves 6   └─── no commit possible ───┘   a commit here saves 7
///
/// Several parts of a member share this object. While an entry is applied, they call
/// ``lockInsideApply(_:)`` instead of ``Backend/lock()``.
///
/// - Invariant: Index and term on disk never decrease, unless ``force(_:)`` was called.
///
/// > Source: formats.md §6.2, §7.7; `server/etcdserver/cindex/cindex.go`,
/// > `server/etcdserver/server.go`, `applyEntryNormal`; `server/storage/backend/batch_tx.go`,
/// > `LockInsideApply`, in etcd; etcd#13766.
package final class ConsistentIndex {
  /// Index and term of an entry.
  package struct Position: Equatable, Sendable {
    /// Index of the entry.
    package var index: UInt64
    /// Term of the entry; 0 if the database does not contain it, as in 3.4.
    package var term: UInt64

    /// Creates a position.
    package init(index: UInt64 = 0, term: UInt64 = 0) {
      self.index = index
      self.term = term
    }
  }

  /// Rules of the emulated release.
  package let rules: StoreRules
  /// Index and term that the next commit saves.
  package private(set) var position = Position()
  /// The entry that is being applied, if any.
  package private(set) var applying: Position?
  /// Index and term that were last loaded or saved.
  private var saved = Position()
  /// Whether the next save may decrease index and term.
  private var isForced = false
  /// Membership that the next commit saves, as JSON; see ``ConfStateRecord``.
  private var pendingConfState: [UInt8]?

  /// Creates the consistent index of an empty database.
  package init(rules: StoreRules = .latest) { self.rules = rules }

  /// Loads index and term from a database.
  ///
  /// A value that is not eight bytes long counts as missing.
  package func load(from reader: some BufferedReader) throws(BackendError) {
    position = Position(
      index: try Self.number(.consistentIndex, reader),
      term: try Self.number(.term, reader)
    )
    saved = position
    applying = nil
  }

  private static func number(
    _ key: MetaKey,
    _ reader: some BufferedReader
  ) throws(BackendError) -> UInt64 {
    let bytes = try reader.value(for: key.nameBytes, in: .meta) ?? []
    return bytes.count == 8 ? bytes.rawSpan.bigEndian(at: 0) : 0
  }

  // MARK: - Applying

  /// Records which entry will be applied next.
  ///
  /// - Precondition: Its index is above the current one.
  package func beginApplying(index: UInt64, term: UInt64) {
    precondition(index > position.index, "entry \(index) is applied after \(position.index)")
    applying = Position(index: index, term: term)
  }

  /// Makes the entry that is being applied current, because one of its critical sections has begun.
  package func sectionBegan() {
    if let applying { position = applying }
  }

  /// Makes the applied entry current, even if it wrote nothing.
  package func finishApplying() {
    if let applying { position = applying }
    applying = nil
  }

  /// Begins a critical section for the entry that is being applied.
  ///
  /// - Throws: The errors of ``Backend/lock()``.
  @discardableResult
  package func lockInsideApply(_ backend: Backend) throws(BackendError) -> BatchTransaction {
    let batch = try backend.lock()
    sectionBegan()
    return batch
  }

  /// Runs a body in a critical section of the backend for the entry that is being applied.
  ///
  /// - Throws: The error of the body, after the section has ended, or the error of ending it.
  package func write<Value>(
    to backend: Backend,
    _ body: (BatchTransaction) throws(BackendError) -> Value
  ) throws(BackendError) -> Value {
    try backend.write { batch throws(BackendError) in
      sectionBegan()
      return try body(batch)
    }
  }

  /// Sets any position, even a lower one, after installing a snapshot or restoring a directory.
  package func force(_ position: Position) {
    self.position = position
    applying = nil
    isForced = true
  }

  /// Sets the membership that the next commit saves; nil saves nothing.
  package func setConfState(_ record: [UInt8]?) { pendingConfState = record }

  // MARK: - Saving

  /// Writes index, term and membership if they changed; called before each commit.
  ///
  /// An index of 0 is never saved, because it means that none was set.
  ///
  /// > Source: `cindex.go`, `UnsafeSave`, `unsafeUpdateConsistentIndex`, in etcd.
  package func save(to batch: BatchTransaction) throws(BackendError) {
    if let record = pendingConfState, rules.savesTerm {
      try batch.put(record, for: MetaKey.confState.nameBytes, in: .meta)
      pendingConfState = nil
    }
    guard position.index > 0, position != saved else { return }
    let isAbove = (position.term, position.index) > (saved.term, saved.index)
    guard isForced || isAbove else { return }
    isForced = false
    try batch.put(position.index.bigEndianBytes, for: MetaKey.consistentIndex.nameBytes, in: .meta)
    if rules.savesTerm, position.term > 0 {
      try batch.put(position.term.bigEndianBytes, for: MetaKey.term.nameBytes, in: .meta)
    }
    saved = position
  }
}

extension MetaKey {
  /// The key as bytes of the database.
  var nameBytes: [UInt8] { Array(rawValue.utf8) }
}
