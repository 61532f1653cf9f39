internal import Synchronization

/// A view of a dying disk, in which sectors that cannot be read are zeros.
///
/// A read that fails is repeated sector by sector, so that only the bad ones are lost. They are
/// remembered, and not tried again: each try can take seconds, and wears the disk.
package final class SectorSkippingFileSystem: FileSystem {
  /// Size of the smallest unit that a disk reads.
  package static let sectorByteCount = 512
  /// Greatest number of bad sectors in a file; with more, the device or the mount is gone.
  package static let badSectorCountMax = 1 << 15

  private let base: any FileSystem
  /// Numbers of the bad sectors, by path.
  fileprivate let badSectors = Mutex([String: Set<Int>]())

  /// Creates the view.
  package init(_ base: any FileSystem) { self.base = base }

  /// The bytes that could not be read so far, by path, both in ascending order.
  package var unreadable: [(path: String, bytes: Range<Int>)] {
    var found: [(path: String, bytes: Range<Int>)] = []
    for (path, sectors) in badSectors.withLock({ $0 }).sorted(by: { $0.key < $1.key }) {
      for start in sectors.sorted().map({ $0 * Self.sectorByteCount }) {
        let isNext = found.last?.path == path && found.last?.bytes.upperBound == start
        let first = isNext ? found.removeLast().bytes.lowerBound : start
        found.append((path, first..<start + Self.sectorByteCount))
      }
    }
    return found
  }

  package func status(_ path: String) throws(FileError) -> FileStatus { try base.status(path) }

  package func list(_ path: String) throws(FileError) -> [DirectoryEntry] { try base.list(path) }

  package func details(_ path: String) throws(FileError) -> FileDetails? { try base.details(path) }

  package func realPath(_ path: String) throws(FileError) -> String { try base.realPath(path) }

  package func lockHolders(of path: String) throws(FileError) -> [LockHolder] {
    try base.lockHolders(of: path)
  }

  package func room(at path: String) throws(FileError) -> DiskRoom? { try base.room(at: path) }

  package func open(_ path: String) throws(FileError) -> any ReadableFile {
    SectorSkippingFile(base: try base.open(path), path: path, owner: self)
  }
}

private struct SectorSkippingFile: ReadableFile {
  let base: any ReadableFile
  let path: String
  let owner: SectorSkippingFileSystem

  var byteCount: Int { base.byteCount }

  func nextData(from offset: Int) throws(FileError) -> Range<Int>? {
    try base.nextData(from: offset)
  }

  func copy(_ range: Range<Int>, to target: any WritableFile) -> Bool {
    // A reflink would share the bad sectors with the source.
    owner.badSectors.withLock { $0[path] == nil } && base.copy(range, to: target)
  }

  func read(
    at offset: Int,
    into buffer: inout [UInt8],
    from start: Int,
    byteCount wanted: Int
  ) throws(FileError) -> Int {
    let size = SectorSkippingFileSystem.sectorByteCount
    let end = min(offset + wanted, byteCount)
    let sectors = offset / size..<(max(end, offset) + size - 1) / size
    let known = owner.badSectors.withLock { $0[path] } ?? []
    if known.isEmpty || !sectors.contains(where: known.contains) {
      do {
        return try base.read(at: offset, into: &buffer, from: start, byteCount: wanted)
      } catch {
        guard case .failed = error else { throw error }
      }
    }
    for sector in sectors {
      let part = max(sector * size, offset)..<min((sector + 1) * size, end)
      let place = start + part.lowerBound - offset
      if !known.contains(sector), try read(part, of: sector, into: &buffer, from: place) {
        continue
      }
      buffer.replaceSubrange(place..<place + part.count, with: repeatElement(0, count: part.count))
    }
    return max(end - offset, 0)
  }

  /// Reads a part of a sector; returns false if the sector is bad.
  private func read(
    _ part: Range<Int>,
    of sector: Int,
    into buffer: inout [UInt8],
    from start: Int
  ) throws(FileError) -> Bool {
    do {
      _ = try base.read(at: part.lowerBound, into: &buffer, from: start, byteCount: part.count)
      return true
    } catch {
      if case .interrupted = error { throw error }
      let count = owner.badSectors.withLock { all in
        all[path, default: []].insert(sector)
        return all[path]?.count ?? 0
      }
      guard count <= SectorSkippingFileSystem.badSectorCountMax else { throw error }
      return false
    }
  }
}
