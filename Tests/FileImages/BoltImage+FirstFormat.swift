package import BoltFormat

extension BucketsPage {
  /// Encodes the used part of the page.
  ///
  /// - Parameters:
  ///   - buckets: Names and headers, in name order.
  ///   - id: ID of the page.
  ///   - overflow: Number of overflow pages.
  /// - Returns: The bytes up to the end of the last name, without padding.
  /// - Precondition: no name is longer than 255 bytes.
  package static func encoded(
    _ buckets: [(name: [UInt8], header: BucketHeader)],
    id: PageID,
    overflow: UInt32 = 0
  ) -> [UInt8] {
    let count = UInt16(buckets.count)
    var bytes = PageHeader(id: id, flags: .buckets, count: count, overflow: overflow).encoded()
    for bucket in buckets { bytes += bucket.header.encoded() }
    for bucket in buckets {
      precondition(bucket.name.count <= 255, "a name of \(bucket.name.count) bytes")
      bytes.append(UInt8(bucket.name.count))
      bytes += bucket.name
    }
    return bytes
  }
}

extension BoltImage {
  /// Encodes the file in format version 1, which bolt wrote up to April 2014.
  ///
  /// - Precondition: there are no nested buckets and no free pages.
  package func encodedInFirstFormat() -> [UInt8] {
    precondition(buckets.allSatisfy { $0.buckets.isEmpty }, "version 1 has no nested buckets")
    precondition(freeLeaves.isEmpty && zeroPageCount == 0, "free pages are not supported")
    var spill = BoltImageSpill(pageByteCount: pageByteCount, fillPercent: fillPercent, first: 3)
    let sorted = buckets.sorted { $0.name.lexicographicallyPrecedes($1.name) }
    let entries = sorted.map { bucket in
      let root = spill.root(of: spill.items(of: [], pairs: bucket.pairs))
      return (bucket.name, BucketHeader(root: root, sequence: bucket.sequence))
    }
    let used = BucketsPage.encoded(entries, id: 0).count
    let (root, overflow) = spill.allocate(byteCount: used)
    spill.append(BucketsPage.encoded(entries, id: root, overflow: overflow))
    var file: [UInt8] = []
    for id in [UInt64(0), 1] {
      let meta = Meta(
        pageByteCount: pageByteCount,
        root: root,
        freelist: 2,
        highWaterMark: PageID(UInt64(spill.next)),
        txid: txid % 2 == id ? txid : txid == 0 ? 1 : txid - 1,
        version: Meta.firstFormatVersion
      )
      file += meta.encodedPage(id: PageID(id), pageByteCount: pageByteCount)
    }
    file += FreelistPage.encoded([], id: 2)
    file += [UInt8](repeating: 0, count: 3 * pageByteCount - file.count)
    return file + spill.bytes
  }
}
