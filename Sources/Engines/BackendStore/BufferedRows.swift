internal import BoltStore
internal import ByteCoding

/// Rows of one bucket: those of the database, overridden by the buffered writes.
struct BufferedRows {
  /// The bucket in the database; nil if no commit has created it yet.
  let stored: Bucket?
  let buffer: BucketBuffer

  /// Returns a copy of a key's value.
  ///
  /// - Complexity: O(log *n*)
  func value(for key: [UInt8]) throws(BoltStoreError) -> [UInt8]? {
    if let entry = buffer.entry(of: key.rawSpan) {
      return entry.isDeletion ? nil : buffer.chunk(of: entry).rawSpan.array(entry.valueRange)
    }
    return try stored?.value(for: key)
  }

  /// Calls a body with rows in key order; see ``BufferedReader/visit(_:from:to:limit:_:)``.
  ///
  /// - Complexity: O(log *n* + *m*) in the rows returned and the deletions between them.
  func visit(
    from start: [UInt8],
    to end: [UInt8]?,
    limit: Int,
    _ body: (RawSpan, RawSpan) -> Bool
  ) throws(BoltStoreError) {
    let entries = entries(from: start, to: end)
    guard let stored else {
      for entry in entries.lazy.filter({ !$0.isDeletion }).prefix(max(0, limit)) {
        guard lend(entry, body) else { return }
      }
      return
    }
    var cursor = try stored.cursor()
    var isOnRow = try cursor.seek(start) && isBelow(end, cursor.key)
    var index = entries.startIndex
    var remaining = limit
    while remaining > 0 {
      if index < entries.endIndex {
        let entry = entries[index]
        let order = isOnRow ? buffer.compare(entry, cursor.key) : -1
        if order <= 0 {
          index += 1
          if order == 0 { isOnRow = try cursor.next() && isBelow(end, cursor.key) }
          if entry.isDeletion { continue }
          remaining -= 1
          guard lend(entry, body) else { return }
          continue
        }
      }
      guard isOnRow else { return }
      // The rows before the next entry of the buffer are not overridden.
      let bound = index < entries.endIndex ? key(of: entries[index]) : end
      let boundBytes = bound ?? []
      let (isBounded, boundKey) = (bound != nil, boundBytes.rawSpan)
      try cursor.advance { key, value in
        if isBounded, key.compare(boundKey) >= 0 { return false }
        remaining = body(key, value) ? remaining - 1 : 0
        return remaining > 0
      }
      isOnRow = cursor.isOnItem && isBelow(end, cursor.key)
    }
  }

  /// Returns the buffer's entries in a key range.
  private func entries(from start: [UInt8], to end: [UInt8]?) -> ArraySlice<BufferEntry> {
    let first = buffer.firstIndex(notBelow: start.rawSpan)
    guard let end else { return buffer.entries[first...] }
    let past = buffer.firstIndex(notBelow: end.rawSpan)
    return buffer.entries[first..<max(first, past)]
  }

  private func key(of entry: BufferEntry) -> [UInt8] {
    buffer.chunk(of: entry).rawSpan.array(entry.keyRange)
  }

  private func lend(_ entry: BufferEntry, _ body: (RawSpan, RawSpan) -> Bool) -> Bool {
    let bytes = buffer.chunk(of: entry)
    return body(
      bytes.rawSpan.extracting(entry.keyRange),
      bytes.rawSpan.extracting(entry.valueRange)
    )
  }

  private func isBelow(_ end: [UInt8]?, _ key: RawSpan) -> Bool {
    guard let end else { return true }
    return key.compare(end.rawSpan) < 0
  }
}
