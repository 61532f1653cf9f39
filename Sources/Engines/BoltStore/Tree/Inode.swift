internal import BoltFormat

/// One item of a node or page: a key with its value, or a separator with its child page.
///
/// It takes 32 bytes and refers to the bytes of key and value; see ``Bytes`` for their owners.
/// Items of pages and of nodes have the same form.
///
///      0          8          16         20         24         28         32
///     ┌──────────┬──────────┬──────────┬──────────┬──────────┬──────────┐
///     │ key      │ value or │ keyCount │ value-   │ flags    │ child-   │
///     │ address  │ child    │          │ Count    │          │ Slot     │
///     └──────────┴──────────┴──────────┴──────────┴──────────┴──────────┘
///
/// > Source: bbolt `internal/common/inode.go`, `Inode`.
struct Inode {
  /// Address of the key.
  private let keyAddress: UInt
  /// Address of the value, or the id of the child page.
  private var payload: UInt64
  /// Length of the key in bytes.
  let keyCount: UInt32
  /// Length of the value in bytes; zero on a branch.
  let valueCount: UInt32
  /// Flags of a leaf item: ``bucketFlag`` or zero.
  let flags: UInt32
  /// Slot of the child in the bucket's ``NodeTable``; zero if the child is not a node.
  var childSlot: UInt32

  /// Creates an item of a leaf.
  @inline(__always)
  init(key: Bytes, value: Bytes, flags: UInt32) {
    keyAddress = key.address
    payload = UInt64(value.address)
    keyCount = UInt32(truncatingIfNeeded: key.count)
    valueCount = UInt32(truncatingIfNeeded: value.count)
    self.flags = flags
    childSlot = 0
  }

  /// Creates an item of a branch.
  @inline(__always)
  init(key: Bytes, child: PageID) {
    keyAddress = key.address
    payload = child.rawValue
    keyCount = UInt32(truncatingIfNeeded: key.count)
    valueCount = 0
    flags = 0
    childSlot = 0
  }

  /// The key.
  @inline(__always)
  var key: Bytes { Bytes(address: keyAddress, count: Int(keyCount)) }

  /// The value of a leaf item.
  @inline(__always)
  var value: Bytes { Bytes(address: UInt(payload), count: Int(valueCount)) }

  /// The value that a cursor shows, which is empty for a bucket.
  @inline(__always)
  var visibleValue: Bytes { isBucket ? .none : value }

  /// The child page of a branch item.
  @inline(__always)
  var child: PageID { PageID(payload) }

  /// Whether the value is a bucket.
  @inline(__always)
  var isBucket: Bool { flags & Self.bucketFlag != 0 }

  /// Flag of a bucket; a copy of `LeafElement.bucketFlag`, which would be a call to another module.
  static var bucketFlag: UInt32 { 1 }

  /// Number of bytes that the item takes on a page.
  @inline(__always)
  var byteCount: Int {
    PageLayout.elementByteCount &+ Int(keyCount) &+ Int(valueCount)
  }
}
