internal import Applying
internal import ByteCoding
internal import DataDirCheck
internal import DataDirReading
internal import Environment
internal import EtcdMessages
package import Findings
internal import ProtoWire
package import SchemaFormat

/// A row that differs between the database and the replay.
package struct ReplayDifference: Equatable, Sendable {
  /// The bucket.
  package var bucket: String
  /// Revision of the row, in bucket `key`.
  package var revision: RevisionKey?
  /// The user key in bucket `key`, the row's own key in others.
  package var key: Place.Key
  /// The row in the database.
  package var observed: String
  /// The row as the log produces it.
  package var expected: String
  /// Raft index of the entry that wrote the row; nil if none did.
  package var index: UInt64?
  /// Request of that entry.
  package var request: String?
  /// How the row differs.
  var kind = RowMismatch.Kind.changed
  /// Whether the two rows differ in size, which flipped bits cannot cause.
  var isResized = false

  /// Creates a difference between rows of bucket `key`.
  ///
  /// - Parameters:
  ///   - mismatch: Which row, and how it differs.
  ///   - stored: The row in the database.
  ///   - original: The row as the log produces it; nil for no row.
  init(_ mismatch: RowMismatch, stored: [UInt8], original: ReplayedRows.Original?) {
    bucket = EtcdBucket.key.rawValue
    revision = mismatch.at
    (kind, isResized) = (mismatch.kind, mismatch.isResized)
    index = original?.index
    let replayed = original?.value ?? []
    key = Self.userKey(original == nil ? stored : replayed)
    let isPair = mismatch.kind == .changed
    observed = mismatch.kind == .missing ? "no row" : Self.text(mismatch.at, stored)
    expected = original == nil ? "no row" : Self.text(mismatch.at, replayed)
    if isPair, let offset = Self.firstDifference(stored, replayed) {
      observed += ", another value from byte \(offset) on"
    } else if isPair, observed == expected {
      observed +=
        ", with another byte \(zip(stored, replayed).prefix { $0 == $1 }.count) of the row"
    }
  }

  /// Creates a difference between rows of bucket `key`, without their contents.
  init(_ mismatch: RowMismatch) {
    bucket = EtcdBucket.key.rawValue
    revision = mismatch.at
    (kind, isResized) = (mismatch.kind, mismatch.isResized)
    key = .words("")
    observed = mismatch.kind == .missing ? "no row" : "a row"
    expected = mismatch.kind == .extra ? "no row" : "the row that the WAL makes"
  }

  /// Creates a difference between rows of another bucket.
  init(_ bucket: EtcdBucket, key: Place.Key, observed: String, expected: String) {
    self.bucket = bucket.rawValue
    self.key = key
    self.observed = observed
    self.expected = expected
  }

  /// The place of the row as text.
  package var place: String {
    let at = revision.map { " revision \($0)" } ?? ""
    return "bucket \"\(bucket)\"\(at) key \(key)"
  }

  private static func userKey(_ value: [UInt8]) -> Place.Key {
    guard let view = KeyValueView(ifValid: value.rawSpan) else {
      return .words("that does not decode")
    }
    return .text(value.rawSpan.array(view.key), limit: 256)
  }

  /// Returns the offset of the first difference between the user values of two rows; nil for none.
  private static func firstDifference(_ stored: [UInt8], _ replayed: [UInt8]) -> Int? {
    guard let own = KeyValueView(ifValid: stored.rawSpan),
      let theirs = KeyValueView(ifValid: replayed.rawSpan)
    else { return nil }
    let (one, other) = (stored[own.value], replayed[theirs.value])
    return one == other ? nil : zip(one, other).prefix { $0 == $1 }.count
  }

  /// Returns a row in a few words; people share reports, so its value is left out.
  private static func text(_ revision: RevisionKey, _ value: [UInt8]) -> String {
    guard let view = KeyValueView(ifValid: value.rawSpan) else {
      return "\(value.count) bytes that do not decode"
    }
    let key = printable(value.rawSpan.extracting(view.key))
    if revision.isTombstone { return "a deletion of \(key)" }
    var text = "a put of \(key), create \(view.createRevision), version \(view.version)"
    if view.lease != 0 { text += ", lease \(hexadecimal(UInt64(bitPattern: view.lease)))" }
    return text + ", " + counted(view.value.count, "byte")
  }
}

extension ReplayReport {
  /// Whether other outcomes of the entries in doubt may explain what is wrong.
  ///
  /// They do not explain rows that are missing because their pages are damaged.
  var mayHaveOtherOutcomes: Bool {
    unpairedCount > 0 || differentCount > rows.missing || drift != 0 || isStopped
      || staleIndex != nil
  }

  /// Whether only roles differ, and releases or restarts decide whether a grant passes.
  ///
  /// All grants to a role change one row, so no replay is nearer to it until all of them are right.
  var differsInGrantsInDoubt: Bool {
    func count(_ bucket: EtcdBucket) -> Int {
      buckets.first { $0.bucket == bucket }?.counts.different ?? 0
    }
    // Each grant raises the auth revision, too.
    return count(.authRoles) > 0 && count(.authRoles) + min(count(.auth), 1) == differentCount
      && decisions.contains { [.permissionRange, .permissionUnderAlarm].contains($0.doubt.kind) }
  }

  /// Whether this replay explains the database better than another.
  ///
  /// Of two that leave as many differences, the one with the same rows in both is right: damage
  /// changes contents, outcomes do not.
  func fitsBetter(than other: ReplayReport) -> Bool { misfit < other.misfit }

  private var misfit: (Int, Int, Int) {
    let others = (drift != 0 ? 1 : 0) + (staleIndex != nil ? 1 : 0)
    return (isStopped ? 1 : 0, differentCount + others, unpairedCount)
  }
}

extension ReplayContext {
  /// Returns the differences of a replay, with the contents of both sides.
  ///
  /// The replay keeps only checksums, and the first rows that differ. For any other row, the log
  /// is applied once more.
  func differences(of replay: inout FinishedReplay) throws -> [ReplayDifference] {
    let report = replay.report
    let others = report.buckets.compactMap(\.first)
    guard let stored, let last = report.provenIndex, !report.mismatches.isEmpty else {
      return others
    }
    guard showsContents else { return report.mismatches.map { ReplayDifference($0) } + others }
    let wanted = Set(report.mismatches.lazy.filter { $0.kind != .extra }.map(\.at))
    var originals = replay.run?.suspectRows ?? [:]
    if !wanted.isSubset(of: originals.keys) {
      // Two replays at the same time would need too much memory.
      try replay.keepOnlyRebuild()
      originals = try ReplayRun(self, replay.assumptions).originals(of: wanted, upTo: last)
    }
    return try report.mismatches.map { mismatch in
      let original = originals[mismatch.at]
      var difference = ReplayDifference(
        mismatch,
        stored: mismatch.kind == .missing ? [] : try stored.value(of: mismatch.at),
        original: original
      )
      difference.request = try original.flatMap { try log.payload(at: $0.place)?.textWithoutValues }
      return difference
    } + others
  }
}
