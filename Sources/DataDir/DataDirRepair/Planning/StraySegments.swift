internal import ByteCoding
internal import DataDirCheck
internal import DataDirReading
internal import Environment
internal import EtcdMessages
internal import Histories
internal import ProtoWire
internal import SchemaFormat
internal import WALFormat

/// Gives segments of a member's WAL their names back, as after rsync, or in `lost+found`.
///
/// A segment belongs where it continues the checksums: each begins with the last one of the segment
/// before. A file that fits nowhere is still a WAL of the `ClusterLog`.

struct StraySegments {
  /// What can be read of a segment.
  private struct Segment {
    var path: String
    /// The checksum with which it begins, and the one with which it ends.
    var seed: UInt32?
    var crc: UInt32?
    var metadata: MemberMetadata?
    var indexes: (first: UInt64, last: UInt64)?
    init(_ path: String, on fileSystem: any FileSystem) throws(FileError) {
      self.path = path
      var reader = try SegmentReader(fileSystem: fileSystem, path: path, seed: nil)
      try reader.forEach { step, window in
        if case .record(let record) = step { take(record, window.extracting(record.data ?? 0..<0)) }
        return true
      }
      crc = reader.crc
    }

    private mutating func take(_ record: DecodedRecord, _ data: RawSpan) {
      if record.offset == 0, record.kind == .crc { seed = record.crc }
      guard record.crcState != .reseeded else { return }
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

  /// The new names.
  private(set) var changes = FileChanges()
  /// The files that get them.
  private(set) var paths: [String] = []
  private let fileSystem: any FileSystem

  /// Looks for the place of single segments, and of the other files in the folder of the WAL.
  ///
  /// - Parameters:
  ///   - related: The member, and the sources with a database or a log.
  ///   - named: Paths of single segments.
  ///   - fileSystem: File system of all.
  /// - Throws: `FileError` if a file cannot be read.
  init(_ related: RelatedSources, named: [String], on fileSystem: any FileSystem) throws {
    self.fileSystem = fileSystem
    guard let parts = related.own.report?.parts, let folder = parts.layout.wal?.path else { return }
    // etcd has cut the segment of a `.broken` file, and may have gone on from there.
    let strays = (parts.wal?.strayNames ?? []).filter { LogFileKind($0) != .broken }
    let loose = named + strays.map { folder + "/" + $0 }
    guard let wal = parts.wal, !wal.segments.isEmpty else {
      // Skip segments of other named members: using one would give two members the same id.
      let taken = related.relatives.compactMap { $0.source.report?.parts?.wal?.metadata?.nodeID }
      let owners = parts.members.filter { !parts.needsOthers || !taken.contains($0.id) }
      guard try fileSystem.exists(folder), !owners.isEmpty || taken.isEmpty || !parts.needsOthers
      else { return }
      try begin(folder, with: loose, of: owners)
      return
    }
    if !loose.isEmpty {
      let known = try WALDirectory(fileSystem: fileSystem, path: folder).segments.map {
        ($0.name.sequence, try Segment($0.path, on: fileSystem))
      }
      let open = try loose.map { try Segment($0, on: fileSystem) }
      place(open.filter { $0.metadata == wal.metadata }, in: folder, beside: known)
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
    move(first, to: name, in: folder)
    place(open, in: folder, beside: [(name.sequence, first)])
  }

  private mutating func move(_ segment: Segment, to name: SegmentName, in folder: String) {
    changes.substitutes[folder + "/" + name.fileName] = segment.path
    if segment.path.hasPrefix(folder + "/") { changes.hidden.insert(segment.path) }
    paths.append(segment.path)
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
      move(segment, to: name, in: folder)
      known.append((name.sequence, segment))
    }
  }
}
