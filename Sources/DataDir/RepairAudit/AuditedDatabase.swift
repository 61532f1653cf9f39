internal import BoltFormat
internal import ByteCoding
internal import DataDirCheck
internal import DataDirReading
internal import Environment
internal import EtcdMessages
internal import Findings
internal import ProtoWire
internal import SchemaFormat

/// What can be read of the database of a source, through the tree of its last commit.
struct AuditedDatabase {
  /// A row that can be read.
  struct Row {
    /// Its key and checksum.
    var sum: RowSum
    /// The fields of its encoded value.
    var view: KeyValueView
    /// Whether its page is damaged, or its value has a sector of zeros.
    var isTouched: Bool
  }

  /// The report on the source.
  let report: TargetReport
  /// The file; nil if it is missing, or has no valid meta page.
  private let browser: BoltBrowser?

  private static let sectorByteCount = 512

  init(_ report: TargetReport, on fileSystem: any FileSystem) throws {
    self.report = report
    guard report.parts?.backend != nil, let path = report.parts?.layout.database?.path else {
      browser = nil
      return
    }
    browser = try BoltBrowser(file: try fileSystem.open(path), path: path)
  }

  /// Index of the last entry that it has applied; nil if that cannot be read.
  var consistentIndex: UInt64? { report.parts?.backend?.consistentIndex }
  /// Its current revision.
  var revision: Int64 { report.parts?.backend?.revision ?? 1 }
  /// Whether its bytes are proven by the SHA-256 of a backup.
  var isSealed: Bool { report.kind == .backup && report.verdict != .errors }
  /// Whether `verify` has found an error in its pages or rows.
  var isDamaged: Bool {
    report.findings.contains { finding in
      finding.severity == .error
        && ([.bolt, .mvcc].contains(finding.problem.layer) || finding.problem == .unreadableSectors)
    }
  }

  /// Calls a body with each row and its encoded value.
  ///
  /// - Returns: The main revisions around each place that cannot be read; `.max` if no row follows.
  func forEachRow(
    progress: any ProgressSink,
    _ body: (Row, RawSpan) -> Void
  ) throws -> [ClosedRange<Int64>] {
    guard let browser else { return [0...Int64.max] }
    progress.begin("audit", totalByteCount: browser.fileByteCount)
    var unreadable: [ClosedRange<Int64>] = []
    var (last, isBroken, isPageDamaged) = (Revision(main: 0), false, false)
    let looksForDamage = isDamaged
    let isThere = try walk(.key, of: browser) { event in
      switch event {
      case .damage: isBroken = true
      case .page(let page, _):
        progress.advance(byteCount: page.bytes.count)
        isPageDamaged = looksForDamage && page.header.flags == .leaf && !Self.isWhole(page)
      case .item(let page, _, let element):
        guard var row = Self.row(element, in: page) else {
          isBroken = true
          return
        }
        let revision = row.sum.at.revision
        if isBroken || revision <= last {
          unreadable.append(min(last.main, revision.main)...max(last.main, revision.main))
        }
        (last, isBroken) = (revision, revision <= last)
        row.isTouched = isPageDamaged || looksForDamage && Self.hasZeros(row, element, in: page)
        body(row, page.bytes.rawSpan.extracting(element.value))
      }
    }
    if isBroken || !isThere { unreadable.append(last.main...Int64.max) }
    return unreadable
  }

  /// Returns the pairs of a bucket, and whether these are all.
  func pairs(of bucket: EtcdBucket) throws -> (pairs: [[UInt8]: [UInt8]], isWhole: Bool) {
    guard let browser else { return ([:], false) }
    var (pairs, isWhole) = ([[UInt8]: [UInt8]](), true)
    let isThere = try walk(bucket, of: browser) { event in
      switch event {
      case .page: break
      case .damage: isWhole = false
      case .item(let page, _, let element):
        guard !element.isBucket else { return }
        pairs[page.bytes.rawSpan.array(element.key)] = page.bytes.rawSpan.array(element.value)
      }
    }
    return (pairs, isWhole && (isThere || !isDamaged))
  }

  /// Walks a bucket; returns false if it cannot be found.
  private func walk(
    _ bucket: EtcdBucket,
    of browser: BoltBrowser,
    _ body: (BoltEvent) -> Void
  ) throws -> Bool {
    var damage: [BoltDamage] = []
    do {
      let found = try browser.findBucket([Array(bucket.rawValue.utf8)], damage: &damage)
      guard let tree = found.tree, damage.allSatisfy({ $0.item != nil }) else { return false }
      var seen = browser.freshPageSet()
      try browser.walk(tree, bucket: bucket.rawValue, seen: &seen) { event in
        body(event)
        return true
      }
      return true
    } catch is BoltBrowserError {
      return false
    }
  }

  /// Reads a row; nil if its bytes break the format, or its page belongs elsewhere.
  private static func row(_ element: LeafElement, in page: BoltPage) -> Row? {
    guard !element.isBucket, page.isInline || page.header.id == page.id else { return nil }
    let bytes = page.bytes.rawSpan
    do {
      let at = try RevisionKey(parsing: bytes.extracting(element.key))
      let view = try KeyValueView(decoding: bytes.extracting(element.value))
      // A restore with `--bump-revision` writes a row without a key.
      let isBare = at.isTombstone || element.value.isEmpty
      guard at.revision.main > 0, view.modRevision == (isBare ? 0 : at.revision.main) else {
        return nil
      }
      let head = CRC32C.checksum(bytes.extracting(element.key))
      let crc = CRC32C.update(head, bytes.extracting(element.value))
      let sum = RowSum(at, crc: crc, byteCount: element.key.count + element.value.count)
      return Row(sum: sum, view: view, isTouched: false)
    } catch {
      return nil
    }
  }

  private static func isWhole(_ page: BoltPage) -> Bool {
    do throws(BoltError) {
      for item in 0..<(try LeafPage.count(in: page.bytes.rawSpan))
      where row(try LeafPage.element(item, in: page.bytes.rawSpan), in: page) == nil {
        return false
      }
      return true
    } catch {
      return false
    }
  }

  /// Whether a value has only zeros in a sector; a single zero is the ordinary end of many values.
  private static func hasZeros(_ row: Row, _ element: LeafElement, in page: BoltPage) -> Bool {
    let start = element.value.lowerBound
    let value = start + row.view.value.lowerBound..<start + row.view.value.upperBound
    let first = (value.lowerBound + sectorByteCount - 1) / sectorByteCount * sectorByteCount
    return stride(from: first, to: value.upperBound - 1, by: sectorByteCount).contains { sector in
      page.bytes.rawSpan.isZero(sector..<min(sector + sectorByteCount, value.upperBound))
    }
  }
}

extension AuditedDatabase {
  /// Revisions of rows that `verify` has found wrong in themselves.
  var refutedRevisions: Set<Revision> {
    let causes = report.groups.flatMap(\.causes).filter { $0.severity == .error }
    return Set(
      causes.filter { $0.isOne(of: [.rowChain, .rowChanged, .rowUnmade, .indexRebuild]) }
        .compactMap(\.place.revision?.key?.revision)
    )
  }
}
