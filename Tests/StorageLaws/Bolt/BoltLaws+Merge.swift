internal import BoltFormat
internal import BoltStore
internal import Environment
package import PropertyTesting

extension BoltLaws {
  /// Leaves are merged as in bbolt.
  package static func merge() -> Law {
    Law(
      "a leaf that deletes have left too small is merged with the neighbor the format says",
      cases: 300,
      reaching: ["with the left", "with the right", "emptied", "left alone", "root replaced"]
    ) { choices in
      let options = options(choices)
      let files = InMemoryFileSystem()
      let database = try Database.open(BoltWorld.path, in: files, options)
      let sizes = choices.array(count: 8...150) { choices in
        choices.int(in: choices.weighted([(6, 0...60), (1, 0...400)]))
      }
      choices.note("values of \(sizes)")
      try putAll(sizes, fillPercent(choices), in: database)
      let before = try levels(of: files, options)
      guard before.count > 1, let leaves = before.last else { try choices.discard() }

      // Only keys of one leaf are deleted. That leaf is then merged first, whatever the order in
      // which nodes are processed.
      let leaf = choices.int(in: 0...(leaves.count - 1))
      let kept = keptItems(of: leaves[leaf], choices)
      guard kept.count < leaves[leaf].count else { try choices.discard() }
      let percent = fillPercent(choices)
      choices.note("of leaf \(leaf), which has \(leaves[leaf]), stay items \(kept)")
      let first = leaves[..<leaf].reduce(0) { $0 + $1.count }
      try database.update { (transaction) throws(BoltStoreError) in
        guard let bucket = try transaction.bucket(named: [98]) else { return }
        bucket.fillPercent = Double(percent) / 100
        for item in leaves[leaf].indices where !kept.contains(item) {
          try bucket.delete([UInt8(first + item)])
        }
      }
      let rule = MergeRule(
        split: SplitRule(pageByteCount: options.pageByteCount, percent: percent),
        thresholdPercent: options.release == .v1_4 ? percent : 50
      )
      let (expected, what) = rule.leaves(
        after: kept.map { leaves[leaf][$0] },
        at: leaf,
        of: leaves,
        parents: before[before.count - 2].map(\.count)
      )
      choices.sometimes(what)
      // Such a small bucket is stored inline, whatever pages it had.
      let byteCount = expected.joined().reduce(16, +)
      if expected.count == 1, byteCount <= options.pageByteCount / 4 { return }
      let after = try levels(of: files, options)
      try equal(after.last ?? [], expected, "bytes of the items of each leaf")
      choices.sometimes("root replaced", if: after.count < before.count)
      var ledger = try ledger(of: files, options)
      try ledger.checkItemCounts()
      try ledger.checkConservation(free: database.freelist.allIDs)
    }
  }

  private static func fillPercent(_ choices: Choices) -> Int {
    let percent = choices.element(of: [50, 10, 100, 90])
    choices.note("fill \(percent) %")
    return percent
  }

  /// Writes values of some sizes for one-byte keys, in one transaction.
  private static func putAll(_ sizes: [Int], _ percent: Int, in database: Database) throws {
    try database.update { (transaction) throws(BoltStoreError) in
      let bucket = try transaction.createBucket([98])
      bucket.fillPercent = Double(percent) / 100
      for (number, size) in sizes.enumerated() {
        try bucket.put([UInt8](repeating: 7, count: size), for: [UInt8(number)])
      }
    }
  }

  /// Draws the items of a leaf to keep: few, or most.
  private static func keptItems(of leaf: [Int], _ choices: Choices) -> [Int] {
    let keeps = choices.weighted([(3, 1), (2, 0), (1, 7)])
    return leaf.indices.filter { _ in choices.chance(keeps, in: 8) }
  }
}

/// Computes the leaves after deletions in one of them, directly from the rules of the format.
///
/// > Source: formats.md §5.11.
struct MergeRule {
  var split: SplitRule
  /// Percentage of a page; a leaf is merged at or below half of this size.
  var thresholdPercent: Int

  /// Returns the leaves after a commit, and what happened.
  ///
  /// - Parameters:
  ///   - rest: Remaining items of the leaf with deletions.
  ///   - position: Index of that leaf.
  ///   - leaves: All leaves.
  ///   - parents: Number of leaves below each parent page.
  /// - Returns: The sizes in bytes of the items of each leaf.
  func leaves(
    after rest: [Int],
    at position: Int,
    of leaves: [[Int]],
    parents: [Int]
  ) -> (leaves: [[Int]], what: String) {
    let (merged, what) = merged(rest, at: position, of: leaves, parents: parents)
    // A single remaining leaf replaces the root, so it is written and may be split again.
    return (merged.count == 1 ? split.pages(of: merged[0]) : merged, what)
  }

  private func merged(
    _ rest: [Int],
    at position: Int,
    of leaves: [[Int]],
    parents: [Int]
  ) -> (leaves: [[Int]], what: String) {
    var leaves = leaves
    let threshold = Int(Double(split.pageByteCount) * Double(thresholdPercent) / 100) / 2
    if 16 + rest.reduce(0, +) > threshold, rest.count > 1 {
      leaves.replaceSubrange(position...position, with: split.pages(of: rest))
      return (leaves, "left alone")
    }
    if rest.isEmpty {
      leaves.remove(at: position)
      return (leaves, "emptied")
    }
    let firstChildren = parents.reduce(into: [0]) { $0.append($0[$0.count - 1] + $1) }
    if firstChildren.contains(position) {
      let merged = split.pages(of: rest + leaves[position + 1])
      leaves.replaceSubrange(position...(position + 1), with: merged)
      return (leaves, "with the right")
    }
    let merged = split.pages(of: leaves[position - 1] + rest)
    leaves.replaceSubrange((position - 1)...position, with: merged)
    return (leaves, "with the left")
  }
}
