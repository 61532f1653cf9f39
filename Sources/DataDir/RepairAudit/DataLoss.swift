package import Findings
package import SchemaFormat

/// Something that the result of a repair lacks, or may have wrong.
package struct DataLoss: Equatable, Sendable {
  /// How sure the loss is, the worst first.
  package enum Kind: String, CaseIterable, Sendable {
    /// It is known to have existed, and is not in the result.
    case lost
    /// It can be read, and the result lacks it or has it otherwise, without proof by bytes.
    case changed
    /// A mark lies beyond the result, or a part of a file is missing.
    case mayBeLost = "may-be-lost"
    /// It is kept, although damage has touched it.
    case doubtful
  }

  /// What the loss is about.
  package enum Subject: Equatable, Sendable {
    /// Entries of the log.
    case entries(ClosedRange<UInt64>)
    /// Whatever was written after an entry.
    case entriesAfter(UInt64)
    /// Writes that only members have whose logs are not at hand; with their names.
    case writesOfOthers([String])
    /// Revisions of which changes are missing; so many keys were last written before their end.
    case revisions([ClosedRange<Int64>], olderKeyCount: Int)
    /// Rows that lay in pages which cannot be read; a range ends at `.max` if no row follows.
    case unreadableRows([ClosedRange<Int64>])
    /// Rows that the database at a path has.
    case rows(of: String)
    /// Rows of the result with a doubt.
    case keptRows(Doubt)
    /// Pairs of a bucket besides `key`.
    case bucket(EtcdBucket)
    /// Passwords of users, whose hashes only the old database had.
    case passwords
    /// Keys of the v2 API.
    case v2Keys
    /// All rows, because a finding about the whole database stays unexplained.
    case database(Problem)
  }

  /// Why a row that is kept may be wrong.
  package enum Doubt: String, CaseIterable, Sendable {
    /// Only a free page has it.
    case freePage = "free-page"
    /// Only a source from before the last compaction has it, so it may have been deleted since.
    case olderSource = "older-source"
    /// The log has its value, but does not prove its revisions or its version.
    case inferred
    /// Its page is damaged, or its value has a sector of zeros.
    case damagedPage = "damaged-page"
    /// The log, or the other rows of its key, contradict it.
    case contradicted
    /// Another source has another row, and nothing proves which is right.
    case disputed
  }

  /// How sure the loss is.
  package var kind: Kind
  /// What it is about.
  package var subject: Subject
  /// The keys, as far as a source names them, in order; for other buckets, their own keys.
  package var keys: [[UInt8]]

  init(_ kind: Kind, _ subject: Subject, keys: some Sequence<[UInt8]> = [[UInt8]]()) {
    self.kind = kind
    self.subject = subject
    self.keys = Set(keys).sorted { $0.lexicographicallyPrecedes($1) }
  }

  /// Whether it is about the log, so that another database cannot make up for it.
  package var isOfEntries: Bool {
    switch subject {
    case .entries, .entriesAfter, .writesOfOthers, .v2Keys: true
    case .revisions, .unreadableRows, .rows, .keptRows, .bucket, .passwords, .database: false
    }
  }

  /// Whether ``keys`` are keys of clients.
  package var isOfKeys: Bool {
    if case .bucket = subject { false } else { subject != .passwords }
  }

  /// About how many writes it concerns.
  private var size: Double {
    switch subject {
    case .entries(let range): Double(range.upperBound - range.lowerBound) + 1
    case .revisions(let ranges, _):
      ranges.reduce(0) { $0 + Double($1.upperBound - $1.lowerBound) + 1 }
    case .database: .infinity
    case .entriesAfter, .writesOfOthers, .unreadableRows, .rows, .keptRows, .bucket, .passwords,
      .v2Keys:
      Double(max(keys.count, 1))
    }
  }

  /// Returns whether some losses are smaller than others: first what is certain, then the rest.
  package static func isLess(_ left: [DataLoss], than right: [DataLoss]) -> Bool {
    func sizes(_ losses: [DataLoss]) -> (Double, Double) {
      losses.reduce(into: (0, 0)) { sum, loss in
        let isCertain = loss.kind == .lost || loss.kind == .changed || loss.size == .infinity
        if isCertain { sum.0 += loss.size } else { sum.1 += loss.size }
      }
    }
    return sizes(left) < sizes(right)
  }
}
