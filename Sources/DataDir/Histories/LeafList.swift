internal import ByteCoding
internal import DataDirCheck
internal import SchemaFormat

/// Collects the leaves whose rows are in ascending order.
struct LeafList {
  /// A leaf with at least one row.
  struct Leaf {
    /// Its page; 0 if it lies inside another one.
    let page: UInt64
    /// Positions of its rows in the order in which they were read.
    var rows: Range<Int>
    /// Positions of the rows that follow an unreadable item.
    var breaks: [Int] = []
    /// The last revision that is missing between two of its rows; 0 for none.
    var lastGap: Int64 = 0
    /// Whether its first item can be read.
    var hasFirst = false
    /// The same for its last item.
    var hasLast = false

    /// Summarizes the leaf for ``OldTrees``, with the last compaction that keeps all its rows.
    func part(of all: [HashedRow], compacted: Int64) -> OldTrees.Part {
      OldTrees.Part(
        first: hasFirst ? all[rows.lowerBound].revision : nil,
        last: hasLast ? all[rows.upperBound - 1].revision : nil,
        compaction: OldTrees.Compaction(least: lastGap, most: compacted)
      )
    }
  }

  /// The leaves in the order in which they were read.
  private(set) var all: [Leaf] = []
  private var seen = Numbering()
  /// Pages that were read twice, or whose rows are out of order.
  private var broken: Set<UInt64> = []
  private var previous = HashedRows.start

  /// Takes the next row.
  mutating func take(_ row: HashedRow?, at position: Int, _ place: RowPages.Place) {
    guard let row, case let page = place.page ?? 0 else { return }
    defer { previous = row.revision }
    if all.last?.page != page {
      if seen[page] != nil { broken.insert(page) }
      seen.insert(page)
      all.append(Leaf(page: page, rows: position..<position))
    } else if previous >= row.revision {
      broken.insert(page)
    } else if place.follows {
      let gap = RowSpan.lastMissing(between: previous, row.revision)
      all[all.count - 1].lastGap = max(all[all.count - 1].lastGap, gap)
    } else {
      all[all.count - 1].breaks.append(position)
    }
    let last = all.count - 1
    if place.isFirst { all[last].hasFirst = true }
    if place.isLast { all[last].hasLast = true }
    all[last].rows = all[last].rows.lowerBound..<position + 1
  }

  /// Drops the leaves that prove nothing, after the last row.
  mutating func finish() {
    if !broken.isEmpty { all.removeAll { [broken] in broken.contains($0.page) } }
    seen = Numbering()
  }
}
