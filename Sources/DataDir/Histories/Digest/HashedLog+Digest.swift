internal import ByteCoding
internal import DataDirCheck
internal import DataDirReading
internal import EtcdMessages

/// The entries of a log in a digest. A put that a row has refers to that row.
///
/// > Source: digest.md, "The entries".
extension HashedLog {
  /// Greatest number of bytes for the entries of a digest that is stored.
  private static let storedByteCountMax = 700_000

  /// Returns the last entries, as if the others were purged; and no range, since that has keys.
  func tail(isRow: (WrittenContent) -> Bool) -> HashedLog {
    var (room, first, rest) = (Self.storedByteCountMax, UInt64.max, writes[...])
    let granting = Set(grants.lazy.map(\.index))
    for entry in entries.reversed() {
      // A packed entry takes about 8 bytes, and a grant 20 more.
      room -= granting.contains(entry.index) ? 28 : 8
      while let write = rest.last, write.index >= entry.index {
        room -= (isRow(write.content) ? 10 : 20) + (write.lease == 0 ? 0 : 10)
        rest.removeLast()
      }
      guard room >= 0 else { break }
      first = entry.index
    }
    var tail = self
    tail.entries.removeAll { $0.index < first }
    tail.writes.removeAll { $0.index < first }
    tail.grants.removeAll { $0.index < first }
    tail.authChanges.removeAll { $0.index < first }
    tail.runs = runs.filter { $0.upperBound >= first }.map {
      max($0.lowerBound, first)...$0.upperBound
    }
    tail.ranges = []
    return tail
  }

  /// Writes the entries.
  ///
  /// - Parameters:
  ///   - packer: Receives the bytes.
  ///   - positions: For some contents, the position of a row that has it.
  func pack(into packer: inout Packer, _ positions: [WrittenContent: Int]) {
    packer.flags(mayRefuse, beginsWithAlarm)
    for number in [restoreIndex ?? 0, committed.lowerBound, committed.upperBound] {
      packer.number(number)
    }
    packer.count(runs.count)
    for end in runs.flatMap({ [$0.lowerBound, $0.upperBound] }) { packer.number(end) }
    packer.count(entries.count)
    var (last, rest, position) = (
      HashedEntry(index: 0, term: 0, hash: 0, isUnique: false), writes[...], 0
    )
    for entry in entries {
      let own = rest.prefix { $0.index == entry.index }
      let isNext = entry.index == last.index &+ 1 && entry.term == last.term
      packer.flags(isNext, entry.hash != 0, entry.isUnique, entry.isCertainPut, own.count == 1)
      if !isNext { for number in [entry.index, entry.term] { packer.number(number) } }
      if entry.hash != 0 { packer.fixed(entry.hash, byteCount: 6) }
      if own.count != 1 { packer.count(own.count) }
      for write in own {
        let (row, kind) = (write.kind == .put ? positions[write.content] : nil, write.kind.rawValue)
        let hasCondition = write.condition != .always
        packer.flags(
          kind & 1 > 0,
          kind & 2 > 0,
          kind & 4 > 0,
          row != nil,
          hasCondition,
          write.lease != 0
        )
        if let row {
          packer.signed(Int64(row - position))
        } else {
          packer.content(write.content, isPut: write.kind == .put)
        }
        position = row ?? position
        if hasCondition { packer.signed(write.condition.word) }
        if write.lease != 0 { packer.signed(write.lease) }
      }
      (last, rest) = (entry, rest.dropFirst(own.count))
    }
    packer.count(grants.count)
    for grant in grants {
      for number in [grant.index, grant.term] { packer.number(number) }
      packer.signed(grant.lease)
    }
    packer.count(ranges.count)
    for range in ranges {
      for number in [range.index, range.term] { packer.number(number) }
      for key in [range.keys.bounds.first, range.keys.bounds.end ?? [0]] { packer.data(key) }
    }
  }

  /// Reads the entries.
  init(from bytes: inout PackedBytes, rows: [HashedRow]) throws(PackedBytes.Fault) {
    self.init()
    let flags = try bytes.flags()
    (mayRefuse, beginsWithAlarm) = (flags[0], flags[1])
    let (restored, first, end) = (try bytes.number(), try bytes.number(), try bytes.number())
    guard 0 < first, first <= end, restored < .max else {
      throw bytes.fault("an index is impossible")
    }
    (origin, committed) = (LogOrigin(restoreIndex: restored == 0 ? nil : restored), first..<end)
    for _ in 0..<(try bytes.itemCount(eachAtLeast: 2)) {
      let (first, last) = (try bytes.number(), try bytes.number())
      guard runs.last?.upperBound ?? 0 < first, first <= last, last < .max else {
        throw bytes.fault("a range of entries is out of order")
      }
      runs.append(first...last)
    }
    try readEntries(from: &bytes, rows: rows)
    guard runs.lazy.flatMap({ $0 }).elementsEqual(entries.lazy.map(\.index)) else {
      throw bytes.fault("its entries are not those of their ranges")
    }
    for _ in 0..<(try bytes.itemCount(eachAtLeast: 3)) {
      grants.append((try bytes.number(), try bytes.number(), try bytes.signed()))
    }
    for _ in 0..<(try bytes.itemCount(eachAtLeast: 4)) {
      let (index, term) = (try bytes.number(), try bytes.number())
      ranges.append((index, term, KeyInterval(key: try bytes.data(), rangeEnd: try bytes.data())))
    }
  }

  private mutating func readEntries(from bytes: inout PackedBytes, rows: [HashedRow])
    throws(PackedBytes.Fault)
  {
    var (entry, position) = (HashedEntry(index: 0, term: 0, hash: 0, isUnique: false), Int64(0))
    for _ in 0..<(try bytes.itemCount(eachAtLeast: 2)) {
      let flags = try bytes.flags()
      entry.index &+= 1
      if !flags[0] { (entry.index, entry.term) = (try bytes.number(), try bytes.number()) }
      entry.hash = flags[1] ? try bytes.fixed(byteCount: 6) : 0
      (entry.isUnique, entry.isCertainPut) = (flags[2], flags[3])
      entries.append(entry)
      for _ in 0..<(flags[4] ? 1 : try bytes.itemCount(eachAtLeast: 2)) {
        let flags = try bytes.flags()
        let number: UInt8 = (flags[0] ? 1 : 0) + (flags[1] ? 2 : 0) + (flags[2] ? 4 : 0)
        if flags[3] { position &+= try bytes.signed() }
        guard let kind = HashedWrite.Kind(rawValue: number),
          !flags[3] || rows.indices.contains(Int(position))
        else { throw bytes.fault("a write is impossible") }
        writes.append(
          HashedWrite(
            index: entry.index,
            content: flags[3]
              ? rows[Int(position)].content : try bytes.content(isPut: kind == .put),
            condition: flags[4] ? WriteCondition(word: try bytes.signed()) : .always,
            kind: kind,
            lease: flags[5] ? try bytes.signed() : 0
          )
        )
      }
    }
  }
}
