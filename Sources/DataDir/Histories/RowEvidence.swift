internal import DataDirCheck
internal import DataDirReading
internal import EtcdMessages

/// Compares the rows of two databases, for a ``SourceRelation``.
enum RowEvidence {
  typealias Outcome = SourceRelation.Outcome

  /// Whether the later database has kept keys alive that the earlier one has deleted or made anew.
  ///
  /// A `create_revision` outlasts every compaction. One difference may be a flipped bit.
  static func haveOtherCreations(_ one: SourceReader, _ other: SourceReader) throws -> Bool {
    guard try one.isSound() && other.isSound() else { return false }
    let both = try one.revision() < other.revision() ? [one, other] : [other, one]
    let newest = try both.map { NewestRows(RowList(try $0.rows().rows)) }
    let end = try both[0].revision()
    let wrong = newest[1].all.filter { row in
      let created = row.numbers.createRevision
      return created > 0 && created <= end
        && newest[0][row.content.key]?.numbers.createRevision ?? created != created
    }
    return wrong.count > 1
  }

  /// Whether two members without errors have applied one log to different databases.
  ///
  /// An entry adds at most one revision, so their revisions must not differ by more than their
  /// consistent indexes do.
  static func haveOtherBeginnings(_ one: SourceReader, _ other: SourceReader) throws -> Bool {
    guard one.report?.verdict != .errors, other.report?.verdict != .errors,
      try one.isSound() && other.isSound(),
      let first = one.consistentIndex, let second = other.consistentIndex
    else { return false }
    if try EarlierRestore(one).wasRestoredApart(from: other) { return true }
    let distance = try one.revision().distance(to: other.revision()).magnitude
    // Older releases can store a consistent index that is a few entries off.
    return distance > 8 && distance - 8 > max(first, second) - min(first, second)
  }

  /// Compares the rows that two databases have at the same revisions.
  ///
  /// Pages have no checksums, so a difference may be damage. That hits few rows, keeps their size,
  /// and leaves their key or their value. After a fork all later rows differ, so one different row
  /// with equal rows after it is also damage.
  static func compareRows(_ one: SourceReader, _ other: SourceReader) throws -> Outcome {
    var rest = try other.rows().rows[...]
    var pairs: [(left: HashedRow, right: HashedRow, sameCount: Int, shared: Int64?)] = []
    var (sameCount, shared) = (0, Int64?.none)
    for row in try one.rows().rows where row.isIntact {
      rest = rest.drop { $0.revision < row.revision }
      let matches = rest.prefix { $0.revision == row.revision }.filter(\.isIntact)
      if matches.contains(where: { $0.sum.isEqual(to: row.sum) }) {
        (sameCount, shared) = (sameCount + 1, row.sum.main)
      } else if let match = matches.first(where: \.isReached) ?? matches.first {
        // Nothing but its place proves the revision of a tombstone.
        if row.isTombstone && one.isDamaged || match.isTombstone && other.isDamaged { continue }
        pairs.append((row, match, sameCount, shared))
      }
    }
    let proofs = try [one, other].map { source in
      ContentTable(pairs.isEmpty ? [] : try source.log().writes[...], onlyPuts: false)
    }
    let (areSound, all) = (try one.isSound() && other.isSound(), try [one.rows(), other.rows()])
    let fork = pairs.indices.first { position in
      let (left, right, before, _) = pairs[position]
      let isNear =
        left.content.key == right.content.key || left.content.value == right.content.value
      let hasSameSize = left.sum.byteCount == right.sum.byteCount
      let mayBeFlip = hasSameSize && pairs.count == 1 && sameCount > before
      let isLikeDamage = isNear && hasSameSize || mayBeFlip
      let areProven =
        (one.isSealed && !mayBeFlip || proofs[0].contains(left.content))
        && (other.isSealed && !mayBeFlip || proofs[1].contains(right.content))
        && left.content != right.content
      // A free page may have a row of the server that a backup came from, beside the right one.
      let areOnly = zip([left, right], all).allSatisfy { row, rows in
        row.isReached || rows.copies(at: row.revision).count == 1
      }
      let count = pairs.count - position
      return areProven
        || !isLikeDamage && (areSound || areOnly && left.content.key != right.content.key)
        || count >= 3 && count > sameCount - before
    }
    if let fork { shared = pairs[fork].shared }
    let conflict = fork.map { SourceRelation.Evidence.otherRow(pairs[$0].left.sum.main) }
    return Outcome(
      shared: shared.map(SourceRelation.Evidence.sameRow),
      conflict: conflict,
      revision: shared,
      similarRevision: fork == nil ? pairs.last?.left.sum.main : nil
    )
  }

  /// Returns the first write after a shared revision that the later of two sound databases never had.
  ///
  /// After a compaction or a bump, forks have no revision in common. But a compaction never keeps
  /// an older row of a key in the place of a newer one. One such key may be a flipped bit.
  static func firstUndoneWrite(_ one: SourceReader, _ other: SourceReader, after shared: Int64)
    throws
    -> Int64?
  {
    guard try one.isSound() && other.isSound() else { return nil }
    let both = try one.revision() < other.revision() ? [one, other] : [other, one]
    let end = try both[0].revision()
    guard end > shared else { return nil }
    let newest = try both.map { source in
      NewestRows(RowList(try source.rows().rows)) { $0.sum.main <= end }
    }
    let undone = newest[0].all.filter {
      $0.sum.main > shared && newest[1][$0.content.key]?.sum.main ?? .max < $0.sum.main
    }
    guard undone.count == 1 else { return undone.first?.sum.main }
    let (key, revision) = (undone[0].content.key, undone[0].sum.main)
    // One key is enough if its rows share a `create_revision`, which rules out a flipped bit.
    let rows = try both.map { try $0.rows().rows.filter { $0.content.key == key } }
    guard let kept = rows[1].last(where: { $0.sum.main <= end }), !kept.isTombstone else {
      return nil
    }
    let isOfKey = { (row: HashedRow) in row.numbers.createRevision == kept.numbers.createRevision }
    let later = rows[0].filter { $0.revision > kept.revision }
    return rows[0].contains(where: isOfKey) && (later.count > 1 || later.contains(where: isOfKey))
      ? revision : nil
  }
}
