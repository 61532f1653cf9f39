internal import ByteCoding
package import DataDirCheck
internal import DataDirReading
package import Environment
internal import EtcdMessages
internal import Findings
internal import SchemaFormat
internal import WALFormat

/// Committed entries that are missing from the WAL, but still on disk where etcd ignores them.
///
/// etcd takes a zeroed sector of its last segment for a torn write. It cuts off all that follows,
/// keeps the whole segment as `*.broken`, and gives the same indexes to other entries. A snapshot
/// from the leader also leaves old entries in the WAL, even if the cluster has overwritten them.
package struct CutEntries {
  /// Path of the `.broken` file or WAL directory that contains these entries.
  package let path: String
  /// Raft indexes, from the first missing entry to the commit index.
  package let indexes: ClosedRange<UInt64>
  /// The last write to each key, among the WAL entries that can still be read.
  package let lastWrites: [[UInt8]: HashedWrite]
  /// All readable entries at ``path``.
  package let log: HashedLog

  /// Reads a `.broken` file; nil if a WAL has its committed entries, or has purged them.
  ///
  /// - Throws: `FileError` if the file cannot be read.
  package static func read(
    _ path: String,
    beside wal: WALReport,
    with others: HashedLog? = nil,
    on files: any FileSystem
  ) throws(FileError) -> CutEntries? {
    let walk = WALWalk(files, try WALDirectory(fileSystem: files, file: path))
    let log = try HashedLog(walk, progress: SilentProgress())
    guard let commit = log.committed.last else { return nil }
    return try find(in: log, at: path, walk, through: commit, beside: wal, with: others)
  }

  fileprivate static func find(
    in log: HashedLog,
    at path: String,
    _ walk: WALWalk,
    through commit: UInt64,
    beside wal: WALReport,
    with others: HashedLog?
  ) throws(FileError) -> CutEntries? {
    guard let start = wal.firstIndex, commit >= start else { return nil }
    // If the entry cannot be read, a term that the file has never seen still proves another one.
    let isReplaced = wal.term(at: commit).map { term in
      log.term(at: commit).map { $0 != term } ?? (term > log.lastTerm)
    }
    // A quorum that was rolled back reaches the same terms again.
    let fork = log.entries.first { own in
      guard own.index <= commit, let other = others?.entry(at: own.index) else { return false }
      return other.term == own.term && other.hash != own.hash
    }?.index
    // Damage may hide these entries in the WAL itself.
    guard fork != nil || isReplaced ?? (!wal.tail.isCorrupt && wal.entries.laterIndexes == nil)
    else { return nil }
    let shared = log.entries.last { $0.index < fork ?? commit && wal.term(at: $0.index) == $0.term }
    let first = max(shared.map { $0.index + 1 } ?? log.entries.first?.index ?? commit, start)
    // The entries after the last hard state may have been acknowledged too.
    let term = log.entries.last { $0.index <= commit }?.term
    let writes = log.writes.filter {
      $0.index >= first && !$0.isWide && ($0.index <= commit || log.term(at: $0.index) == term)
    }
    let last = Dictionary(writes.map { ($0.content.key, $0) }) { $1 }
    var named: [[UInt8]: HashedWrite] = [:]
    try walk.forEachWrittenKey { key in
      if let write = last[WrittenContent(key: key).key] { named[key.array()] = write }
    }
    return CutEntries(path: path, indexes: min(first, commit)...commit, lastWrites: named, log: log)
  }

  /// Returns the keys whose write is missing from a database, unless a later put has replaced it.
  ///
  /// - Parameters:
  ///   - served: The newest row of each key that exists.
  ///   - later: The log that has gone on without these entries.
  /// - Returns: The keys, in no order.
  package func keys(lackedBy served: NewestRows, after later: HashedLog) -> [[UInt8]] {
    let own = Set(log.writes.filter { indexes.contains($0.index) }.map(\.content))
    let puts = later.writes.filter { $0.index >= indexes.lowerBound && $0.kind == .put }
    let newer = Set(puts.map(\.content)).subtracting(own)
    return lastWrites.compactMap { key, write in
      let content = served[write.content.key]?.content
      let isKept = content == (write.kind == .deletion ? nil : write.content)
      return isKept || content.map(newer.contains) == true ? nil : key
    }
  }
}

extension SourceReader {
  /// Returns the committed entries that this member still shows, and that a WAL lacks.
  ///
  /// A `.broken` file that cannot be read is left out; the report of the member says so.
  ///
  /// - Parameters:
  ///   - wal: The WAL of this member, or of another one of its cluster.
  ///   - others: The entries of that WAL; nil to compare only their terms.
  /// - Returns: The entries of each place that has some; none for a stored digest.
  /// - Throws: `FileError` if its own WAL cannot be read.
  package func cutEntries(beside wal: WALReport, with others: HashedLog? = nil)
    throws(FileError) -> [CutEntries]
  {
    guard report?.origin?.isConnected != false, let own = report?.parts?.wal,
      let folder = layout.wal?.path
    else { return [] }
    var found = own.strayNames.compactMap { name in
      do throws(FileError) {
        return try CutEntries.read(folder + "/" + name, beside: wal, with: others, on: fileSystem)
      } catch { return nil }
    }
    // Damage could hide the entries that have replaced those before a commit.
    if own.soundPart == nil, let commit = own.commitBeforeSnapshot, let walk = try walk(),
      let cut = try CutEntries.find(
        in: try log(),
        at: folder,
        walk,
        through: commit,
        beside: wal,
        with: others
      )
    {
      found.append(cut)
    }
    return found
  }
}
