package import BoltFormat
internal import ByteCoding

/// An editor that damages the bytes of a database file in memory, for tests.
///
/// It works with files from ``BoltImage`` and with copies of real files. A page ID gives the
/// position in the file; the ID in the page's header is ignored.
package struct BoltImageEditor: Sendable {
  /// The file.
  package var bytes: [UInt8]
  /// Page size in bytes.
  package let pageByteCount: Int

  /// Creates an editor for a file with a known page size.
  package init(_ bytes: [UInt8], pageByteCount: Int = PageSize.byteCountDefault) {
    self.bytes = bytes
    self.pageByteCount = pageByteCount
  }

  /// Creates an editor for the file that an image describes.
  package init(_ image: BoltImage) {
    self.init(image.encoded(), pageByteCount: image.pageByteCount)
  }

  /// Number of pages in the file; the last one may be incomplete.
  package var pageCount: Int { (bytes.count + pageByteCount - 1) / pageByteCount }

  /// Returns the bytes of a page with its overflow pages, up to the end of the file.
  package func page(_ id: PageID) -> [UInt8] {
    guard let start = id.byteOffset(pageByteCount: pageByteCount), start < bytes.count else {
      return []
    }
    let overflow = header(id).map { Int($0.overflow) } ?? 0
    let end = min(bytes.count - start, (overflow + 1) * pageByteCount)
    return bytes.rawSpan.array(start..<(start + end))
  }

  /// Returns the header of a page; nil past the end of the file.
  package func header(_ id: PageID) -> PageHeader? {
    guard let start = id.byteOffset(pageByteCount: pageByteCount), start < bytes.count else {
      return nil
    }
    return decoded { () throws(BoltError) in
      try PageHeader(decoding: bytes.rawSpan.extracting(start..<bytes.count))
    }
  }

  /// Overwrites bytes of a page; bytes past the end of the file are ignored.
  package mutating func patch(_ id: PageID, at offset: Int, _ patch: [UInt8]) {
    guard let start = id.byteOffset(pageByteCount: pageByteCount) else { return }
    for (distance, byte) in patch.enumerated() where start + offset + distance < bytes.count {
      bytes[start + offset + distance] = byte
    }
  }

  /// Overwrites a little-endian integer of a page.
  package mutating func patch<T: FixedWidthInteger>(_ id: PageID, at offset: Int, integer: T) {
    var patch: [UInt8] = []
    patch.appendLittleEndian(integer)
    self.patch(id, at: offset, patch)
  }

  /// Returns the meta of page 0 or 1; nil if the file is too short.
  package func meta(_ id: PageID) -> Meta? {
    let page = page(id)
    return decoded { () throws(BoltError) in try Meta(decoding: page.rawSpan) }
  }

  /// Page of the active meta, 0 or 1; nil if neither is valid.
  package var activeMeta: PageID? {
    Meta.active(meta(0), meta(1)).map { PageID(UInt64($0)) }
  }

  /// Changes a meta and updates its checksum.
  package mutating func updateMeta(_ id: PageID, _ change: (inout Meta) -> Void) {
    guard var meta = meta(id) else { return }
    change(&meta)
    patch(id, at: Meta.pageOffset, meta.checksummed().encoded())
  }

  /// Changes both metas and updates their checksums.
  package mutating func updateMetas(_ change: (inout Meta) -> Void) {
    updateMeta(0, change)
    updateMeta(1, change)
  }

  /// Truncates the file to a number of pages.
  package mutating func truncate(toPageCount count: Int) {
    bytes.removeLast(max(0, bytes.count - count * pageByteCount))
  }
}

extension BoltImageEditor {
  /// The position of a key in the file.
  package struct Location: Equatable, Sendable {
    /// Pages from the bucket's root to the leaf; for an inline bucket, those of its parent.
    package var path: [PageID]
    /// Index of the item on its leaf page, or on the page of the inline bucket.
    package var item: Int
    /// Byte offset in the file of the item's element.
    package var element: Int
    /// Byte range in the file of the key.
    package var key: Range<Int>
    /// Byte range in the file of the value.
    package var value: Range<Int>

    /// The leaf page.
    package var page: PageID { path.last ?? .absent }
  }

  /// Finds a key of a bucket, starting at the root of the active meta.
  ///
  /// - Parameters:
  ///   - key: The key, or the name of a nested bucket.
  ///   - bucket: Names of the buckets from the top level down; empty for the root bucket.
  /// - Returns: The position of the key; nil if it is absent, or if a page on the path is damaged.
  /// - Complexity: O(depth × items of a page)
  package func location(of key: [UInt8], in bucket: [[UInt8]] = []) -> Location? {
    guard let active = activeMeta, let meta = meta(active) else { return nil }
    var found = descend(to: bucket.first ?? key, from: meta.root)
    for name in bucket.dropFirst() + [key] where !bucket.isEmpty {
      guard let parent = found else { return nil }
      found = item(name, inBucket: parent)
    }
    return found
  }

  /// Finds a key of a top-level bucket.
  package func location(of key: String, in bucket: String) -> Location? {
    location(of: Array(key.utf8), in: [Array(bucket.utf8)])
  }

  /// Returns the root page of a bucket; nil if the bucket is absent or inline.
  package func root(of bucket: [[UInt8]]) -> PageID? {
    guard let name = bucket.last, let found = location(of: name, in: bucket.dropLast()) else {
      return nil
    }
    let header = decoded { () throws(BoltError) in
      try BucketHeader(decoding: bytes.rawSpan.extracting(found.value))
    }
    return header.flatMap { $0.isInline ? nil : $0.root }
  }

  private func item(_ key: [UInt8], inBucket parent: Location) -> Location? {
    let value = bytes.rawSpan.extracting(parent.value)
    let header = decoded { () throws(BoltError) in try BucketHeader(decoding: value) }
    guard let header else { return nil }
    guard header.isInline else { return descend(to: key, from: header.root) }
    let inline = decoded { () throws(BoltError) in try BucketHeader.inlinePage(in: value) }
    guard let inline else { return nil }
    let start = parent.value.lowerBound
    let page = (start + inline.lowerBound)..<(start + inline.upperBound)
    return leafItem(key, page: page, path: parent.path)
  }

  /// Finds a key in the tree below a page; stops if a page occurs twice on the path.
  private func descend(to key: [UInt8], from root: PageID) -> Location? {
    var path: [PageID] = []
    var id = root
    while !path.contains(id) {
      path.append(id)
      guard let start = id.byteOffset(pageByteCount: pageByteCount) else { return nil }
      let page = page(id)
      guard let header = header(id) else { return nil }
      if header.flags == .leaf {
        return leafItem(key, page: start..<(start + page.count), path: path)
      }
      let items = decoded { () throws(BoltError) in try BranchPage.items(in: page.rawSpan) }
      guard let items, let first = items.first else { return nil }
      id = (items.last { !key.lexicographicallyPrecedes($0.key) } ?? first).child
    }
    return nil
  }

  private func leafItem(_ key: [UInt8], page: Range<Int>, path: [PageID]) -> Location? {
    let span = bytes.rawSpan.extracting(page)
    let count = decoded { () throws(BoltError) in try LeafPage.count(in: span) } ?? 0
    for item in 0..<count {
      let element = decoded { () throws(BoltError) in try LeafPage.element(item, in: span) }
      guard let element, span.array(element.key) == key else { continue }
      let start = page.lowerBound
      return Location(
        path: path,
        item: item,
        element: start + PageHeader.byteCount + item * ElementTable.elementByteCount,
        key: (start + element.key.lowerBound)..<(start + element.key.upperBound),
        value: (start + element.value.lowerBound)..<(start + element.value.upperBound)
      )
    }
    return nil
  }

  /// Returns the result of a decoder; nil if it throws, because the file may be damaged already.
  private func decoded<Value>(_ decode: () throws(BoltError) -> Value) -> Value? {
    do throws(BoltError) { return try decode() } catch { return nil }
  }
}
