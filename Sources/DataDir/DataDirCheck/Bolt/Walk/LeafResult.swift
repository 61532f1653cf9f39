internal import Findings

/// A leaf page of a tree, with the bounds for its keys from the branch pages.
struct LeafRef: Sendable {
  /// Page number, which is in bounds and has no other reference.
  var page: UInt64
  /// Number of the separator that no key may be below.
  var lower: Int
  /// Number of the separator that every key must be below.
  var upper: Int
}

/// What to read from leaf pages besides checking them.
struct LeafWants: OptionSet, Sendable {
  let rawValue: UInt8
  /// Decoded rows of bucket `key`.
  static let rows = LeafWants(rawValue: 1)
  /// A checksum of each row.
  static let rowChecksums = LeafWants(rawValue: 4)
  /// Checksums of the rows' user values.
  static let valueChecksums = LeafWants(rawValue: 8)
  /// Copies of all pairs.
  static let pairs = LeafWants(rawValue: 2)
}

/// A bucket on a leaf page.
struct SubBucket: Sendable {
  var name: [UInt8]
  var value: [UInt8]
  var page: UInt64
  var item: Int
}

/// Contents and findings of the leaf pages of one batch.
struct LeafResult: Sendable {
  var batch = RowBatch()
  var pairs: [BucketPair] = []
  var subBuckets: [SubBucket] = []
  /// Pairs of bucket `key` that are not rows.
  var strayRows: [StrayRow] = []
  /// Pages that were read, each with the number of its pages, overflow included.
  var extents: [(page: UInt64, pageCount: UInt64)] = []
  /// Checksums over runs of pairs, in tree order.
  var segments: [RowSegment] = []
  var findings = FindingCollector()
  var pairCount = 0
  var byteCount = 0
  /// Whether a page is a branch page, so that the leaves are on different levels.
  var hasMisfit = false
  /// Whether something could not be read because of damage.
  var isDamaged = false
  /// Last key of the last page in tree order; empty without keys.
  var lastKey: [UInt8] = []

  /// Whether all leaves were readable and no problem was found.
  var isSound: Bool { !isDamaged && findings.isEmpty }
}
