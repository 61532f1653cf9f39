/// An item of a leaf page, with copies of its key and value.
package struct LeafItem: Equatable, Sendable {
  /// Flags: ``LeafElement/bucketFlag`` or zero.
  package var flags: UInt32
  /// The key.
  package var key: [UInt8]
  /// The value; the value of a bucket starts with its ``BucketHeader``.
  package var value: [UInt8]

  /// Creates an item.
  package init(flags: UInt32 = 0, key: [UInt8], value: [UInt8]) {
    self.flags = flags
    self.key = key
    self.value = value
  }

  /// Size of the item on a page in bytes: element, key and value.
  package var byteCount: Int { ElementTable.elementByteCount + key.count + value.count }
}

extension ElementTable {
  /// Maximum number of items on a branch or leaf page.
  ///
  /// On a freelist page, a count of 0xFFFF has a special meaning; see ``FreelistPage/longCount``.
  package static let itemCountMax = 0xFFFE
}

extension LeafPage {
  /// Encodes the used part of a leaf page as bbolt does: header, elements, keys and values.
  ///
  /// - Parameters:
  ///   - items: Items in key order.
  ///   - id: ID of the page; zero for an inline bucket.
  ///   - overflow: Number of overflow pages.
  /// - Returns: The bytes up to the end of the last value, without padding.
  /// - Precondition: at most ``ElementTable/itemCountMax`` items, each below 4 GiB.
  /// - Complexity: O(*n*) in the bytes of the items.
  package static func encoded(_ items: [LeafItem], id: PageID, overflow: UInt32 = 0) -> [UInt8] {
    precondition(items.count <= ElementTable.itemCountMax, "\(items.count) items on a leaf page")
    let count = UInt16(items.count)
    var bytes = PageHeader(id: id, flags: .leaf, count: count, overflow: overflow).encoded()
    bytes.reserveCapacity(items.reduce(bytes.count) { $0 + $1.byteCount })
    var position = items.count * ElementTable.elementByteCount
    for item in items {
      bytes.appendLittleEndian(item.flags)
      bytes.appendLittleEndian(UInt32(position))
      bytes.appendLittleEndian(UInt32(item.key.count))
      bytes.appendLittleEndian(UInt32(item.value.count))
      position += item.byteCount - 2 * ElementTable.elementByteCount
    }
    for item in items {
      bytes.append(contentsOf: item.key)
      bytes.append(contentsOf: item.value)
    }
    return bytes
  }
}
