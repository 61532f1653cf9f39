internal import ByteCoding
internal import SchemaFormat

/// What the branch pages of earlier commits prove about the leaves of a damaged database.
///
/// Each commit writes a new root of bucket `key`, and the old ones stay in free pages. Most of their
/// leaves are still in place, so they show what a lost branch would have shown:
///
///     old root     2 ──── 9 ──── 17 ──── 25       the first revision of each child
///                  │      │      ✗       │
///     leaves     [2 5]  [9 14]         [25 26]    no row lay between 5 and 9, or 14 and 17
///
/// A leaf counts only if it begins with the revision that its branch has for it.
struct OldTrees {
  /// A leaf of which all rows can be read.
  struct Leaf {
    /// Positions of its rows in the order in which they were read.
    var rows: Range<Int>
    var first: Revision
    var last: Revision
    /// The highest main revision that is missing between two of its rows; 0 for none.
    var lastGap: Int64 = 0
  }

  /// The children of a branch page, each with its first revision.
  typealias Branch = [(first: Revision, page: UInt64)]

  /// Spans before the first leaf, and from the last row of a leaf to the first row of the next.
  private(set) var spans: [ClosedRange<Revision>] = []
  /// The leaves that a tree leads to, each with a revision that a compaction of that tree has passed.
  private(set) var compacted: [UInt64: Int64] = [:]

  /// First revision that the WAL covers; after it, a lost write may have left a stale leaf.
  private let firstLogged: Revision

  /// Maximum number of old trees to walk; the newest are walked first.
  private static let treeCountMax = 8
  /// No tree of etcd is as deep.
  private static let depthMax = 8

  /// Follows the newest branches that no other branch leads to.
  ///
  /// - Complexity: O(*n* log *n*) in the pages
  init(_ branches: [UInt64: Branch], _ leaves: [UInt64: Leaf], firstLogged: Revision) {
    self.firstLogged = firstLogged
    let children = branches.values.joined().filter { branches[$0.page]?.first?.first == $0.first }
    let inner = Set(children.map(\.page))
    let ends = branches.compactMap { page, branch in branch.last.map { ($0.first, page) } }
    let roots = ends.filter { !inner.contains($0.1) }.sorted(by: >).prefix(Self.treeCountMax)
    let firstEnd = ends.map(\.0).min() ?? RowWitnesses.end
    let later = Set(branches.values.flatMap { $0.dropFirst().map(\.first) })
    for (_, root) in roots {
      var seen: Set<UInt64> = []
      let order = Self.children(of: root, branches, depth: 0, &seen)
      // If any branch shows a page on its left, it may be only a part of a tree.
      if let first = order.first?.first, first < firstEnd, !later.contains(first) {
        spans.append(RowWitnesses.start...first)
      }
      follow(order, leaves)
    }
  }

  /// Returns the pages below a branch that are no branches, in order.
  private static func children(
    of page: UInt64,
    _ branches: [UInt64: Branch],
    depth: Int,
    _ seen: inout Set<UInt64>
  ) -> Branch {
    (branches[page] ?? []).flatMap { child -> Branch in
      guard depth < depthMax, branches[child.page]?.first?.first == child.first,
        seen.insert(child.page).inserted
      else { return [child] }
      return children(of: child.page, branches, depth: depth + 1, &seen)
    }
  }

  private mutating func follow(_ order: Branch, _ leaves: [UInt64: Leaf]) {
    let nexts = order.dropFirst().map(\.first) + [RowWitnesses.end]
    let found = zip(order, nexts).compactMap {
      child,
      next -> (page: UInt64, leaf: Leaf, next: Revision)? in
      guard let leaf = leaves[child.page], leaf.first == child.first, leaf.last < next else {
        return nil
      }
      return (child.page, leaf, next)
    }
    var lastGap = found.map(\.leaf.lastGap).max() ?? 0
    let isCompacted = lastGap > 0
    for (_, leaf, next) in found where next <= firstLogged {
      let isGap = next.main - leaf.last.main > 1
      // Without any sign of a compaction, the leaf before a gap is more likely an old one.
      guard isCompacted || !isGap else { continue }
      spans.append(leaf.last...next)
      if isGap { lastGap = max(lastGap, next.main - 1) }
    }
    // A compaction goes through the rows in order, so it has passed all rows before a gap.
    for (page, _, _) in found { compacted[page] = max(compacted[page] ?? 0, lastGap) }
  }
}
