internal import BoltFormat
internal import ByteCoding
internal import DataDirReading
internal import Environment
internal import SchemaFormat

/// A copy of a database in which some bytes read differently.
struct MaskedFile: ReadableFile {
  private let file: any ReadableFile
  /// Ranges that read as zeros, in ascending order.
  private var zeros: [Range<Int>] = []
  /// Bytes that take the place of those at an offset.
  private var patch: (offset: Int, bytes: [UInt8]) = (0, [])

  var byteCount: Int { file.byteCount }

  /// Hides the free pages, which a server fills with later commits while it sends a snapshot.
  init(withoutFreePages file: any ReadableFile) throws(FileError) {
    self.file = file
    let database = try DatabaseFile(file, name: "")
    guard let meta = database.activeMeta.flatMap({ database.metas[$0] }) else { return }
    let size = database.pageByteCount
    var (walk, used) = (PageWalk(database, meta), PageSet(bound: UInt64(byteCount / size)))
    func note(_ page: (offset: Int, bytes: [UInt8])) {
      for number in 0..<page.bytes.count / size { used.insert(UInt64(page.offset / size + number)) }
    }
    while let page = try walk.nextChanging() { note(page) }
    while let page = try walk.nextStable() { note(page) }
    zeros = used.gaps(in: 2..<max(used.bound, 2)).map {
      Int($0.lowerBound) * size..<Int($0.upperBound) * size
    }
  }

  /// Replaces the consistent index; nil unless it lies in an inline bucket, as etcd writes it.
  init?(_ file: any ReadableFile, consistentIndex: UInt64) throws {
    self.file = file
    guard let old = try CommitMarks(of: file)?.consistentIndex else { return nil }
    let browser = try BoltBrowser(file: file, path: "")
    var (item, damage) = (Array(MetaKey.consistentIndex.rawValue.utf8), [BoltDamage]())
    // The index follows its name, and is big-endian.
    item.appendLittleEndian(old.byteSwapped)
    let name = Array(EtcdBucket.meta.rawValue.utf8)
    guard
      let (page, _, bucket) = try browser.findItem(name, in: browser.rootBucket(), damage: &damage),
      let range = page.bytes[bucket.value].firstRange(of: item)
    else { return nil }
    patch.offset = Int(page.id.rawValue) * browser.pageByteCount + range.upperBound - 8
    patch.bytes.appendLittleEndian(consistentIndex.byteSwapped)
  }

  func read(
    at offset: Int,
    into buffer: inout [UInt8],
    from start: Int,
    byteCount wanted: Int
  ) throws(FileError) -> Int {
    let count = try file.read(at: offset, into: &buffer, from: start, byteCount: wanted)
    let (range, shift) = (offset..<offset + count, start - offset)
    for gap in zeros[zeros.partitioningIndex(where: { $0.upperBound > offset })...] {
      let part = gap.clamped(to: range)
      if part.isEmpty { break }
      let bytes = [UInt8](repeating: 0, count: part.count)
      buffer.replaceSubrange(part.lowerBound + shift..<part.upperBound + shift, with: bytes)
    }
    for (place, byte) in zip(patch.offset..., patch.bytes) where range.contains(place) {
      buffer[place + shift] = byte
    }
    return count
  }

  func nextData(from offset: Int) throws(FileError) -> Range<Int>? {
    try file.nextData(from: offset)
  }
}
