package import BoltFormat
internal import ByteCoding

/// An item of a branch page, with a copy of its key.
package struct BranchItem: Equatable, Sendable {
  /// The separator key.
  package var key: [UInt8]
  /// The child page.
  package var child: PageID

  /// Creates an item.
  package init(key: [UInt8], child: PageID) {
    self.key = key
    self.child = child
  }

  /// Size of the item on a page in bytes: element and key.
  package var byteCount: Int { ElementTable.elementByteCount + key.count }
}

extension LeafPage {
  /// Returns copies of all items of a leaf page.
  ///
  /// - Throws: The errors of ``count(in:)`` and ``element(_:in:)``, for the first invalid item.
  /// - Complexity: O(*n*) in the bytes of the items. On a damaged page, items can overlap, and the
  ///   copies can be much larger than the page; ``element(_:in:)`` avoids this.
  package static func items(in page: RawSpan) throws(BoltError) -> [LeafItem] {
    var items: [LeafItem] = []
    for position in 0..<(try count(in: page)) {
      let element = try element(position, in: page)
      let key = page.array(element.key)
      items.append(LeafItem(flags: element.flags, key: key, value: page.array(element.value)))
    }
    return items
  }
}

extension BranchPage {
  /// Returns copies of all items of a branch page.
  ///
  /// - Throws: The errors of ``count(in:)`` and ``element(_:in:)``, for the first invalid item.
  /// - Complexity: O(*n*) in the bytes of the items.
  package static func items(in page: RawSpan) throws(BoltError) -> [BranchItem] {
    var items: [BranchItem] = []
    for position in 0..<(try count(in: page)) {
      let element = try element(position, in: page)
      items.append(BranchItem(key: page.array(element.key), child: element.child))
    }
    return items
  }

  /// Encodes the used part of a branch page as bbolt does: header, elements and keys.
  ///
  /// - Parameters:
  ///   - items: Items in key order.
  ///   - id: ID of the page.
  ///   - overflow: Number of overflow pages.
  /// - Returns: The bytes up to the end of the last key, without padding.
  /// - Precondition: at most ``ElementTable/itemCountMax`` items, each below 4 GiB.
  /// - Complexity: O(*n*) in the bytes of the items.
  package static func encoded(_ items: [BranchItem], id: PageID, overflow: UInt32 = 0) -> [UInt8] {
    precondition(items.count <= ElementTable.itemCountMax, "\(items.count) items on a branch page")
    let count = UInt16(items.count)
    var bytes = PageHeader(id: id, flags: .branch, count: count, overflow: overflow).encoded()
    var position = items.count * ElementTable.elementByteCount
    for item in items {
      bytes.appendLittleEndian(UInt32(position))
      bytes.appendLittleEndian(UInt32(item.key.count))
      bytes.appendLittleEndian(item.child.rawValue)
      position += item.byteCount - 2 * ElementTable.elementByteCount
    }
    for item in items { bytes.append(contentsOf: item.key) }
    return bytes
  }
}
