internal import BoltFormat
internal import ByteCoding
internal import EtcdMessages
internal import SchemaFormat

/// Two revisions between which rows may be missing.
struct RevisionGap: Equatable {
  /// Revision of the last row before the gap.
  var lower: Revision
  /// Revision of the first row after the gap.
  var upper: Revision

  /// Whether a revision lies in the gap; both ends are outside.
  func contains(_ revision: Revision) -> Bool { lower < revision && revision < upper }
}

/// The rows of a leaf page that can be read, in revision order.
///
/// A leaf has no checksum. So a put counts only if its `mod_revision` is that of its key, and a row
/// only if its revision is above the previous one.
struct LeafRows {
  /// A row on the page.
  struct Row {
    /// Revision, and whether the row is a tombstone.
    var at: RevisionKey
    /// Position in the page's element table.
    var item: Int
    /// Positions of the encoded key and value on the page.
    var element: LeafElement
    /// Position of the user key on the page.
    var userKey: Range<Int>
    /// Whether an item before it could not be read.
    var isAfterDamage = false

    /// Revision of the row.
    var revision: Revision { at.revision }
  }

  /// The rows.
  private(set) var rows: [Row] = []
  /// Whether the items after the last row could not be read.
  private(set) var endsInDamage = false

  /// Reads a page; nil if it is not a leaf.
  ///
  /// - Parameters:
  ///   - page: The page with its overflow pages; may be damaged.
  ///   - boundary: The compact revision.
  /// - Complexity: O(*n*) in the items
  init?(_ page: RawSpan, compactedAt boundary: Int64) {
    let count: Int
    do throws(BoltError) {
      count = try LeafPage.count(in: page)
    } catch {
      return nil
    }
    // bbolt stores keys and values one after the other, in the order of the items.
    var end = 0
    for item in 0..<count {
      guard var row = Self.row(item, in: page, compactedAt: boundary),
        row.element.key.lowerBound >= end
      else {
        endsInDamage = true
        continue
      }
      // Nothing but its place proves the revision of a tombstone.
      while let last = rows.last, last.at.isTombstone, last.revision >= row.revision {
        rows.removeLast()
        endsInDamage = true
      }
      if let last = rows.last, last.revision >= row.revision {
        endsInDamage = true
        continue
      }
      row.isAfterDamage = endsInDamage
      endsInDamage = false
      end = row.element.value.upperBound
      rows.append(row)
    }
  }

  private static func row(
    _ item: Int,
    in page: RawSpan,
    compactedAt boundary: Int64
  ) -> Row? {
    do {
      let element = try LeafPage.element(item, in: page)
      let at = try RevisionKey(parsing: page.extracting(element.key))
      let view = try KeyValueView(decoding: page.extracting(element.value))
      // A restore with `--bump-revision` writes a row without a key at the compact revision.
      let isMark = view.key.isEmpty && at.revision.main == boundary
      let modRevision = at.isTombstone || isMark ? 0 : at.revision.main
      guard !element.isBucket, at.revision.main > 0, view.modRevision == modRevision else {
        return nil
      }
      let start = element.value.lowerBound
      let userKey = start + view.key.lowerBound..<start + view.key.upperBound
      return Row(at: at, item: item, element: element, userKey: userKey)
    } catch {
      return nil
    }
  }

  /// Places between two rows of the page where others may be missing.
  func gaps(compactedAt boundary: Int64) -> [RevisionGap] {
    zip(rows, rows.dropFirst()).compactMap { before, row in
      let isNext = row.revision.follows(before.revision, compactedAt: boundary)
      guard row.isAfterDamage || !isNext else { return nil }
      return RevisionGap(lower: before.revision, upper: row.revision)
    }
  }
}

extension Revision {
  /// Whether no row can be missing between an earlier revision and this one.
  ///
  /// Above the compact revision, every revision has a row, and its changes are numbered from zero.
  func follows(_ before: Revision, compactedAt boundary: Int64) -> Bool {
    if main <= boundary { return true }
    if before.main == main { return sub == before.sub &+ 1 }
    return sub == 0 && main == max(before.main, boundary, 1) &+ 1
  }
}
