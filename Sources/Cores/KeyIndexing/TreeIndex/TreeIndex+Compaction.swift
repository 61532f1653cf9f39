internal import ByteCoding
package import SchemaFormat

extension TreeIndex {
  /// Removes the revisions that reads from a main revision on do not need.
  ///
  /// - Returns: The remaining revisions up to the compact revision, whose rows must stay on disk.
  /// - Complexity: O(*n*)
  ///
  /// > Source: formats.md §7.4; upstream `treeIndex.Compact`.
  package mutating func compact(at main: Int64) -> RevisionSet {
    var available: [Revision] = []
    _ = compact(at: main, from: [], keyCountMax: .max, into: &available)
    return RevisionSet(available)
  }

  /// Runs one step of a compaction, so that writes do not wait for all of it.
  ///
  /// Between the steps, the index accepts writes, and reads from the compact revision on. An index
  /// without order needs only one step.
  ///
  /// - Parameters:
  ///   - main: The compact revision.
  ///   - key: First key of the step: empty for the first step, then the result of the step before.
  ///   - keyCountMax: Maximum number of keys to process; at least one.
  ///   - available: Receives the remaining revisions of these keys up to the compact revision.
  /// - Returns: First key of the next step; nil if this was the last one.
  /// - Complexity: O(*m* log *n*) in the keys of the step
  package mutating func compact(
    at main: Int64,
    from key: [UInt8],
    keyCountMax: Int,
    into available: inout [Revision]
  ) -> [UInt8]? {
    precondition(keyCountMax > 0, "a step cannot have \(keyCountMax) keys")
    var emptied: [RecordID] = []
    var cursor = isOrdered ? tree.seek(key.rawSpan) : KeyTreePath()
    var next = isOrdered ? tree.record(at: cursor) : tree.records.id(from: 0)
    var restCount = isOrdered ? keyCountMax : tree.count
    if !isOrdered { available.reserveCapacity(tree.count) }
    while restCount > 0, let record = next {
      if let revision = compact(record, at: main, &emptied) { available.append(revision) }
      if isOrdered { tree.advance(&cursor) }
      next = isOrdered ? tree.record(at: cursor) : tree.records.id(after: record)
      restCount -= 1
    }
    let nextKey = next.map { tree.key(of: $0) }
    emptied.forEach { tree.remove($0) }
    if tree.isSparse { tree.rebuild() }
    if isSparse { rebuildChanges() }
    return nextKey
  }

  private mutating func compact(
    _ record: RecordID,
    at main: Int64,
    _ emptied: inout [RecordID]
  ) -> Revision? {
    var entry = tree[record]
    let (cut, rest) = withChanges(of: entry) { changes in
      let cut = entry.summary.cut(at: main, in: changes, rules)
      return (cut, entry.summary.dropping(cut.dropCount, in: changes))
    }
    guard let rest else {
      deadChangeCount += IndexEntry.capacity(entry.count)
      emptied.append(record)
      return cut.available
    }
    if cut.dropCount > 0 {
      removeFirst(cut.dropCount, of: &entry, leaving: rest)
      tree[record] = entry
    }
    return cut.available
  }

  /// The revisions that HashKV includes at a main revision, whether or not they are compacted.
  ///
  /// - Complexity: O(*n*)
  ///
  /// > Source: formats.md §8.2; upstream `treeIndex.Keep`.
  package func keep(at main: Int64) -> RevisionSet { RevisionSet(unsortedKeep(at: main)) }

  /// The revisions of ``keep(at:)``, in no order.
  package func unsortedKeep(at main: Int64) -> [Revision] {
    var kept: [Revision] = []
    for record in tree.records.ids {
      let entry = tree[record]
      let revision = withChanges(of: entry) { entry.summary.keep(at: main, in: $0) }
      if let revision { kept.append(revision) }
    }
    return kept
  }
}
