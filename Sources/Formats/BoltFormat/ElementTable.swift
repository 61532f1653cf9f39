internal import ByteCoding

/// The table of 16-byte elements that follows the header of a branch or leaf page.
///
///     low address
///     ┌──────────────────────────────────┐ 0
///     │ page header                      │
///     ├──────────────────────────────────┤ 16
///     │ element 0 … element count-1      │  16 bytes each
///     ├──────────────────────────────────┤ 16 + 16 × count
///     │ key 0, value 0, key 1, value 1 … │  packed, in element order
///     ├──────────────────────────────────┤
///     │ unused, may contain old data     │
///     └──────────────────────────────────┘ (1 + overflow) × page size
///
/// The field `pos` of an element counts from the first byte of the element. A page may be damaged,
/// so these functions check that every position and size lies inside the page.
///
/// > Source: formats.md §5.3; bbolt `internal/common/page.go`, `LeafPageElement`.
package enum ElementTable {
  /// Encoded size of one element in bytes.
  @inlinable
  package static var elementByteCount: Int { 16 }

  /// Returns the number of items on a page, after a check that their elements fit in the page.
  ///
  /// - Parameters:
  ///   - page: The whole page with its overflow pages.
  ///   - kind: The type that the page must have.
  /// - Returns: The number of elements, which all lie inside the page.
  /// - Throws: ``BoltError/truncated(at:expected:found:)``,
  ///   ``BoltError/wrongKind(at:expected:found:)`` or
  ///   ``BoltError/elementTableTooLong(at:expected:found:)``.
  /// - Complexity: O(1)
  @inlinable
  package static func count(in page: RawSpan, kind: PageFlags) throws(BoltError) -> Int {
    let header = try PageHeader(decoding: page)
    guard header.flags == kind else {
      throw .wrongKind(at: 8, expected: kind, found: header.flags)
    }
    let room = (page.byteCount &- PageHeader.byteCount) / elementByteCount
    guard Int(header.count) <= room else {
      throw .elementTableTooLong(at: 10, expected: room, found: Int(header.count))
    }
    return Int(header.count)
  }

  /// Returns the number of items that a page was written with, if its header has a lower one.
  ///
  /// The first key starts right after the element table, so its offset gives the real count. bbolt
  /// trusts the header, and ignores the remaining items.
  ///
  /// > Source: bbolt `internal/common/inode.go`, `WriteInodeToPage`.
  ///
  /// - Parameter page: A page with its overflow pages.
  /// - Returns: nil unless it is a branch or leaf, and all these items follow each other exactly.
  /// - Complexity: O(1) for a sound page
  package static func higherCount(in page: RawSpan) -> Int? {
    guard page.byteCount >= PageHeader.byteCount + elementByteCount else { return nil }
    let flags = page.littleEndian(at: 8, as: UInt16.self)
    let isLeaf = flags == PageFlags.leaf.rawValue
    guard isLeaf || flags == PageFlags.branch.rawValue else { return nil }
    let first = PageHeader.byteCount + (isLeaf ? 4 : 0)
    let count = Int(page.littleEndian(at: first, as: UInt32.self)) / elementByteCount
    guard count > page.littleEndian(at: 10, as: UInt16.self), count <= UInt16.max else {
      return nil
    }
    var end = count * elementByteCount
    for offset in stride(from: 0, to: end, by: elementByteCount) {
      guard PageHeader.byteCount + end <= page.byteCount,
        offset + Int(page.littleEndian(at: first + offset, as: UInt32.self)) == end
      else { return nil }
      end += Int(page.littleEndian(at: first + offset + 4, as: UInt32.self))
      if isLeaf { end += Int(page.littleEndian(at: first + offset + 8, as: UInt32.self)) }
    }
    return count
  }

  /// Returns the byte offset of an element, after a check that the element lies inside the page.
  ///
  /// - Throws: ``BoltError/noSuchItem(at:expected:found:)`` if the page has no such element, or
  ///   ``BoltError/truncated(at:expected:found:)`` if its header is incomplete.
  /// - Complexity: O(1)
  @inlinable
  @inline(__always)
  package static func offset(of item: Int, in page: RawSpan) throws(BoltError) -> Int {
    guard page.byteCount >= PageHeader.byteCount else {
      throw .truncated(at: 0, expected: PageHeader.byteCount, found: page.byteCount)
    }
    let room = (page.byteCount &- PageHeader.byteCount) / elementByteCount
    let count = Swift.min(Int(page.littleEndian(at: 10, as: UInt16.self)), room)
    guard item >= 0, item < count else {
      throw .noSuchItem(at: 10, expected: count, found: item)
    }
    return PageHeader.byteCount &+ item &* elementByteCount
  }

  /// Returns the range of a key, after a check that it lies after the element table in the page.
  ///
  /// - Parameters:
  ///   - element: Byte offset of the element, from ``offset(of:in:)``.
  ///   - positionField: Byte offset of the field `pos`; the field `ksize` follows it.
  ///   - page: The whole page with its overflow pages.
  /// - Returns: A range inside the page.
  /// - Throws: ``BoltError/keyPosition(at:expected:found:)`` or
  ///   ``BoltError/keySize(at:expected:found:)``.
  /// - Complexity: O(1)
  @inlinable
  @inline(__always)
  package static func keyRange(
    element: Int,
    positionField: Int,
    in page: RawSpan
  ) throws(BoltError) -> Range<Int> {
    // Both fields are 32 bits wide, so no sum below can overflow an Int.
    let start = element &+ Int(page.littleEndian(at: positionField, as: UInt32.self))
    let size = Int(page.littleEndian(at: positionField &+ 4, as: UInt32.self))
    let count = Int(page.littleEndian(at: 10, as: UInt16.self))
    let tableEnd = PageHeader.byteCount &+ count &* elementByteCount
    guard start >= tableEnd, start <= page.byteCount else {
      let room = Swift.min(tableEnd, page.byteCount)..<page.byteCount
      throw .keyPosition(at: positionField, expected: room, found: start)
    }
    guard size <= page.byteCount &- start else {
      throw .keySize(at: positionField &+ 4, expected: page.byteCount &- start, found: size)
    }
    return start..<(start &+ size)
  }
}
