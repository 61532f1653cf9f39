package import SchemaFormat

/// A range of revisions whose rows are all known, except those that a compaction removed.
package struct RowSpan: Sendable {
  /// The two rows.
  package var range: ClosedRange<Revision>
  /// Upper bound of the compact revision for this range; `.max` if it is unknown.
  var compacted: Int64

  init(_ range: ClosedRange<Revision>, compacted: Int64) {
    (self.range, self.compacted) = (range, compacted)
  }

  /// Returns the last main revision that lacks a row between two neighbors; 0 if there is none.
  package static func lastMissing(between first: Revision, _ second: Revision) -> Int64 {
    if second.sub > 0 {
      return second == Revision(main: first.main, sub: first.sub &+ 1) ? 0 : second.main
    }
    return second.main - max(first.main, 1) > 1 ? second.main - 1 : 0
  }

  /// Whether a row can lie between its ends.
  var hasRoom: Bool {
    range.upperBound != Revision(main: range.lowerBound.main, sub: range.lowerBound.sub &+ 1)
  }

  /// Joins the spans that touch each other and have the same compaction.
  ///
  /// - Complexity: O(*n* log *n*)
  static func join(_ spans: inout [RowSpan]) {
    spans.sort { ($0.compacted, $0.range.lowerBound) < ($1.compacted, $1.range.lowerBound) }
    spans = spans.reduce(into: []) { all, next in
      guard let last = all.last, last.compacted == next.compacted, last.range.overlaps(next.range)
      else { return all.append(next) }
      all[all.count - 1].range =
        last.range.lowerBound...max(last.range.upperBound, next.range.upperBound)
    }
  }
}
