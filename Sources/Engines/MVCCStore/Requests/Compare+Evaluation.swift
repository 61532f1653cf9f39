internal import ByteCoding
package import EtcdMessages
internal import KeyIndexing
internal import SchemaFormat

extension Compare {
  /// Whether the condition holds.
  ///
  /// For a range, every key must meet the condition. If there is no key, all numbers count as zero,
  /// but a condition on the value is never met.
  ///
  /// - Throws: Only errors about damage.
  ///
  /// > Source: wire.md §4.4; `server/etcdserver/txn/txn.go`, `applyCompare`, in etcd.
  func holds(in view: ReadView) throws(KVError) -> Bool {
    let interval = KeyInterval(key: key, rangeEnd: rangeEnd)
    // Versions and revisions come from the index, without reading rows.
    if target == .version || target == .create || target == .mod {
      var isMet: Bool?
      var count = 0
      defer { view.store.counts.readCost += count }
      view.store.index(for: interval).visit(interval, at: try view.mainRevision(0)) { _, state in
        count += 1
        isMet = holds(number(of: state))
        return isMet == true
      }
      return isMet ?? holds(0)
    }
    let found = try view.range(interval)
    view.store.counts.readCost += found.readCost
    return holds(for: found.pairs)
  }

  /// Whether the condition holds for the pairs that exist in its range.
  package func holds(for pairs: [KeyValue]) -> Bool {
    if pairs.isEmpty {
      if target == .value { return false }
      return holds(of: KeyValue())
    }
    return pairs.allSatisfy(holds)
  }

  /// Whether a pair meets the condition.
  ///
  /// An unknown target compares as equal.
  private func holds(of pair: KeyValue) -> Bool {
    switch target {
    case .value: holds(order: pair.value.rawSpan.compare(givenValue.rawSpan))
    case .lease: holds(pair.lease)
    case .version: holds(pair.version)
    case .create: holds(pair.createRevision)
    case .mod: holds(pair.modRevision)
    default: holds(order: 0)
    }
  }

  /// Returns the number of a key that the condition refers to.
  private func number(of state: IndexedState) -> Int64 {
    switch target {
    case .version: state.version
    case .create: state.created.main
    default: state.modified.main
    }
  }

  /// Whether a number of a key meets the condition.
  private func holds(_ found: Int64) -> Bool {
    holds(order: found == givenNumber ? 0 : found < givenNumber ? -1 : 1)
  }

  /// Whether the condition holds for a comparison result; negative means that the key's is less.
  ///
  /// An unknown result operator always holds.
  private func holds(order: Int) -> Bool {
    switch result {
    case .equal: order == 0
    case .notEqual: order != 0
    case .greater: order > 0
    case .less: order < 0
    default: true
    }
  }

  /// The value that the condition gives; empty if there is none.
  private var givenValue: [UInt8] {
    if case .value(let value) = targetUnion { value } else { [] }
  }

  /// The number that the condition gives for its target; zero if there is none.
  private var givenNumber: Int64 {
    switch (targetUnion, target) {
    case (.version(let number), .version), (.createRevision(let number), .create),
      (.modRevision(let number), .mod), (.lease(let number), .lease):
      number
    default: 0
    }
  }
}
