internal import ByteCoding
internal import DataDirReading
internal import Environment
internal import EtcdMessages
internal import ProtoWire
internal import WALFormat

/// Finds the files beside the segments that have records, and what etcd's own repair shows in them.
///
/// That repair copies the last segment to `NAME.broken`, and cuts it after its last valid record.
/// The segment then has no reserve, and only the copy shows how it had ended.
///
/// > Source: formats.md §2.14.
struct StrayFiles {
  private let directory: WALDirectory
  private let fileSystem: any FileSystem

  init(_ directory: WALDirectory, on fileSystem: any FileSystem) {
    self.directory = directory
    self.fileSystem = fileSystem
  }

  /// Adds their names to a report, and what they tell about the end of the WAL.
  ///
  /// - Throws: `FileError` if a copy cannot be read that must explain a short segment.
  func complete(_ report: inout WALReport) throws(FileError) {
    report.foreignNames = directory.others
    report.strayNames = directory.others.filter { name in
      LogFileKind(name) == .broken || hasRecords(name, of: report.metadata)
    }
    for (segment, summary) in zip(directory.segments, report.segments) {
      let isShort = segment == directory.segments.last && report.rest == .short
      guard let copy = try copy(of: segment, isNeeded: isShort) else { continue }
      let kept = copy.beforeDamage ?? copy.whole
      let grownByteCount = summary.validByteCount - kept.summary.validByteCount
      let wasCut = copy.rest != .zeros
      guard wasCut ? grownByteCount > 0 : grownByteCount >= 0 else { continue }
      if isShort { report.rest = .shortened }
      if wasCut { report.resumedIndex = report.resumedIndex ?? kept.lastIndex }
    }
  }

  /// Reads the copy of a segment; nil if there is none.
  private func copy(of segment: SegmentFile, isNeeded: Bool) throws(FileError) -> ScannedSegment? {
    let path = segment.path + ".broken"
    guard try fileSystem.exists(path) else { return nil }
    do throws(FileError) {
      var reader = try SegmentReader(fileSystem: fileSystem, path: path, seed: nil)
      var scanner = SegmentScanner(segment.name, fileName: "", file: path, consistentIndex: nil)
      try scanner.read(&reader) { _, _ in }
      return scanner.result
    } catch  where !isNeeded {
      // etcd does not read it; the check of its entries says that it could not be made.
      return nil
    }
  }

  /// Whether a file starts with the segment header of `member`; nil matches any member.
  private func hasRecords(_ name: String, of member: MemberMetadata?) -> Bool {
    var found: MemberMetadata?
    do throws(FileError) {
      let path = directory.path + "/" + name
      guard try fileSystem.status(path).kind == .file else { return false }
      var reader = try SegmentReader(fileSystem: fileSystem, path: path, seed: nil)
      reader.windowByteCount = RecordDecoder.sectorByteCount
      // The reserve of the next segment begins with a zero, and is not searched.
      guard try fileSystem.open(path).bytes(at: 0, byteCount: 1).first ?? 0 != 0 else {
        return false
      }
      try reader.forEach { step, window in
        guard case .record(let record) = step else { return false }
        if record.kind == .metadata {
          found = MemberMetadata(ifValid: window.extracting(record.data ?? 0..<0))
        }
        return record.kind == .crc
      }
    } catch {
      // Another check reports this file.
      return false
    }
    return found != nil && member ?? found == found
  }
}
