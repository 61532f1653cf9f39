internal import ByteCoding
package import EtcdMessages
package import SchemaFormat

extension TreeIndex {
  /// Visits the keys in an interval that existed at a main revision, in key order.
  ///
  /// - Parameters:
  ///   - interval: Keys to visit.
  ///   - main: Main revision.
  ///   - body: Receives a key and its state, and returns whether to continue.
  /// - Complexity: O(log *n* + *m*) for *m* keys of the interval
  package func visit(
    _ interval: KeyInterval,
    at main: Int64,
    _ body: (RawSpan, IndexedState) -> Bool
  ) {
    visitRecords(of: interval) { record in
      guard let state = state(of: record, at: main) else { return true }
      return body(tree.records.bytes.rawSpan.extracting(tree.records.keyRange(of: record)), state)
    }
  }

  /// Visits all keys that existed at a main revision, in no order.
  ///
  /// - Complexity: O(*n*)
  package func visitAll(at main: Int64, _ body: (RawSpan, IndexedState) -> Void) {
    for record in tree.records.ids {
      guard let state = state(of: record, at: main) else { continue }
      body(tree.records.bytes.rawSpan.extracting(tree.records.keyRange(of: record)), state)
    }
  }

  /// The keys in an interval that existed at a main revision, each with its revision then.
  ///
  /// > Source: upstream `treeIndex.Range`.
  package func range(_ interval: KeyInterval, at main: Int64) -> [(key: [UInt8], Revision)] {
    var found: [(key: [UInt8], Revision)] = []
    visit(interval, at: main) { key, state in
      found.append((key.array(), state.modified))
      return true
    }
    return found
  }

  /// The revisions of the keys in an interval at a main revision, in key order.
  ///
  /// - Parameters:
  ///   - interval: Keys to include.
  ///   - main: Main revision.
  ///   - limit: Maximum number of revisions to return; nil for all.
  /// - Returns: The revisions, and their number without the limit.
  ///
  /// > Source: formats.md §7.3; upstream `treeIndex.Revisions`.
  package func revisions(
    _ interval: KeyInterval,
    at main: Int64,
    limit: Int? = nil
  ) -> (revisions: [Revision], total: Int) {
    let limit = limit ?? .max
    var revisions: [Revision] = []
    var total = 0
    visitRecords(of: interval) { record in
      guard let state = state(of: record, at: main) else { return true }
      if revisions.count < limit { revisions.append(state.modified) }
      total += 1
      return true
    }
    return (revisions, total)
  }

  /// Number of keys in an interval that existed at a main revision.
  ///
  /// > Source: upstream `treeIndex.CountRevisions`.
  package func countRevisions(_ interval: KeyInterval, at main: Int64) -> Int {
    var total = 0
    visitRecords(of: interval) { record in
      if state(of: record, at: main) != nil { total += 1 }
      return true
    }
    return total
  }

  /// Visits the records in an interval, in key order, until `body` returns false.
  @inline(__always)
  private func visitRecords(of interval: KeyInterval, _ body: (RecordID) -> Bool) {
    if case .key(let key) = interval {
      if let record = tree.find(key.rawSpan) { _ = body(record) }
      return
    }
    let (first, end) = interval.bounds
    if let end, !first.lexicographicallyPrecedes(end) { return }
    let tree = tree.ordered
    let stop = end.map { tree.seek($0.rawSpan) } ?? KeyTreePath()
    tree.visit(from: tree.seek(first.rawSpan), to: stop, body)
  }
}
