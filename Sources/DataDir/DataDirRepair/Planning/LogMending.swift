internal import ByteCoding
internal import DataDirCheck
internal import DataDirReading
internal import Environment
internal import EtcdMessages
internal import Histories
internal import ProtoWire
internal import SchemaFormat
internal import WALFormat

/// Puts records of a member's own log back that lie elsewhere.
///
/// A second copy of the member has the same bytes at the same offsets, so its sound records fill
/// the damaged places. A segment that has lost its name, as in `lost+found`, belongs where it
/// continues the checksums: each segment begins with the last checksum of the one before.
struct LogMending {
  /// What can be read of a segment.
  private struct Segment {
    var path: String
    /// The checksum with which it begins, and the one with which it ends.
    var seed: UInt32?
    var crc: UInt32?
    var metadata: MemberMetadata?
    var indexes: (first: UInt64, last: UInt64)?
    /// Bytes of the records whose checksum is right.
    var ranges: [Range<Int>] = []
    /// The bytes and the checksum of each of these records.
    var records: [(bytes: Range<Int>, crc: UInt32)] = []

    init(_ path: String, on fileSystem: any FileSystem) throws(FileError) {
      self.path = path
      var reader = try SegmentReader(fileSystem: fileSystem, path: path, seed: nil)
      try reader.forEach { step, window in
        if case .record(let record) = step { take(record, window.extracting(record.data ?? 0..<0)) }
        return true
      }
      crc = reader.crc
    }

    /// Returns whether another segment has the same records wherever both can be read.
    func agrees(with other: Segment) -> Bool {
      records.allSatisfy { bytes, crc in
        let position = other.records.partitioningIndex { $0.bytes.upperBound > bytes.lowerBound }
        guard let theirs = other.records[position...].first, theirs.bytes.overlaps(bytes) else {
          return true
        }
        return theirs == (bytes, crc)
      }
    }

    private mutating func take(_ record: DecodedRecord, _ data: RawSpan) {
      if record.offset == 0, record.kind == .crc { seed = record.crc }
      guard record.crcState != .reseeded else { return }
      let start =
        ranges.last?.upperBound == record.offset ? ranges.removeLast().lowerBound : record.offset
      ranges.append(start..<record.end)
      records.append((record.offset..<record.end, record.crc))
      do throws(ProtoError) {
        if record.kind == .metadata { metadata = try MemberMetadata(decoding: data) }
        guard record.kind == .entry else { return }
        let index = try EntryView(decoding: data).index
        indexes = (indexes?.first ?? index, index)
      } catch {
        return
      }
    }
  }

  /// The changes that mend the log.
  private(set) var changes = FileChanges()
  /// The paths that they take records from.
  private(set) var paths: [String] = []
  private let fileSystem: any FileSystem

  /// Looks for records of the member's log in other sources.
  ///
  /// - Parameters:
  ///   - related: The member, and the sources with a database or a log.
  ///   - loose: Paths of single segments.
  ///   - fileSystem: File system of all.
  /// - Throws: `FileError` if a file cannot be read.
  init(_ related: RelatedSources, loose: [String], on fileSystem: any FileSystem) throws {
    self.fileSystem = fileSystem
    guard let parts = related.own.report?.parts, let folder = parts.layout.wal?.path else { return }
    guard let wal = parts.wal, !wal.segments.isEmpty else {
      // Skip segments of other named members: using one would give two members the same id.
      let taken = related.relatives.compactMap { $0.source.report?.parts?.wal?.metadata?.nodeID }
      let owners = parts.members.filter { !parts.needsOthers || !taken.contains($0.id) }
      guard try fileSystem.exists(folder), !owners.isEmpty || taken.isEmpty || !parts.needsOthers
      else { return }
      try begin(folder, with: loose, of: owners)
      return
    }
    for relative in related.relatives where relative.use == .everything {
      guard let copy = relative.source.report?.parts, let theirs = copy.layout.wal?.path,
        copy.wal?.metadata != nil, copy.wal?.metadata == wal.metadata
      else { continue }
      let before = changes
      let first = wal.segments.first?.sequence ?? 0
      for segment in copy.wal?.segments ?? [] where segment.sequence >= first {
        let own = wal.segments.first { $0.sequence == segment.sequence }
        guard own.map({ $0.name == segment.name }) ?? true else { break }
        guard own.map({ $0.damageCount > 0 || $0.validByteCount < segment.validByteCount }) ?? true
        else { continue }
        try fill(
          folder + "/" + segment.name,
          isThere: own != nil,
          from: theirs + "/" + segment.name
        )
      }
      guard changes != before else { continue }
      if try isCopy(theirs, of: folder) {
        paths.append(relative.source.path)
      } else {
        changes = before
      }
    }
    if !loose.isEmpty {
      let known = try WALDirectory(fileSystem: fileSystem, path: folder).segments.map {
        ($0.name.sequence, try Segment($0.path, on: fileSystem))
      }
      let open = try loose.map { try Segment($0, on: fileSystem) }
      place(open.filter { $0.metadata == wal.metadata }, in: folder, beside: known)
    }
  }

  /// Whether two logs are the same bytes; a repair writes the same entries at other offsets.
  private func isCopy(_ copy: String, of folder: String) throws -> Bool {
    let own = try WALDirectory(fileSystem: fileSystem, path: folder).segments
    let theirs = try WALDirectory(fileSystem: fileSystem, path: copy).segments
    if let last = own.last, let first = theirs.first, first.name.sequence > last.name.sequence {
      return try Segment(last.path, on: fileSystem).crc == Segment(first.path, on: fileSystem).seed
    }
    for segment in own {
      guard let other = theirs.first(where: { $0.name == segment.name }) else { continue }
      let both = try [segment, other].map { try Segment($0.path, on: fileSystem) }
      if !both[0].agrees(with: both[1]) { return false }
    }
    return true
  }

  /// Takes the records of a copy that lie where a segment has none.
  private mutating func fill(_ path: String, isThere: Bool, from copy: String) throws(FileError) {
    guard changes.substitutes[path] == nil, changes.overlays[path] == nil else { return }
    guard isThere else {
      changes.substitutes[path] = copy
      return
    }
    let own = try Segment(path, on: fileSystem).ranges
    let missing = try Segment(copy, on: fileSystem).ranges.filter { range in
      !own.contains { $0.lowerBound <= range.lowerBound && range.upperBound <= $0.upperBound }
    }
    if !missing.isEmpty {
      changes.overlays[path] = FileChanges.Overlay(path: copy, ranges: missing)
    }
  }

  /// Builds a WAL from stray segments of one member, for a directory that has no segment.
  ///
  /// The directory is verified afterwards, which checks the segments against the database.
  private mutating func begin(_ folder: String, with loose: [String], of members: [MemberRecord])
    throws
  {
    var open = try loose.map { try Segment($0, on: fileSystem) }.filter { segment in
      members.isEmpty || members.contains { $0.id == segment.metadata?.nodeID }
    }
    .ordered { $0.indexes?.first ?? .max < $1.indexes?.first ?? .max }
    guard let index = open.first?.indexes?.first, let owner = open[0].metadata,
      open.allSatisfy({ $0.metadata == owner })
    else { return }
    let first = open.removeFirst()
    // Only the first segment of a log begins with the checksum 0.
    let name = SegmentName(
      sequence: first.seed == 0 ? 0 : 1,
      firstIndex: first.seed == 0 ? 0 : index
    )
    changes.substitutes[folder + "/" + name.fileName] = first.path
    paths.append(first.path)
    place(open, in: folder, beside: [(name.sequence, first)])
  }

  /// Gives each segment the name at which it continues the checksums, or is continued.
  private mutating func place(
    _ loose: [Segment],
    in folder: String,
    beside own: [(UInt64, Segment)]
  ) {
    var (known, open) = (own, loose)
    func name(of segment: Segment) -> SegmentName? {
      let isFree = { (sequence: UInt64) in !known.contains { $0.0 == sequence } }
      if let (sequence, before) = known.first(where: { $1.crc != nil && $1.crc == segment.seed }),
        sequence < .max, isFree(sequence + 1), let last = before.indexes?.last, last < .max
      {
        return SegmentName(sequence: sequence + 1, firstIndex: last + 1)
      }
      guard let (sequence, _) = known.first(where: { $1.seed != nil && $1.seed == segment.crc }),
        sequence > 0, isFree(sequence - 1), let first = segment.indexes?.first
      else { return nil }
      return SegmentName(sequence: sequence - 1, firstIndex: sequence == 1 ? 0 : first)
    }
    while let position = open.firstIndex(where: { name(of: $0) != nil }),
      let name = name(of: open[position])
    {
      let segment = open.remove(at: position)
      changes.substitutes[folder + "/" + name.fileName] = segment.path
      paths.append(segment.path)
      known.append((name.sequence, segment))
    }
  }
}
