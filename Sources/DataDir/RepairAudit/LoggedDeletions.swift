internal import ByteCoding
internal import DataDirCheck
internal import EtcdMessages
internal import Histories
internal import SchemaFormat

/// The deletions that the applied entries ask for.
///
/// A compaction leaves no other trace of them.
struct LoggedDeletions {
  /// The deletions of single keys.
  private var single: [UInt64: [WitnessWrite]] = [:]
  /// The last entry that deletes a range with a key in it, by the hash of that key.
  private var ranges: [UInt64: UInt64] = [:]
  /// The last entry that revokes each lease.
  private(set) var revocations: [Int64: UInt64] = [:]
  /// The last entry that deletes a range of which it is not known whether a key is in it.
  private var lastOpenRange: UInt64 = 0

  /// Greatest number of ranges that each key is compared with.
  private static let rangeCountMax = 256

  /// Collects the deletions.
  ///
  /// - Throws: `FileError` if a source cannot be read.
  init(_ timeline: Timeline) throws {
    let comparison = timeline.comparison
    let own = comparison.lineage.own
    let known = try own.log().ranges.filter { $0.index <= timeline.applied }.suffix(
      comparison.isCopy ? 0 : Self.rangeCountMax
    )
    let indexes = Set(known.map(\.index))
    for write in timeline.writes where write.index <= timeline.applied {
      switch write.kind {
      case .range: if !indexes.contains(write.index) { lastOpenRange = write.index }
      case .revocation: revocations[write.lease] = write.index
      case .deletion where timeline.hasFailed(write.index): break
      case .deletion: single[write.content.key, default: []].append(write)
      case .put, .update: break
      }
    }
    guard !known.isEmpty else { return }
    var found: [UInt64: UInt64] = [:]
    func take(_ key: RawSpan) {
      if let last = known.last(where: { $0.keys.contains(key) }) {
        found[WrittenContent(key: key).key] = last.index
      }
    }
    try comparison.result.forEachRow { _, value in
      take(value.extracting(ResultComparison.view(value).key))
    }
    for source in comparison.logged { try source.forEachWrittenKey(take) }
    ranges = found
  }

  /// Returns the last entry that deletes a key with a lease by a range or by that lease; 0 for none.
  func lastIndex(of key: UInt64, lease: Int64) -> UInt64 {
    max(ranges[key] ?? 0, lease == 0 ? 0 : revocations[lease] ?? 0)
  }

  /// Whether a range or a lease may have deleted a key after an entry.
  func mayDelete(_ key: UInt64, lease: Int64, after index: UInt64) -> Bool {
    max(lastIndex(of: key, lease: lease), lastOpenRange) > index
  }

  /// Whether an entry after another one names the key of a row, and may have deleted it.
  func names(_ row: WitnessRow, after index: UInt64) -> Bool {
    single[row.content.key]?.contains { $0.index > index && $0.succeeds(at: row.sum.main) != false }
      == true
  }
}
