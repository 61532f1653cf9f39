internal import ByteCoding
internal import DataDirReading
internal import SchemaFormat

/// Sums over the rows of a database, to compare databases without reading them side by side.
///
/// The revisions are divided into intervals, which are the same for all compared databases. Equal
/// rows give equal sums. If two sums differ, only the rows of that interval are read again. Up to
/// the highest compact revision, members can have different old rows, so the sum is over the keys
/// that existed at that revision.
struct RowSums: Sendable {
  /// Last revision of each interval, ascending.
  let cuts: [Int64]
  /// The compact revision; only rows above it are summed by interval.
  let compactRevision: Int64
  /// Revision at which the existing keys are summed.
  let boundary: Int64
  /// Sum of the digests of each interval's rows.
  private(set) var intervals: [UInt64]
  /// Sum of the digests of the keys that existed at the boundary.
  private(set) var keys: UInt64 = 0

  private var states = LiveKeys()
  private var place = 0

  /// Lowest number of revisions in an interval, and highest number of intervals.
  private static let revisionCountMin: Int64 = 1024
  private static let intervalCountMax: Int64 = 1 << 16

  /// Creates the sums of a database without rows.
  init(cuts: [Int64], compactRevision: Int64, boundary: Int64) {
    self.cuts = cuts
    self.compactRevision = compactRevision
    self.boundary = boundary
    intervals = [UInt64](repeating: 0, count: cuts.count)
  }

  /// Divides the revisions into intervals, which end at each mark and at even distances.
  ///
  /// - Complexity: O(1)
  static func cuts(at marks: [Int64]) -> [Int64] {
    guard let first = marks.min(), let last = marks.max(), first >= 0 else { return [] }
    let distance = max(revisionCountMin, (last - first) / intervalCountMax + 1)
    let even = stride(from: first, to: last, by: Int(distance))
    return Set(marks + even).sorted()
  }

  /// Adds the next row.
  mutating func take(_ row: StreamedRow, _ value: RawSpan) {
    if row.main <= boundary { states.take(row, value) }
    guard row.main > compactRevision else { return }
    while place < cuts.count, cuts[place] < row.main { place += 1 }
    if place < cuts.count { intervals[place] &+= Self.digest(row, value) }
  }

  /// Completes the sums after the last row.
  mutating func finish() {
    keys = states.states.values.reduce(0) { $0 &+ $1.digest }
    states = LiveKeys()
  }

  /// Hash of a row's revision key and encoded value.
  static func digest(_ row: StreamedRow, _ value: RawSpan) -> UInt64 {
    var hasher = Hasher()
    hasher.combine(row.at)
    hasher.combine(value.tableHash)
    return UInt64(truncatingIfNeeded: hasher.finalize())
  }
}
