package import BoltFormat
internal import ByteCoding
package import Environment
package import EtcdMessages
internal import ProtoWire
package import SchemaFormat

/// Place of a row, to read it again.
package struct RowPlace: Equatable, Sendable {
  /// The leaf page.
  package var page: PageID
  /// Position in the page's element table.
  package var item: Int

  /// Creates a place.
  package init(page: PageID, item: Int) {
    self.page = page
    self.item = item
  }
}

/// A row of bucket `key`; the ranges in `view` are offsets in its encoded value.
package struct StreamedRow: Sendable {
  /// Revision of the row, and whether it is a tombstone.
  package var at: RevisionKey
  /// Fields of its value.
  package var view: KeyValueView
  /// Its place.
  package var place: RowPlace
  /// Bytes of revision key and encoded value.
  package var byteCount: Int

  /// Main revision.
  package var main: Int64 { at.revision.main }
}

/// Reads the rows of bucket `key` in revision order, also from a damaged file.
///
/// Unlike ``BoltWalk``, this does not check the database. It skips rows that cannot be read and
/// lists them as damage. Only one page is in memory at a time.
package struct RowStream: Sendable {
  /// The database.
  package let browser: BoltBrowser
  /// The compact revision after a restart; 0 if nothing was compacted.
  package private(set) var compactRevision: Int64 = 0
  /// Revision of the last finished compaction; 0 without one.
  package private(set) var finishedCompactRevision: Int64 = 0
  /// Raft index of the last entry that the database has applied.
  package private(set) var consistentIndex: UInt64?
  /// Damage found so far.
  package private(set) var damage: [BoltDamage] = []
  /// Main revision of the last row that was read.
  package private(set) var lastMain: Int64 = 0

  /// Pages of the bucket that were read, and pages that no bucket may use.
  package private(set) var reached: PageSet

  private let bucket: BoltBucket
  private var page: BoltPage?

  /// Number of damaged places at which the stream stops.
  package static let damageMax = 1000

  /// Opens the rows of a database.
  ///
  /// - Throws: ``BoltBrowserError`` if there is no valid meta page or no bucket `key`, `FileError`
  ///   if the file cannot be read.
  package init(_ browser: BoltBrowser) throws {
    self.browser = browser
    reached = browser.freshPageSet()
    var damage: [BoltDamage] = []
    bucket = try browser.findBucket([Array(EtcdBucket.key.rawValue.utf8)], damage: &damage)
    do {
      let meta = try browser.findBucket([Array(EtcdBucket.meta.rawValue.utf8)], damage: &damage)
      for key in [MetaKey.finishedCompactRev, .scheduledCompactRev] {
        let value = try Self.value(key, meta, browser, &damage)
        let mark = value.flatMap { RevisionKey(ifValid: $0.rawSpan) }?.revision.main ?? 0
        compactRevision = max(compactRevision, mark)
        if key == .finishedCompactRev { finishedCompactRevision = mark }
      }
      let index = try Self.value(.consistentIndex, meta, browser, &damage)
      if let index, index.count == 8 { consistentIndex = index.rawSpan.bigEndian(at: 0) }
    } catch BoltBrowserError.noSuchBucket {
      damage.append(
        BoltDamage(
          page: PageID(0),
          field: "buckets",
          observed: "no bucket meta",
          expected: "compaction marks and the consistent index"
        )
      )
    }
    self.damage = damage
  }

  /// The revision that a server would start with; known after the last row.
  ///
  /// > Source: formats.md §7.4, Restart.
  package var currentRevision: Int64 { max(lastMain, compactRevision, 1) }

  /// Calls `body` with each row of some keys, up to a revision that a server can read.
  ///
  /// - Parameters:
  ///   - interval: Which keys; the row without a key, which `--bump-revision` writes, is never one.
  ///   - revision: The highest main revision; nil for the current one.
  ///   - readsAll: Whether the later rows are read too, for their damage and the current revision.
  ///   - progress: Receives the number of bytes read.
  ///   - body: Called with a row and its encoded value.
  /// - Throws: ``RangeError``, or `FileError` if the file cannot be read.
  package mutating func forEach(
    in interval: KeyInterval,
    upTo revision: Int64?,
    readsAll: Bool = true,
    progress: any ProgressSink,
    _ body: (StreamedRow, RawSpan) -> Void
  ) throws {
    let isCompacted = revision ?? .max < compactRevision
    try forEach(progress: progress) { row, value in
      guard row.main <= revision ?? .max else { return readsAll || isCompacted }
      let key = value.extracting(row.view.key)
      if key.byteCount > 0, interval.contains(key) { body(row, value) }
      return true
    }
    guard let revision else { return }
    if revision > currentRevision {
      throw RangeError.future(asked: revision, current: currentRevision)
    }
    if isCompacted {
      throw RangeError.compacted(
        asked: revision,
        compactRevision: compactRevision,
        current: currentRevision
      )
    }
  }

  /// Calls `body` with each row in revision order.
  ///
  /// - Parameters:
  ///   - revision: The lowest main revision; pages with only lower ones are not read.
  ///   - progress: Receives the number of bytes read.
  ///   - body: Called with a row and its encoded value; returns false to stop.
  /// - Throws: `FileError` if the file cannot be read.
  /// - Complexity: O(*n*) in the bytes of the bucket
  package mutating func forEach(
    from revision: Int64 = 0,
    progress: any ProgressSink,
    _ body: (StreamedRow, RawSpan) -> Bool
  ) throws(FileError) {
    guard let tree = bucket.tree else { return }
    let pageByteCount = browser.pageByteCount
    progress.begin("rows", totalByteCount: browser.fileByteCount)
    var met: [BoltDamage] = []
    var last = lastMain
    var seen = browser.freshPageSet()
    let first = revision > 0 ? RevisionKey(revision: Revision(main: revision)).encoded : []
    try browser.walk(tree, from: first, bucket: bucket.pathText, seen: &seen) { event in
      switch event {
      case .page(let page, _):
        progress.advance(byteCount: page.pageCount * pageByteCount)
      case .damage(let damage):
        met.append(damage)
      case .item(let page, let position, let element):
        let place = RowPlace(page: page.id, item: position)
        do throws(RowFault) {
          let row = try Self.row(element, page.bytes.rawSpan, place)
          last = max(last, row.main)
          return body(row, page.bytes.rawSpan.extracting(element.value))
        } catch {
          met.append(
            BoltDamage(
              page: page.id,
              item: position,
              bucket: EtcdBucket.key.rawValue,
              field: error.field,
              observed: error.observed,
              expected: error.expected
            )
          )
        }
      }
      return met.count < Self.damageMax
    }
    reached = seen
    lastMain = last
    damage += met
  }

  /// Reads a row again.
  ///
  /// - Returns: The value; nil if it can no longer be read.
  package mutating func keyValue(at place: RowPlace) throws(FileError) -> KeyValue? {
    if page?.id != place.page {
      if case .inline(let inline) = bucket.tree {
        page = inline
      } else {
        page = try browser.load(place.page, damage: &damage)
      }
    }
    guard let page else { return nil }
    do {
      let element = try LeafPage.element(place.item, in: page.bytes.rawSpan)
      return try KeyValue(decoding: page.bytes.rawSpan.extracting(element.value))
    } catch {
      return nil
    }
  }
}

/// Why an item of bucket `key` is not a row.
private struct RowFault: Error {
  var field: String
  var observed: String
  var expected: String
}

extension RowStream {
  private static func row(
    _ element: LeafElement,
    _ page: RawSpan,
    _ place: RowPlace
  ) throws(RowFault) -> StreamedRow {
    guard !element.isBucket else {
      throw RowFault(field: "flags", observed: "a bucket", expected: "a row")
    }
    let at: RevisionKey
    do throws(RevisionKeyError) {
      at = try RevisionKey(parsing: page.extracting(element.key))
    } catch {
      throw RowFault(field: "key", observed: error.message, expected: "a revision")
    }
    do throws(ProtoError) {
      let view = try KeyValueView(decoding: page.extracting(element.value))
      return StreamedRow(
        at: at,
        view: view,
        place: place,
        byteCount: element.key.count + element.value.count
      )
    } catch {
      throw RowFault(field: "value", observed: "\(error)", expected: "an mvccpb.KeyValue")
    }
  }

  private static func value(
    _ key: MetaKey,
    _ meta: BoltBucket,
    _ browser: BoltBrowser,
    _ damage: inout [BoltDamage]
  ) throws(FileError) -> [UInt8]? {
    guard
      let found = try browser.findItem(Array(key.rawValue.utf8), in: meta, damage: &damage)
    else { return nil }
    return found.page.bytes.rawSpan.array(found.element.value)
  }
}
