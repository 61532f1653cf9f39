internal import ByteCoding
internal import EtcdMessages
internal import ProtoWire
internal import WALFormat

/// The entries and revisions left in a member's damaged files, compared with undamaged copies.
///
/// The checker has no part in this. A record that is harmed is no trace: it looks like a write that
/// was never acknowledged.
struct Traces {
  /// The first entry of the sound log.
  private(set) var firstIndex = UInt64.max
  /// The last entry before the first harmed record; 0 if there is none.
  private(set) var wholeIndex: UInt64 = 0
  /// The highest commit index before that record.
  private(set) var wholeCommit: UInt64 = 0
  /// The entries whose records are not harmed.
  private(set) var entries: Set<UInt64> = []
  /// Those of them that follow a harmed record.
  private var entriesAfterDamage: Set<UInt64> = []
  /// Their bytes.
  private var data: [UInt64: [UInt8]] = [:]
  /// The greatest index that any record, page or name shows.
  private(set) var lastIndex: UInt64 = 0
  /// The highest commit index, consistent index or snapshot index in the member's files.
  private(set) var committedIndex: UInt64 = 0
  /// The greatest revision of a row on any page, in use or not; 0 if there is none.
  private(set) var lastRevision: Int64 = 0
  /// Revisions in which an old leaf differs from the right one, whose first row it has.
  ///
  /// Only those count that leave no hole: compacted ones, and those after all rows.
  private(set) var hiddenRevisions: Set<Int64> = []

  /// Searches the files.
  init(_ cluster: LivedCluster, _ disk: DamagedFiles, of member: String = "m1") throws {
    var (isWhole, followsDamage) = (true, false)
    // A log only grows, so the last version of a segment has all records of the earlier ones.
    let sound = (cluster.earlierFiles + [cluster.files]).reduce(into: [String: [UInt8]]()) {
      $0.merge($1) { $1 }
    }
    for path in sound.keys.sorted() where path.hasPrefix(member + "/") && path.hasSuffix(".wal") {
      guard cluster.files[path] != nil || disk.files[path] != nil else { continue }
      let (bytes, found) = (sound[path] ?? [], disk.readable(path))
      for (range, kind, data) in Self.records(in: bytes) {
        // No server reads a record whose padding is cut off.
        let isThere = (range.upperBound + 7) / 8 * 8 <= found.count && found[range] == bytes[range]
        isWhole = isWhole && isThere
        let index = try Self.index(in: data, kind)
        if kind == .entry, cluster.files[path] != nil { firstIndex = min(firstIndex, index) }
        if kind == .entry, followsDamage { entriesAfterDamage.insert(index) }
        followsDamage = !isThere || followsDamage && kind != .entry
        guard isThere else { continue }
        lastIndex = max(lastIndex, index)
        if kind == .entry { (self.data[index], _) = (data, entries.insert(index)) }
        if kind == .state { committedIndex = max(committedIndex, index) }
        if kind == .entry, isWhole { wholeIndex = index }
        if kind == .state, isWhole { wholeCommit = max(wholeCommit, index) }
      }
    }
    for path in disk.files.keys where path.hasPrefix(member + "/") {
      // Both kinds of names end with an index: of the snapshot, or of the segment's first entry.
      let digits = path.split(separator: "-").last?.prefix(16)
      guard let index = digits.flatMap({ UInt64($0, radix: 16) }), index > 0 else { continue }
      lastIndex = max(lastIndex, path.hasSuffix(".wal") ? index - 1 : index)
      if path.hasSuffix(".snap") { committedIndex = max(committedIndex, index) }
    }
    let database = disk.readable(member + "/member/snap/db")
    let indexes = Self.consistentIndexes(in: database).filter { !cluster.staleIndexes.contains($0) }
    lastIndex = max(lastIndex, indexes.max() ?? 0)
    committedIndex = max(committedIndex, indexes.max() ?? 0)
    // In a truncated page, the last row may be incomplete.
    let end = max(database.count / 4096 * 4096, database.count - 700)
    lastRevision = Self.revisions(in: Array(database.prefix(end))).max() ?? 0
    let right = cluster.files[member + "/member/snap/db"] ?? []
    for end in stride(from: 4096, through: min(database.count, right.count), by: 4096) {
      let pages = [database, right].map { Array($0[end - 4096..<end]) }
      let rows = pages.map(Self.revisions)
      guard pages[0].prefix(10) == pages[1].prefix(10), rows[0].first == rows[1].first,
        disk.damages.contains(.losePages)
      else { continue }
      let differing = Set(rows[0]).symmetricDifference(rows[1])
      hiddenRevisions.formUnion(
        differing.filter { $0 <= cluster.compactRevision || $0 > lastRevision }
      )
    }
  }

  /// Returns whether an entry after an index has a key.
  func mentions(_ key: [UInt8], after index: UInt64) -> Bool {
    data.contains {
      $0.key > index && !Self.offsets(of: [UInt8(key.count)] + key, in: $0.value).isEmpty
    }
  }

  /// Returns the last entry to which some logs lead from entry 1; 0 if none has that.
  ///
  /// A log takes over from another after some entries that both have: the first behind damage has a
  /// checksum that cannot be tested, and an empty entry is the same in every cluster.
  static func lastIndex(ofChainIn logs: [Traces]) -> UInt64 {
    var last = logs.filter { $0.firstIndex == 1 }.map(\.wholeIndex).max() ?? 0
    while last > 8, let log = logs.first(where: { $0.entries.isSuperset(of: last - 4...last + 1) })
    {
      while log.entries.contains(last + 1), !log.entriesAfterDamage.contains(last + 1) { last += 1 }
      if log.entriesAfterDamage.contains(last + 1) { break }
    }
    return last
  }

  /// Returns the consistent indexes on all pages of a database.
  static func consistentIndexes(in database: [UInt8]) -> [UInt64] {
    let key = Array("consistent_index".utf8) + [0, 0, 0, 0]
    return offsets(of: key, in: database).filter { $0 + 24 <= database.count }
      .map { database.rawSpan.bigEndian(at: $0 + 16) }
  }

  /// Returns the revisions of all rows: 17 or 18 bytes of a key, then a tag and a length.
  private static func revisions(in database: [UInt8]) -> [Int64] {
    offsets(of: Array("/k/".utf8), in: database).compactMap { offset in
      guard offset >= 20, database[offset - 2] == 0x0a else { return nil }
      let start = offset - (database[offset - 3] == UInt8(ascii: "t") ? 20 : 19)
      guard database[start + 8] == UInt8(ascii: "_") else { return nil }
      return Int64(truncatingIfNeeded: database.rawSpan.bigEndian(at: start) as UInt64)
    }
  }

  /// Returns all places of some bytes.
  static func offsets(of pattern: [UInt8], in bytes: [UInt8]) -> [Int] {
    var (found, offset, end) = ([Int](), 0, bytes.count - pattern.count)
    let first = pattern[0]
    while offset <= end {
      if bytes[offset] == first, bytes[offset...].starts(with: pattern) { found.append(offset) }
      offset += 1
    }
    return found
  }

  /// Returns the records of a sound segment, with the places of their frames.
  static func records(in bytes: [UInt8]) -> [(Range<Int>, RecordKind?, [UInt8])] {
    var (records, offset) = ([(Range<Int>, RecordKind?, [UInt8])](), 0)
    while offset + 8 <= bytes.count {
      let header = FrameHeader(word: bytes.rawSpan.littleEndian(at: offset))
      let end = offset + 8 + Int(header.recordByteCount)
      guard header.word != 0, end <= bytes.count else { break }
      // The kind, the checksum and the length of the data are each a tag and a varint.
      var start = offset + 8
      for _ in 0..<3 where start < end {
        start = (bytes[start + 1..<end].firstIndex { $0 < 0x80 } ?? end - 1) + 1
      }
      let kind = RecordKind(rawValue: Int64(bytes[offset + 9]))
      records.append((offset..<end, kind, Array(bytes[start..<end])))
      offset = end + header.paddingByteCount
    }
    return records
  }

  private static func index(in data: [UInt8], _ kind: RecordKind?) throws -> UInt64 {
    if kind == .entry { return try Entry(decoding: data.rawSpan).index }
    if kind == .state { return try HardState(decoding: data.rawSpan).commit }
    return kind == .snapshot ? try WALSnapshot(decoding: data.rawSpan).index : 0
  }
}
