internal import BoltFormat
internal import ByteCoding

/// A cursor over the items of a bucket, which moves in key order in both directions.
///
///     var cursor = try bucket.cursor()
///     var isOnItem = try cursor.seek(prefix)
///     while isOnItem, cursor.key.starts(with: prefix) {
///       …
///       isOnItem = try cursor.next()
///     }
///
/// Key and value are borrowed. They are read when the cursor reaches the item and do not change
/// until it moves, even if the item changes. After a move past the last item, ``isOnItem`` is false
/// and ``previous()`` returns to the item before the last; the beginning works in the same way. A
/// nested bucket has an empty value, and ``isBucket`` is true.
///
/// The bucket may change while a cursor is in use, with the same effects as upstream. If the leaf
/// had not been changed when the cursor reached it, the cursor continues over the old items.
/// Otherwise, deleting the current item makes ``next()`` skip the item after it.
///
/// > Source: bbolt `cursor.go`, `Cursor`.
package struct Cursor {
  /// The cursor's path; copied when one of two cursors that share it moves.
  private var path: Path

  init(in bucket: Bucket) { path = Path(in: bucket) }

  /// The bucket of the cursor.
  package var bucket: Bucket { path.bucket }

  /// Whether the last move reached an item.
  package var isOnItem: Bool { path.isOnItem }

  /// Whether the item is a nested bucket.
  package var isBucket: Bool { path.isOnItem && path.inode.isBucket }

  /// The item's key; empty if there is no item.
  package var key: RawSpan {
    @_lifetime(borrow self)
    get { path.isOnItem ? path.inode.key.span : Bytes.none.span }
  }

  /// The item's value; empty if there is no item, or the item is a bucket.
  package var value: RawSpan {
    @_lifetime(borrow self)
    get { path.isOnItem ? path.inode.visibleValue.span : Bytes.none.span }
  }

  /// A copy of the item's key and value; nil without an item, and a nil value for a bucket.
  package var item: (key: [UInt8], value: [UInt8]?)? {
    guard isOnItem else { return nil }
    return (path.inode.key.array, isBucket ? nil : path.inode.value.array)
  }
}

// MARK: - Moving

extension Cursor {
  /// Moves to the first item.
  ///
  /// - Returns: Whether there is one.
  @discardableResult
  package mutating func first() throws(BoltStoreError) -> Bool { try moving().first() }

  /// Moves to the last item.
  ///
  /// - Returns: Whether there is one.
  @discardableResult
  package mutating func last() throws(BoltStoreError) -> Bool { try moving().last() }

  /// Moves to the next item and returns whether there is one.
  @discardableResult
  package mutating func next() throws(BoltStoreError) -> Bool { try moving().next() }

  /// Calls a body with the current item, and moves to the next one as long as it returns true.
  ///
  /// This is faster than a loop with ``next()``.
  ///
  /// - Parameter body: Receives key and value; it must not end the transaction.
  /// - Returns: Whether the cursor is on an item: the one for which the body returned false.
  /// - Throws: ``BoltStoreError/transactionClosed``, or the damage found.
  /// - Complexity: O(*n*) in the items
  @discardableResult
  package mutating func advance(
    while body: (RawSpan, RawSpan) -> Bool
  ) throws(BoltStoreError) -> Bool {
    try moving().advance(while: body)
  }

  /// Moves to the previous item and returns whether there is one.
  @discardableResult
  package mutating func previous() throws(BoltStoreError) -> Bool { try moving().previous() }

  /// Moves to the first item whose key is not below a key.
  ///
  /// - Returns: Whether there is one. If not, ``previous()`` moves to the last item.
  /// - Complexity: O(log *n*)
  @discardableResult
  package mutating func seek(_ key: RawSpan) throws(BoltStoreError) -> Bool {
    try moving().seek(Bytes(borrowing: key))
  }

  /// Moves to the first item whose key is not below a key.
  ///
  /// - Returns: Whether there is one.
  @discardableResult
  package mutating func seek(_ key: [UInt8]) throws(BoltStoreError) -> Bool {
    try seek(key.rawSpan)
  }

  /// Deletes the item that the cursor is on, if any.
  ///
  /// - Throws: ``BoltStoreError/incompatibleValue`` if the item is a bucket,
  ///   ``BoltStoreError/transactionNotWritable`` and ``BoltStoreError/transactionClosed``.
  ///
  /// > Source: bbolt `cursor.go`, `Delete`.
  package mutating func delete() throws(BoltStoreError) {
    try bucket.requireWritable()
    try path.delete()
  }

  /// Returns the path for a move, after copying it if another cursor shares it.
  @inline(__always)
  private mutating func moving() throws(BoltStoreError) -> Path {
    try path.bucket.requireOpen()
    if !isKnownUniquelyReferenced(&path) { path = Path(copying: path) }
    return path
  }
}
