internal import DataDirReading
internal import Environment
internal import SnapFormat
internal import SystemIO
internal import WALFormat

/// The files of a running member, chosen so that they fit together.
///
/// A server commits its database before it takes a snapshot, and it logs an entry at about the time
/// when it applies it. So the snapshots and segments are opened first, then the database is copied,
/// and then the WAL is followed until it has all that the database has. Snapshots that are newer
/// than the copy are left out. Segments and snapshots need no copy: a server only appends to them.
struct PinnedMember {
  /// How long a server may take to finish a write; what is unfinished after that is damage.
  private static let patienceSeconds = 5.0

  /// All files of the view.
  private(set) var files: [PinnedFile] = []
  /// The folders of which ``files`` has everything.
  private(set) var folders: [String] = []

  private let layout: DataDirLayout
  private let disk: any FileSystem
  /// The segments and snapshots from before the database was copied.
  private var earlier: [PinnedFile] = []
  /// The consistent index of the copy; nil if it is not known.
  private var index: UInt64?

  /// Takes the view.
  ///
  /// - Parameters:
  ///   - layout: The parts of the member.
  ///   - disk: The files that the server writes.
  ///   - copyDatabase: Returns a copy of the current database.
  /// - Throws: `FileError`, or what `copyDatabase` throws.
  init(
    _ layout: DataDirLayout,
    on disk: any FileSystem,
    copyDatabase: () throws -> (any ReadableFile)?
  ) throws {
    (self.layout, self.disk) = (layout, disk)
    var database: PinnedFile?
    for attempt in 1...Int(Self.patienceSeconds) {
      if attempt > 1 { SystemThread.sleep(seconds: 1) }
      earlier = try openAll()
      database = try layout.lockedDatabase.flatMap { try PinnedFile($0.path, on: disk) }
      guard database?.content != nil, let copy = try copyDatabase() else { break }
      database?.content = copy
      index = try CommitMarks(of: copy)?.consistentIndex
      // The member is about to replace its database by one that the leader has sent.
      guard earlier.contains(where: { $0.receivedIndex ?? 0 > index ?? .max }) else { break }
    }
    try settle()
    files += [database].compactMap { $0 }
    folders = try [layout.wal, layout.snap].compactMap { $0?.path }.filter {
      try disk.exists($0) && disk.status($0).kind == .directory
    }
  }

  /// Opens all files but the database.
  private func openAll() throws(FileError) -> [PinnedFile] {
    let snapshots = try PinnedFile.all(in: layout.snap?.path, on: disk).filter { $0.name != "db" }
    var segments = try PinnedFile.all(in: layout.wal?.path, on: disk)
    // A server truncates the zeros of a segment when it starts, and when it begins the next one.
    for place in segments.indices {
      segments[place].content = segments[place].content.map { FileHead($0, end: $0.byteCount) }
    }
    return snapshots + segments
  }

  /// Chooses the files, as soon as the server is not in the middle of a write that they show.
  private mutating func settle() throws(FileError) {
    let newest = earlier.compactMap(\.snapshotIndex).max() ?? 0
    let watch = Stopwatch()
    var last: LogEnd.Position?
    while true {
      files = try currentFiles()
      let snapshots = files.compactMap(\.snapshotIndex)
      let segments = files.filter { $0.segment != nil }
      guard !segments.isEmpty else { return }
      let end = try LogEnd(of: segments, fromIndex: newest, known: last) { snapshot in
        snapshot > index ?? .max && !snapshots.contains(snapshot)
      }
      // A server writes a snapshot file completely before it writes the record of it.
      let isComplete =
        end.lastIndex >= index ?? 0
        && files.allSatisfy { file in
          guard let own = file.snapshotIndex, own >= newest else { return true }
          return end.snapshotIndexes.contains(own) && file.status.byteCount > 0
        }
      if end.isCertain && isComplete || watch.seconds > Self.patienceSeconds && last != nil {
        if end.isCertain { cutLog(at: end.position) }
        return
      }
      last = end.position
      SystemThread.sleep(milliseconds: 20)
    }
  }

  /// Returns the files that exist now, with those purged since, and without newer snapshots.
  private func currentFiles() throws(FileError) -> [PinnedFile] {
    let now = try openAll()
    let (old, new) = (Set(earlier.map(\.path)), Set(now.map(\.path)))
    if let last = earlier.last(where: { $0.segment != nil }), !new.contains(last.path) {
      let reason = "the server purged it while the database was copied; try again"
      throw .failed(path: last.path, operation: "read", reason: reason)
    }
    let purged = earlier.filter {
      !new.contains($0.path) && ($0.segment != nil || $0.snapshotIndex != nil)
    }
    return purged
      + now.filter {
        old.contains($0.path) || $0.snapshotIndex ?? $0.receivedIndex ?? 0 <= index ?? .max
      }
  }

  private mutating func cutLog(at end: LogEnd.Position) {
    files.removeAll { $0.segment.map { $0.sequence > end.sequence } ?? false }
    for place in files.indices where files[place].segment?.sequence == end.sequence {
      files[place].content = files[place].content.map { FileHead($0, end: end.offset) }
    }
  }
}

extension PinnedFile {
  /// The name of a segment; nil for any other file.
  var segment: SegmentName? { content == nil ? nil : SegmentName(name) }

  /// The index of a `.snap` file; nil for any other file.
  fileprivate var snapshotIndex: UInt64? {
    if case .snapshot(_, let index) = SnapName(name) { index } else { nil }
  }

  /// The index of a database that the leader has sent; nil for any other file.
  fileprivate var receivedIndex: UInt64? {
    if case .databaseSnapshot(let index) = SnapName(name) { index } else { nil }
  }
}
