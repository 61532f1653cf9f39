internal import ByteCoding
internal import SchemaFormat

/// What the branch pages of all commits prove about the leaves of a damaged database.
///
/// Each commit writes a new root of bucket `key`, and the old ones stay in free pages. Most of their
/// leaves are still in place, so they show what a lost branch would have shown:
///
///     old root     2 ──── 9 ──── 17 ──── 25       the first revision of each child
///                  │      │      ✗       │
///     leaves     [2 5]  [9 14]         [25 26]    no row lay between 5 and 9, or 14 and 17
///
/// A child counts only if it begins with the revision that its branch has for it. The leaves of one
/// tree have passed the same compactions, so what one of them shows about these holds for all.
struct OldTrees {
  /// Bounds of the revision at which a page was last compacted.
  struct Compaction: Equatable {
    /// A row with this revision is missing, so the compaction was at least here.
    var least: Int64 = 0
    /// A compaction after this revision would have removed a row that is still there.
    var most = Int64.max
  }

  /// A leaf, or all leaves below a branch.
  struct Part {
    /// Revision of the first item; nil if that item cannot be read.
    var first: Revision?
    /// The same for the last item.
    var last: Revision?
    var compaction = Compaction()
    /// The last revision before the log that is missing between two leaves.
    var lastGap: Int64 = 0
  }

  /// The children of a branch page, each with its first revision.
  typealias Branch = [(first: Revision, page: UInt64)]

  /// Spans before the first leaf, and from the last row of a leaf to the first row of the next.
  private(set) var spans: [RowSpan] = []
  /// For each summarized page, its position in `parts`.
  private var numbers: Numbering
  /// The summaries of the pages.
  private var parts: [Part] = []
  /// What the branches above each of them show about its compaction; nil if none leads to it.
  private var inherited: [Compaction?] = []
  /// The branches, each after all its children.
  private var order: [UInt64] = []
  private let branches: [UInt64: Branch]
  /// First revision that the WAL covers; after it, a lost write may have left a stale leaf.
  private let firstLogged: Revision

  /// No tree of etcd is as deep.
  private static let depthMax = 8

  /// Follows all branches.
  ///
  /// - Parameters:
  ///   - branches: The branches by their pages.
  ///   - leaves: The leaves by their pages.
  ///   - firstLogged: The first row that an entry of the log has written.
  ///   - unfinished: A compaction that may have reached only some leaves of a tree; 0 for none.
  /// - Complexity: O(*n* log *n*) in the pages and their children
  init(
    _ branches: [UInt64: Branch],
    _ leaves: some Sequence<(UInt64, Part)>,
    firstLogged: Revision,
    unfinished: Int64 = 0
  ) {
    (self.branches, self.firstLogged) = (branches, firstLogged)
    let count = leaves.underestimatedCount + branches.count
    numbers = Numbering(capacity: count)
    parts.reserveLargeCapacity(count)
    for (page, part) in leaves { set(part, of: page) }
    for page in branches.keys.sorted() { summarize(page, depth: 0) }
    inherited = Array(repeating: nil, count: parts.count)
    spans.reserveLargeCapacity(count)
    let firstEnd = branches.values.compactMap(\.last?.first).min() ?? HashedRows.end
    let later = Set(branches.values.flatMap { $0.dropFirst().map(\.first) })
    for page in order.reversed() {
      guard let number = numbers[page], case let part = parts[number], let first = part.first else {
        continue
      }
      var level = part.compaction
      // Without any other sign of a compaction, the leaf before a gap is more likely a stale one.
      if level.least > 0 { level.least = max(level.least, part.lastGap) }
      level.most = level.most < level.least ? .max : max(level.most, unfinished)
      level.narrow(to: inherited[number])
      // If any branch shows a page on its left, it is only a part of a tree.
      if first < firstEnd, !later.contains(first) {
        spans.append(RowSpan(HashedRows.start...first, compacted: level.most))
      }
      for (child, last, next) in children(of: page) {
        inherited[child] = inherited[child] ?? level
        inherited[child]?.narrow(to: level)
        guard let last, let next else { continue }
        let gap = RowSpan.lastMissing(between: last, next)
        guard gap == 0 || last < firstLogged && level.least > 0 && gap <= level.most else {
          continue
        }
        spans.append(RowSpan(last...next, compacted: level.most))
      }
    }
  }

  /// Whether a branch leads to a leaf.
  func leads(to page: UInt64) -> Bool { numbers[page].flatMap { inherited[$0] } != nil }

  /// Returns what a leaf and all its trees show about its compaction.
  ///
  /// A leaf that is in several trees counts for each, so `least` may be greater than `most`.
  func compaction(of page: UInt64) -> Compaction {
    guard let number = numbers[page] else { return Compaction() }
    let own = parts[number].compaction
    // A compaction has stopped inside this leaf.
    guard own.least <= own.most else { return Compaction(least: own.most) }
    var level = own
    level.narrow(to: inherited[number])
    return Compaction(least: min(level.least, own.most), most: max(level.most, own.least))
  }

  /// Returns the numbers of the children that fit a branch, each with its last row and the first row after it.
  private func children(of page: UInt64) -> [(number: Int, last: Revision?, next: Revision?)] {
    let branch = branches[page] ?? []
    return zip(branch, branch.dropFirst().map(\.first) + [nil]).compactMap { child, next in
      guard let number = numbers[child.page], case let part = parts[number],
        part.first == child.first
      else { return nil }
      if let last = part.last, let next, last >= next { return nil }
      return (number, part.last, next)
    }
  }

  private mutating func summarize(_ page: UInt64, depth: Int) {
    guard numbers[page] == nil, let branch = branches[page], depth < Self.depthMax else { return }
    // A branch that leads back to itself finds a part without rows.
    set(Part(), of: page)
    for child in branch where branches[child.page]?.first?.first == child.first {
      summarize(child.page, depth: depth + 1)
    }
    var part = Part(first: branch.first?.first)
    for (child, last, next) in children(of: page) {
      part.compaction.narrow(to: parts[child].compaction)
      part.lastGap = max(part.lastGap, parts[child].lastGap)
      if next == nil { part.last = last }
      guard let last, let next, next <= firstLogged else { continue }
      part.lastGap = max(part.lastGap, RowSpan.lastMissing(between: last, next))
    }
    set(part, of: page)
    order.append(page)
  }

  private mutating func set(_ part: Part, of page: UInt64) {
    let number = numbers.insert(page)
    if number < parts.count { parts[number] = part } else { parts.append(part) }
  }
}

extension OldTrees.Compaction {
  fileprivate mutating func narrow(to other: Self?) {
    guard let other else { return }
    (least, most) = (max(least, other.least), min(most, other.most))
  }
}
