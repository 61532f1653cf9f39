internal import ByteCoding
package import Environment
package import PropertyTesting

/// One thing that happens to the files of a member.
package enum FileDamage: CaseIterable, Sendable {
  /// Damage to the database.
  case zeroPage, zeroSector, flipValue, cutDatabase, removeDatabase, badDatabaseSector
  /// Damage to the log and the snapshots.
  case cutLog, zeroLogTail, flipLog, badLogSector, removeLastSegment, removeLog, removeSnapshots

  /// Whether the log stays as it is.
  package var sparesLog: Bool {
    [.zeroPage, .zeroSector, .flipValue, .cutDatabase, .removeDatabase, .badDatabaseSector]
      .contains(self)
  }

  /// Damages a member at a random place.
  package func apply(to member: String, in disk: inout DamagedFiles, _ choices: Choices) {
    let database = member + "/member/snap/db"
    let segments = disk.files.keys.filter { $0.hasPrefix(member) && $0.hasSuffix(".wal") }.sorted()
    let isAtEnd = [.cutLog, .zeroLogTail, .removeLastSegment, .removeLog].contains(self)
    let segment = isAtEnd || segments.isEmpty ? segments.last : choices.element(of: segments)
    let path = sparesLog ? database : segment ?? ""
    guard var bytes = disk.files[path], let last = bytes.lastIndex(where: { $0 != 0 }) else {
      return
    }
    var offset = choices.int(in: 0...last)
    switch self {
    case .zeroPage, .zeroSector, .zeroLogTail:
      let size = self == .zeroPage ? 4096 : 512
      offset -= offset % size
      for place in offset..<(self == .zeroLogTail ? bytes.count : min(offset + size, bytes.count)) {
        bytes[place] = 0
      }
    case .flipValue:
      guard let found = bytes[offset...].firstRange(of: Array("value ".utf8)) else { return }
      offset = found.lowerBound
      bytes[offset] ^= 2
    case .flipLog: bytes[offset] ^= 2
    case .cutDatabase, .cutLog: bytes.removeSubrange(offset...)
    case .badDatabaseSector, .badLogSector: disk.badSectors[path, default: []].append(offset / 512)
    case .removeDatabase, .removeLastSegment, .removeLog, .removeSnapshots: break
    }
    disk.files[path] = self == .removeDatabase || self == .removeLastSegment ? nil : bytes
    if self == .removeLog { for path in segments { disk.files[path] = nil } }
    if self == .removeSnapshots {
      disk.files = disk.files.filter { !$0.key.hasPrefix(member) || !$0.key.hasSuffix(".snap") }
    }
    choices.note("\(self): \(path) at \(offset)")
  }
}

/// Files, some of whose sectors cannot be read.
package struct DamagedFiles {
  /// Contents by path.
  package var files: [String: [UInt8]]
  /// Numbers of bad sectors by path.
  package var badSectors: [String: [Int]] = [:]

  /// Begins without bad sectors.
  package init(_ files: [String: [UInt8]]) { self.files = files }
}

/// A disk that answers reads of some sectors with an error.
package struct DyingDisk: FileSystem {
  private let base: any FileSystem
  private let badSectors: [String: [Int]]

  /// Creates the disk.
  package init(_ base: any FileSystem, badSectors: [String: [Int]]) {
    (self.base, self.badSectors) = (base, badSectors)
  }

  package func status(_ path: String) throws(FileError) -> FileStatus { try base.status(path) }

  package func list(_ path: String) throws(FileError) -> [DirectoryEntry] { try base.list(path) }

  package func open(_ path: String) throws(FileError) -> any ReadableFile {
    DyingFile(base: try base.open(path), path: path, badSectors: badSectors[path] ?? [])
  }
}

private struct DyingFile: ReadableFile {
  let base: any ReadableFile
  let path: String
  let badSectors: [Int]

  var byteCount: Int { base.byteCount }

  func read(at offset: Int, into buffer: inout [UInt8], from start: Int, byteCount: Int)
    throws(FileError) -> Int
  {
    let wanted = offset..<max(offset, min(offset + byteCount, base.byteCount))
    if badSectors.contains(where: { wanted.overlaps($0 * 512..<$0 * 512 + 512) }) {
      throw .failed(path: path, operation: "read", reason: "Input/output error")
    }
    return try base.read(at: offset, into: &buffer, from: start, byteCount: byteCount)
  }
}
