internal import ByteCoding

/// Finds rows on a page without a header: the overflow of a leaf whose first page is lost.
///
/// Such a row may be the only sign of writes that the log has lost, too. It is known by its
/// revision, which stands in its key and again in its value:
///
///     main (8 bytes)  _  sub (8 bytes)  0a  length  key  10  create  18  main
package enum LooseRows {
  /// Returns the highest main revision of a put on a page; 0 if there is none.
  ///
  /// - Complexity: O(*n*) in the bytes of the page
  package static func lastRevision(on page: RawSpan) -> Int64 {
    var (last, wasZero) = (Int64(0), true)
    // A sub revision below 256 has seven zeros, so one of the aligned words is zero.
    for offset in stride(from: 0, to: page.byteCount - 3, by: 4) {
      let isZero = page.littleEndian(at: offset, as: UInt32.self) == 0
      defer { wasZero = isZero }
      guard isZero, !wasZero else { continue }
      for mark in offset - 4..<offset where mark >= 8 && page.byte(at: mark) == UInt8(ascii: "_") {
        last = max(last, revision(around: mark, on: page))
      }
    }
    return last
  }

  /// Returns the revision of the put whose key has its `_` at an offset; 0 if there is none.
  private static func revision(around mark: Int, on page: RawSpan) -> Int64 {
    var offset = mark + 9
    func field(_ tag: UInt8, on page: RawSpan) -> Int64? {
      guard offset < page.byteCount, page.byte(at: offset) == tag else { return nil }
      var value: Int64 = 0
      for shift in stride(from: 0, to: 56, by: 7) where offset + 1 < page.byteCount {
        offset += 1
        value |= Int64(page.byte(at: offset) & 0x7f) << shift
        guard page.byte(at: offset) < 0x80 else { continue }
        offset += 1
        return value
      }
      return nil
    }
    guard let keyByteCount = field(0x0a, on: page) else { return 0 }
    offset += Int(keyByteCount)
    let main: Int64 = page.bigEndian(at: mark - 8)
    guard let created = field(0x10, on: page), field(0x18, on: page) == main, created <= main else {
      return 0
    }
    return main
  }
}
