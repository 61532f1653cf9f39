internal import ByteCoding
internal import DataDirCheck
internal import SchemaFormat

/// The rows of a database in a digest.
///
/// > Source: digest.md, "The rows".
struct DigestRows {
  /// The rows in revision order.
  var rows: [HashedRow]
  /// The parts of the tree that can be read without a break.
  var shown: [ClosedRange<Revision>]

  /// Writes them; for a connection, with all that a repair needs to know of a row.
  func pack(into packer: inout Packer, isConnected: Bool) {
    packer.count(shown.count)
    for end in shown.flatMap({ [$0.lowerBound, $0.upperBound] }) {
      packer.signed(end.main)
      packer.signed(end.sub)
    }
    packer.count(rows.count)
    var (last, page) = (Revision(main: 0), Int64(0))
    for row in rows {
      let (at, isNext) = (row.revision, row.revision.main == last.main &+ 1)
      let isInSame = at == Revision(main: last.main, sub: last.sub &+ 1)
      let isRare = !row.isReached || row.isTouched || row.isRefuted || row.isOfOldTree
      packer.flags(row.isTombstone, isNext, isInSame, at.sub != 0, row.overflows, isRare)
      if isRare { packer.flags(row.isReached, row.isTouched, row.isRefuted, row.isOfOldTree) }
      if !isNext, !isInSame { packer.signed(at.main &- last.main) }
      if at.sub != 0, !isInSame { packer.signed(at.sub) }
      packer.number(UInt64(row.sum.byteCount))
      packer.fixed(UInt64(row.sum.crc), byteCount: 4)
      packer.content(row.content, isPut: !row.isTombstone)
      last = at
      guard isConnected else { continue }
      packer.signed(Int64(row.page) - page)
      page = Int64(row.page)
      for number in [row.lease, at.main &- row.numbers.createRevision, row.numbers.version] {
        packer.signed(number)
      }
    }
  }
}

extension DigestRows {
  /// Reads them.
  init(from bytes: inout PackedBytes, isConnected: Bool) throws(PackedBytes.Fault) {
    (rows, shown) = ([], [])
    for _ in 0..<(try bytes.itemCount(eachAtLeast: 4)) {
      let first = Revision(main: try bytes.signed(), sub: try bytes.signed())
      let last = Revision(main: try bytes.signed(), sub: try bytes.signed())
      guard first.main >= 0, first <= last
      else { throw bytes.fault("a range of revisions is out of order") }
      shown.append(first...last)
    }
    let count = try bytes.itemCount(eachAtLeast: 14)
    rows.reserveCapacity(count)
    var (last, page) = (Revision(main: 0), Int64(0))
    for _ in 0..<count {
      let flags = try bytes.flags()
      let rare = flags[5] ? try bytes.flags() : nil
      var at = Revision(main: last.main, sub: last.sub &+ 1)
      if !flags[2] {
        let main = last.main &+ (flags[1] ? 1 : try bytes.signed())
        at = Revision(main: main, sub: flags[3] ? try bytes.signed() : 0)
      }
      guard last <= at, at.main > 0 else { throw bytes.fault("its rows are out of order") }
      let size = try bytes.count(atMost: Int(UInt32.max))
      let crc = UInt32(try bytes.fixed(byteCount: 4))
      let sum = RowSum(RevisionKey(revision: at, isTombstone: flags[0]), crc: crc, byteCount: size)
      let content = try bytes.content(isPut: !flags[0])
      var (lease, numbers) = (Int64(0), VersionNumbers())
      if isConnected {
        (page, lease) = (page &+ (try bytes.signed()), try bytes.signed())
        numbers = .init(
          createRevision: at.main &- (try bytes.signed()),
          version: try bytes.signed()
        )
      }
      var row = HashedRow(sum, content, lease: lease, numbers)
      (row.page, row.overflows) = (UInt32(clamping: page), flags[4])
      if let rare {
        (row.isReached, row.isTouched) = (rare[0], rare[1])
        (row.isRefuted, row.isOfOldTree) = (rare[2], rare[3])
      }
      rows.append(row)
      last = at
    }
  }
}

extension Packer {
  mutating func content(_ content: WrittenContent, isPut: Bool) {
    fixed(content.key, byteCount: 8)
    if isPut { fixed(content.value, byteCount: 6) }
  }
}

extension PackedBytes {
  mutating func content(isPut: Bool) throws(Fault) -> WrittenContent {
    WrittenContent(keyHash: try fixed(byteCount: 8), valueHash: isPut ? try fixed(byteCount: 6) : 0)
  }
}
