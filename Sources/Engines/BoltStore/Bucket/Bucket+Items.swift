internal import BoltFormat
internal import ByteCoding

// MARK: - Reading

extension Bucket {
  /// Calls a body with the value of a key.
  ///
  /// - Returns: The result of the body; nil if the key does not exist or holds a bucket.
  package func withValue<Result>(
    for key: RawSpan,
    _ body: (RawSpan) throws(BoltStoreError) -> Result
  ) throws(BoltStoreError) -> Result? {
    try requireOpen()
    guard let inode = try lookUp(Bytes(borrowing: key)), !inode.isBucket else { return nil }
    return try body(inode.value.span)
  }

  /// Returns a copy of the value of a key.
  ///
  /// - Returns: The value; nil if the key does not exist or holds a bucket.
  /// - Throws: ``BoltStoreError/transactionClosed``, or the damage found.
  package func value(for key: [UInt8]) throws(BoltStoreError) -> [UInt8]? {
    try requireOpen()
    guard let inode = try lookUp(Bytes(borrowing: key.rawSpan)), !inode.isBucket else { return nil }
    return inode.value.array
  }

  /// The bucket's counter, which ``nextSequence()`` increases.
  package var sequence: UInt64 { header.sequence }

  /// Returns a cursor over the items, which is not on an item yet.
  package func cursor() throws(BoltStoreError) -> Cursor {
    try requireOpen()
    transaction.counters.cursorCount += 1
    return Cursor(in: self)
  }
}

// MARK: - Writing

extension Bucket {
  /// Writes a value for a key, replacing an earlier value.
  ///
  /// - Throws: ``BoltStoreError/keyRequired``, ``BoltStoreError/keyTooLarge(byteCount:)``,
  ///   ``BoltStoreError/valueTooLarge(byteCount:)``, ``BoltStoreError/incompatibleValue`` if the
  ///   key holds a bucket, ``BoltStoreError/transactionNotWritable`` and
  ///   ``BoltStoreError/transactionClosed``.
  /// - Complexity: O(log *n*), plus the size of the leaf page when it is changed for the first
  ///   time.
  ///
  /// > Source: bbolt `bucket.go`, `Put`.
  package func put(_ value: [UInt8], for key: [UInt8]) throws(BoltStoreError) {
    try put(value.rawSpan, for: key.rawSpan)
  }

  /// Writes a value for a key, replacing an earlier value.
  ///
  /// - Throws: The errors of ``put(_:for:)-([UInt8],_)``.
  package func put(_ value: RawSpan, for key: RawSpan) throws(BoltStoreError) {
    try requireWritable()
    guard key.byteCount > 0 else { throw .keyRequired }
    guard key.byteCount <= BoltLimits.keyByteCountMax else {
      throw .keyTooLarge(byteCount: key.byteCount)
    }
    guard value.byteCount <= BoltLimits.valueByteCountMax else {
      throw .valueTooLarge(byteCount: value.byteCount)
    }
    transaction.counters.cursorCount += 1
    let place = try search(Bytes(borrowing: key))
    if place.isExact, try place.leaf.inode(at: place.index).isBucket { throw .incompatibleValue }
    let copy = transaction.arena.copy(key: Bytes(borrowing: key), value: Bytes(borrowing: value))
    try put(Inode(key: copy.key, value: copy.value, flags: 0), at: place)
  }

  /// Deletes a key, if it exists.
  ///
  /// - Throws: ``BoltStoreError/incompatibleValue`` if the key holds a bucket,
  ///   ``BoltStoreError/transactionNotWritable`` and ``BoltStoreError/transactionClosed``.
  ///
  /// > Source: bbolt `bucket.go`, `Delete`.
  package func delete(_ key: [UInt8]) throws(BoltStoreError) {
    try requireWritable()
    transaction.counters.cursorCount += 1
    let place = try search(Bytes(borrowing: key.rawSpan))
    guard place.isExact else { return }
    guard try !place.leaf.inode(at: place.index).isBucket else { throw .incompatibleValue }
    try delete(at: place)
  }

  /// Sets the bucket's counter.
  ///
  /// - Throws: ``BoltStoreError/transactionNotWritable`` and ``BoltStoreError/transactionClosed``.
  package func setSequence(_ sequence: UInt64) throws(BoltStoreError) {
    try requireWritable()
    // A bucket is only written if its root is a node.
    try materializeRoot()
    header.sequence = sequence
  }

  /// Adds one to the bucket's counter.
  ///
  /// - Returns: The new value; zero after the highest value.
  package func nextSequence() throws(BoltStoreError) -> UInt64 {
    try setSequence(header.sequence &+ 1)
    return header.sequence
  }
}
