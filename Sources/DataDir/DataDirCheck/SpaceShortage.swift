internal import ByteCoding
package import DataDirReading
package import Environment
internal import Findings
internal import WALFormat

/// The disk space that etcd needs to start on a data directory, if the disk does not have it (D8).
///
/// At its start, etcd allocates the rest of the last WAL segment, and all of the next one in a
/// `.tmp` file. A repair, a restore or a copy may have left the segment sparse, and no such file.
///
/// > Source: `WAL.ReadAll`, `fileutil.ZeroToEnd` and `filePipeline.alloc`; `DB.grow` in bbolt.
package struct SpaceShortage: Sendable {
  /// bbolt grows a database by up to this many bytes at a time.
  private static let growthByteCount = 16 << 20
  /// etcd creates `.touch`, the next segment and a snapshot file.
  private static let inodeCountMin = 3

  private let part: DataDirLayout.Part
  private let room: DiskRoom
  private let neededByteCount: Int

  /// Finds the first disk of a data directory that is too full; nil if there is none.
  ///
  /// - Throws: `FileError` if a directory cannot be listed.
  package init?(_ layout: DataDirLayout, on fileSystem: any FileSystem) throws(FileError) {
    guard layout.kind == .dataDir else { return nil }
    var needs: [(part: DataDirLayout.Part, byteCount: Int, device: UInt64?)] = []
    if let wal = layout.wal, try fileSystem.exists(wal.path) {
      let byteCount = try Self.unallocatedByteCount(of: layout, wal, on: fileSystem)
      needs.append((wal, byteCount, try fileSystem.details(wal.path)?.device))
    }
    if let snap = layout.snap, try fileSystem.exists(snap.path) {
      needs.append((snap, Self.growthByteCount, try fileSystem.details(snap.path)?.device))
    }
    for need in needs {
      let sum = needs.filter { $0.device == need.device }.map(\.byteCount).reduce(0, +)
      guard let room = try fileSystem.room(at: need.part.path),
        room.byteCount < sum || room.inodeCount < Self.inodeCountMin
      else { continue }
      (part, self.room, neededByteCount) = (need.part, room, sum)
      return
    }
    return nil
  }

  /// Returns how many bytes of the last and the next segment etcd has yet to allocate.
  private static func unallocatedByteCount(
    of layout: DataDirLayout,
    _ wal: DataDirLayout.Part,
    on fileSystem: any FileSystem
  ) throws(FileError) -> Int {
    func allocated(_ path: String) throws(FileError) -> Int {
      // A running server renames its `.tmp` file at any time.
      do throws(FileError) {
        return try fileSystem.room(at: path)?.allocatedByteCount ?? 0
      } catch .notFound { return 0 }
    }
    let files = try fileSystem.list(wal.path).filter { $0.status.kind == .file }
    var next = SegmentEncoder.segmentByteCount
    for file in files where file.name.hasSuffix(".tmp") {
      next = min(
        next,
        SegmentEncoder.segmentByteCount - (try allocated("\(wal.path)/\(file.name)"))
      )
    }
    guard let last = layout.lockedSegment(on: fileSystem) else { return max(next, 0) }
    let rest = try fileSystem.status(last.path).byteCount - allocated(last.path)
    return max(next, 0) + min(max(rest, 0), SegmentEncoder.segmentByteCount)
  }

  private var lacksInodes: Bool { room.inodeCount < Self.inodeCountMin }

  /// What the operator must do, such as `free 30 MB on the disk of d/member/wal`.
  package var advice: String {
    let megabytes = (neededByteCount - room.byteCount) / 1_000_000 + 1
    return
      "free \(lacksInodes ? "some inodes" : "\(megabytes) MB") on the disk of \(shown(part.path))"
  }

  var finding: Finding {
    Finding(
      .diskFull,
      at: Place(file: part.name),
      observed: lacksInodes
        ? "\(room.inodeCount) free inodes" : "\(grouped(room.byteCount)) free bytes",
      expected: "at least \(grouped(lacksInodes ? Self.inodeCountMin : neededByteCount))",
      consequence:
        "etcd may stop with \"no space left on device\", also while it starts; \(advice), "
        + "or enlarge the volume, but delete nothing in `wal` or `snap`"
    )
  }
}
