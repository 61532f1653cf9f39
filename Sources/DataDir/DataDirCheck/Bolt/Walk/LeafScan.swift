internal import BoltFormat
internal import ByteCoding
internal import DataDirReading
internal import Findings
internal import SchemaFormat

/// Scans leaf pages one by one: checks each, computes checksums, and reads the requested contents.
///
/// Most of the time of a check is spent here. So it reads the elements of a page once and computes
/// one checksum over all its pairs.
struct LeafScan {
  let database: String
  let bucket: String
  let wants: LeafWants
  /// Rows at or below this revision get checksums of their own.
  let rowChecksumsUpTo: Int64
  let separators: SeparatorTable
  var result = LeafResult()
  /// The current page.
  private(set) var page: UInt64 = 0

  init(
    database: String,
    bucket: String,
    wants: LeafWants,
    rowChecksumsUpTo: Int64,
    separators: SeparatorTable
  ) {
    self.database = database
    self.bucket = bucket
    self.wants = wants
    self.rowChecksumsUpTo = rowChecksumsUpTo
    self.separators = separators
  }

  /// Scans one logical page.
  ///
  /// - Parameters:
  ///   - bytes: The page from its header on, overflow included.
  ///   - ref: Number and key bounds of the page.
  ///   - isNext: Whether the page follows the last scanned one in tree order.
  ///   - isLast: Whether it is the batch's last page in tree order.
  /// - Complexity: O(*n*) in the page's bytes
  mutating func scan(_ bytes: RawSpan, _ ref: LeafRef, isNext: Bool, isLast: Bool) {
    page = ref.page
    result.byteCount += bytes.byteCount
    let count: Int
    do throws(BoltError) {
      count = try LeafPage.count(in: bytes)
    } catch {
      // Start an empty run, or the next leaf would join the run of an unrelated leaf.
      let empty = PageSum(firstRow: result.batch.rows.count, crc: 0)
      append(empty, isContinued: false, hasRowChecksums: false)
      return damage(error)
    }
    checkCount(count, in: bytes)
    let hasRowChecksums = wants.contains(.rows) && startsCompacted(bytes)
    let before = continued(isNext: isNext, hasRowChecksums: hasRowChecksums)
    var sum = PageSum(firstRow: result.batch.rows.count, crc: before ?? 0)
    var previous = 0..<0
    var packedEnd = 0
    for item in 0..<count {
      let element: LeafElement
      do throws(BoltError) {
        element = try LeafPage.element(item, in: bytes)
      } catch {
        damage(error, item: item)
        break
      }
      // Without this check, pairs that overlap could make a small page hold gigabytes.
      guard item == 0 || element.key.lowerBound == packedEnd else {
        misplace(element.key.lowerBound, packedEnd, item: item)
        break
      }
      packedEnd = element.value.upperBound
      let key = bytes.extracting(element.key)
      // M1 reports a revision in a zeroed overflow page. It is no sign of a page of another commit.
      if item == 0 || !wants.contains(.rows) || !bytes.isZero(element.key) {
        checkOrder(key, bytes.extracting(previous), item: item, ref)
        previous = element.key
      }
      let end = element.isBucket ? element.key.upperBound : element.value.upperBound
      let crc = take(element, item: item, bytes, hasRowChecksums: hasRowChecksums)
      sum.add(element.key.lowerBound..<end, bytes, crc: crc)
    }
    if count > 0, !separators.isBelow(bytes.extracting(previous), ref.upper) {
      add(
        .keyBounds,
        item: count - 1,
        observed: keyText(bytes.extracting(previous)),
        expected: "below \(separators.text(ref.upper)), the next page's separator"
      )
    }
    sum.flush(bytes)
    if isLast { result.lastKey = bytes.array(previous) }
    append(sum, isContinued: before != nil, hasRowChecksums: hasRowChecksums)
  }

  /// Reads one element, as requested; returns the checksum of its pair if that was computed.
  private mutating func take(
    _ element: LeafElement,
    item: Int,
    _ bytes: RawSpan,
    hasRowChecksums: Bool
  ) -> UInt32? {
    result.pairCount += 1
    if element.isBucket {
      result.subBuckets.append(
        SubBucket(
          name: bytes.array(element.key),
          value: bytes.array(element.value),
          page: page,
          item: item
        )
      )
    } else if wants.contains(.rows) {
      let (count, hasCRC) = (
        result.batch.rows.count, hasRowChecksums || wants.contains(.rowChecksums)
      )
      takeRow(element, item: item, bytes, hasRowChecksum: hasCRC)
      if hasCRC, result.batch.rows.count > count { return result.batch.rows[count].crc }
    } else if wants.contains(.pairs) {
      result.pairs.append(
        BucketPair(key: bytes.array(element.key), value: bytes.array(element.value), page: page)
      )
    }
    return nil
  }

  /// Whether the page's first row is one that needs its own checksum.
  private func startsCompacted(_ bytes: RawSpan) -> Bool {
    guard rowChecksumsUpTo > 0 else { return false }
    let key: RawSpan
    do throws(BoltError) {
      key = bytes.extracting(try LeafPage.element(0, in: bytes).key)
    } catch {
      return false
    }
    return RevisionKey(ifValid: key).map { $0.revision.main <= rowChecksumsUpTo } ?? true
  }

  /// The checksum of the run that this page continues; nil if the page begins a new run.
  private func continued(isNext: Bool, hasRowChecksums: Bool) -> UInt32? {
    guard isNext, let last = result.segments.last, last.hasRowChecksums == hasRowChecksums,
      last.rows.upperBound == result.batch.rows.count
    else { return nil }
    return last.crc
  }

  /// Adds the page to its run of checksums.
  private mutating func append(_ sum: PageSum, isContinued: Bool, hasRowChecksums: Bool) {
    let rowCount = result.batch.rows.count
    guard isContinued else {
      result.segments.append(
        RowSegment(
          rows: sum.firstRow..<rowCount,
          crc: sum.crc,
          byteCount: sum.byteCount,
          hasRowChecksums: hasRowChecksums
        )
      )
      return
    }
    let end = result.segments.count - 1
    let firstRow = result.segments[end].rows.lowerBound
    result.segments[end].crc = sum.crc
    result.segments[end].byteCount += sum.byteCount
    result.segments[end].rows = firstRow..<rowCount
  }
}

/// The checksum over the pairs of a page, computed over neighboring pairs at once.
struct PageSum {
  /// Number of rows of the batch before this page.
  let firstRow: Int
  /// Checksum up to the last flush.
  var crc: UInt32
  /// Number of bytes of this page, those after the last flush included.
  var byteCount = 0
  private var waiting = 0..<0

  init(firstRow: Int, crc: UInt32) {
    self.firstRow = firstRow
    self.crc = crc
  }

  /// From this size on, combining two checksums is faster than reading the bytes again.
  private static let combinedByteCountMin = 512

  /// Adds the bytes of a range, whose own checksum may be known.
  mutating func add(_ range: Range<Int>, _ bytes: RawSpan, crc known: UInt32?) {
    byteCount += range.count
    if let known, range.count >= Self.combinedByteCountMin {
      if !waiting.isEmpty { flush(bytes) }
      crc = CRC32C.combine(crc, known, secondByteCount: range.count)
    } else if waiting.upperBound == range.lowerBound {
      waiting = waiting.lowerBound..<range.upperBound
    } else {
      flush(bytes)
      waiting = range
    }
  }

  /// Adds the waiting bytes to the checksum.
  mutating func flush(_ bytes: RawSpan) {
    crc = CRC32C.update(crc, bytes.extracting(waiting))
    waiting = 0..<0
  }
}
