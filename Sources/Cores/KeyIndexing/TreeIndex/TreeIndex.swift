internal import ByteCoding
package import SchemaFormat

/// Sizes at which a ``TreeIndex`` divides its nodes and closes gaps in its memory.
package struct IndexLayout: Hashable, Sendable {
  /// Maximum number of keys in a node, from 3 to 63.
  package var nodeCapacity = KeyTreeNodes.capacityMax
  /// Bytes of removed keys that may stay, however few keys are left.
  package var deadByteCountMax = 4096
  /// Unused changes that may stay, however few are left.
  package var deadChangeCountMax = 1024
  /// Whether the keys are in order from the start, or only after ``TreeIndex/order()``.
  package var isOrdered = true

  /// Creates the layout for millions of keys.
  package init() {}
}

/// Index of all keys of a store with their revisions, in key order.
///
/// It behaves like a map from keys to ``KeyIndex``, but is designed for a million keys: the keys
/// are in a ``KeyTree`` and their changes in one arena. Each key takes 64 bytes plus its own
/// length. A copy is a snapshot.
///
/// Revisions may come from disk, so an invalid one throws a ``KeyIndexError``.
///
/// > Source: formats.md §7.2, §7.3, §7.5; upstream `server/storage/mvcc/index.go`, `treeIndex`.
package struct TreeIndex: Sendable {
  /// Rules of the emulated release.
  package let rules: KeyIndexRules
  let layout: IndexLayout

  var tree: KeyTree<IndexEntry>
  /// Blocks of changes.
  var changes: [Change] = []
  /// Number of changes in the arena that belong to no key any more.
  var deadChangeCount = 0

  /// Creates an empty index.
  package init(rules: KeyIndexRules = .latest, layout: IndexLayout = IndexLayout()) {
    self.rules = rules
    self.layout = layout
    tree = KeyTree(
      capacity: layout.nodeCapacity,
      deadByteCountMax: layout.deadByteCountMax,
      isOrdered: layout.isOrdered
    )
  }

  /// Number of keys, including deleted keys that are not yet compacted.
  package var count: Int { tree.count }

  /// Whether the index has no keys.
  package var isEmpty: Bool { count == 0 }

  /// Reserves capacity for `keyCount` keys; unused capacity does not become resident memory.
  package mutating func reserveCapacity(keyCount: Int) {
    tree.records.reserveCapacity(keyCount * (MemoryLayout<IndexEntry>.stride + 128))
    tree.table?.reserveCapacity(keyCount)
  }

  /// Prefetches the hash table slot of a key; does nothing if the index is ordered.
  package func prefetch(_ key: RawSpan) { tree.table?.prefetch(key.tableHash) }

  /// Whether the keys are kept in order; if not, each read of a range sorts them all.
  package var isOrdered: Bool { tree.isOrdered }

  /// Keeps the keys in order from now on, which makes ranges fast and single keys slower.
  ///
  /// - Complexity: O(*n* log *n*) the first time
  package mutating func order() { tree.order() }
}

// MARK: - Writing

extension TreeIndex {
  /// Records a put.
  ///
  /// - Throws: ``KeyIndexError/notAbove(revision:modified:)`` unless the revision is higher than
  ///   all revisions of the key.
  /// - Complexity: O(log *n*)
  package mutating func put(_ revision: Revision, for key: [UInt8]) throws(KeyIndexError) {
    _ = try put(revision, for: key.rawSpan)
  }

  /// Records a put, and returns the new state of the key.
  ///
  /// - Throws: As ``put(_:for:)``.
  /// - Complexity: O(log *n*)
  package mutating func put(
    _ revision: Revision,
    for key: RawSpan
  ) throws(KeyIndexError) -> IndexedState {
    let change = try Change(revision)
    let record = try begin(key, change, KeySummary(put: change))
    let entry = tree[record]
    return withChanges(of: entry) { changes in
      entry.summary.state(of: entry.count - 1, in: changes)
    }
  }

  /// Records a deletion.
  ///
  /// - Throws: ``KeyIndexError/revisionNotFound`` if the key does not exist,
  ///   ``KeyIndexError/notAbove(revision:modified:)`` as ``put(_:for:)``.
  /// - Complexity: O(log *n*)
  package mutating func tombstone(_ revision: Revision, for key: [UInt8]) throws(KeyIndexError) {
    try tombstone(revision, for: key.rawSpan)
  }

  /// Records a deletion, for a key given as a span.
  package mutating func tombstone(_ revision: Revision, for key: RawSpan) throws(KeyIndexError) {
    let change = try Change(revision, isTombstone: true)
    guard let record = tree.find(key) else { throw .revisionNotFound }
    try append(change, to: record)
  }

  /// Records a row that is read on startup; rows must come in order of revision.
  ///
  /// - Parameters:
  ///   - row: Key of the row.
  ///   - key: User key in the row's value.
  ///   - createRevision: `create_revision` of the row's value; ignored for a tombstone.
  ///   - version: `version` of the row's value; ignored for a tombstone.
  /// - Throws: As ``put(_:for:)`` and ``tombstone(_:for:)``. Upstream panics if a put is not higher
  ///   than the last change, and only logs a tombstone of a missing key.
  /// - Complexity: O(log *n*)
  ///
  /// > Source: formats.md §7.5; upstream `server/storage/mvcc/kvstore.go`, `restoreIntoIndex`.
  package mutating func restore(
    _ row: RevisionKey,
    for key: RawSpan,
    createRevision: Int64,
    version: Int64
  ) throws(KeyIndexError) {
    let change = try Change(row.revision, isTombstone: row.isTombstone)
    guard row.isTombstone else {
      let created = Revision(main: createRevision)
      let summary = KeySummary(restored: change, created: created, version: version)
      _ = try begin(key, change, summary)
      return
    }
    if let record = tree.find(key) { return try append(change, to: record) }
    guard rules.restoresTombstones else { return }
    _ = try begin(key, change, KeySummary(restoredTombstone: change))
  }

  /// Inserts a new key with all its revisions.
  ///
  /// - Throws: ``KeyIndexError/notEmpty(modified:)`` if the key is already in the index.
  /// - Complexity: O(log *n*)
  package mutating func insert(_ keyIndex: KeyIndex) throws(KeyIndexError) {
    guard let summary = keyIndex.summary else { return }
    if let record = tree.find(keyIndex.key.rawSpan) {
      throw .notEmpty(modified: tree[record].summary.last.revision)
    }
    guard keyIndex.key.count <= KeyRecords<IndexEntry>.keyByteCountMax else {
      throw .keyTooLong(byteCount: keyIndex.key.count)
    }
    var entry = IndexEntry(summary)
    if entry.count > 1 {
      let start = changes.count
      Self.allocateBlock(entry.count, in: &changes)
      for (index, change) in keyIndex.changes.enumerated() { changes[start + index] = change }
      entry.offset = UInt32(start)
    }
    _ = tree.insert(keyIndex.key.rawSpan, entry)
  }

  /// Inserts a new key with a summary, or appends a change to an existing key.
  private mutating func begin(
    _ key: RawSpan,
    _ change: Change,
    _ summary: KeySummary
  ) throws(KeyIndexError) -> RecordID {
    guard key.byteCount <= KeyRecords<IndexEntry>.keyByteCountMax else {
      throw .keyTooLong(byteCount: key.byteCount)
    }
    let (record, isNew) = tree.insert(key, IndexEntry(summary))
    if !isNew { try append(change, to: record) }
    return record
  }

  private mutating func append(_ change: Change, to record: RecordID) throws(KeyIndexError) {
    var entry = tree[record]
    if change.isTombstone, entry.summary.isDeleted { throw .revisionNotFound }
    guard change.isAbove(entry.summary.last) else {
      throw .notAbove(revision: change.revision, modified: entry.summary.last.revision)
    }
    append(change, to: &entry)
    tree[record] = entry
    if isSparse { rebuildChanges() }
  }
}

// MARK: - Reading

extension TreeIndex {
  /// State of a key at a main revision; nil if it did not exist.
  ///
  /// - Complexity: O(log *n*)
  package func get(_ key: [UInt8], at main: Int64) -> IndexedState? { get(key.rawSpan, at: main) }

  /// State of a key, given as a span, at a main revision; nil if it did not exist.
  package func get(_ key: RawSpan, at main: Int64) -> IndexedState? {
    guard let record = tree.find(key) else { return nil }
    return state(of: record, at: main)
  }

  /// All revisions of a key; nil if the key is not in the index.
  ///
  /// - Complexity: O(log *n*), and O(*m*) in the changes of the key
  package func keyIndex(_ key: [UInt8]) -> KeyIndex? {
    tree.find(key.rawSpan).map { keyIndex(of: $0, key: key) }
  }

  func keyIndex(of record: RecordID, key: [UInt8]) -> KeyIndex {
    let entry = tree[record]
    return withChanges(of: entry) { changes in
      KeyIndex(key: key, rules: rules, summary: entry.summary, changes: changes)
    }
  }

  @inline(__always)
  func state(of record: RecordID, at main: Int64) -> IndexedState? {
    let entry = tree[record]
    return withChanges(of: entry) { entry.summary.get(at: main, in: $0) }
  }
}

extension TreeIndex: Equatable {
  /// Whether both contain the same keys with the same generations.
  ///
  /// - Complexity: O(*n*)
  package static func == (left: TreeIndex, right: TreeIndex) -> Bool {
    guard left.count == right.count else { return false }
    return left.tree.records.ids.allSatisfy { record in
      let key = left.tree.key(of: record)
      return right.keyIndex(key).map(left.keyIndex(of: record, key: key).hasSameHistory) ?? false
    }
  }
}

extension TreeIndex {
  /// Checks the invariants of the index.
  ///
  /// - Throws: ``BrokenInvariant`` for the first violated invariant.
  /// - Complexity: O(*n* log *n*)
  package func checkInvariants() throws(BrokenInvariant) {
    try tree.checkInvariants()
    var blocks: [Range<Int>] = []
    for record in tree.records.ids {
      let entry = tree[record]
      if entry.count > 1 {
        blocks.append(entry.offset(upTo: IndexEntry.capacity(entry.count)))
        let end = blocks[blocks.count - 1].upperBound
        try BrokenInvariant.unless(
          end <= changes.count,
          "a block ends at \(end) of \(changes.count) changes"
        )
      }
      try keyIndex(of: record, key: tree.key(of: record)).checkInvariants()
    }
    blocks.sort { $0.lowerBound < $1.lowerBound }
    for (block, next) in zip(blocks, blocks.dropFirst()) {
      try BrokenInvariant.unless(
        block.upperBound <= next.lowerBound,
        "blocks \(block) and \(next) overlap"
      )
    }
    let liveCount = blocks.reduce(0) { $0 + $1.count }
    try BrokenInvariant.unless(
      liveCount + deadChangeCount == changes.count,
      "\(liveCount) changes and \(deadChangeCount) dead ones of \(changes.count)"
    )
  }

  /// Checks the invariants between an earlier state of the index and this one, key by key.
  ///
  /// - Throws: ``BrokenInvariant`` for the first violated invariant.
  /// - Complexity: O(*n* log *n*)
  package func checkStep(from earlier: TreeIndex) throws(BrokenInvariant) {
    for record in tree.records.ids {
      let key = tree.key(of: record)
      if let before = earlier.keyIndex(key) {
        try keyIndex(of: record, key: key).checkStep(from: before)
      }
    }
  }
}

extension IndexEntry {
  /// Range of the entry's block in the arena, with space for a number of changes.
  fileprivate func offset(upTo room: Int) -> Range<Int> { Int(offset)..<Int(offset) + room }
}
