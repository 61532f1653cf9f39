internal import ByteCoding
package import DataDirCheck
internal import DataDirReading
package import Environment
internal import EtcdMessages
internal import Findings
internal import SchemaFormat

/// Committed entries that only a `.broken` file has.
///
/// etcd takes a zeroed sector of its last segment for a torn write. It cuts off all that follows,
/// keeps the whole segment as `*.broken`, and gives the same indexes to other entries.
package struct CutEntries {
  /// The entries, from the first that the WAL lacks to the last committed one.
  package let indexes: ClosedRange<UInt64>
  /// The last of their writes for each key that they name, as far as they can be read.
  package private(set) var lastWrites: [[UInt8]: WitnessWrite] = [:]
  /// The log in that file.
  package let log: LogWitnesses

  /// Reads a `.broken` file; nil if the WAL has its committed entries, or has purged them.
  ///
  /// - Throws: `FileError` if the file cannot be read.
  package init?(in path: String, beside wal: WALReport, on files: any FileSystem) throws(FileError)
  {
    let walk = WALWalk(files, try WALDirectory(fileSystem: files, file: path))
    let log = try LogWitnesses(walk, progress: SilentProgress())
    guard let commit = log.committed.last, let start = wal.firstIndex, commit >= start else {
      return nil
    }
    // If the entry cannot be read, a term that the file has never seen still proves another one.
    let isReplaced = wal.term(at: commit).map { term in
      log.term(at: commit).map { $0 != term } ?? (term > log.lastTerm)
    }
    guard isReplaced ?? wal.isWhole else { return nil }
    let shared = log.entries.last { $0.index < commit && wal.term(at: $0.index) == $0.term }
    let first = max(shared.map { $0.index + 1 } ?? log.entries.first?.index ?? commit, start)
    (self.log, indexes) = (log, min(first, commit)...commit)
    let writes = log.writes.filter { $0.index >= first && !$0.isWide }
    let last = Dictionary(writes.map { ($0.content.key, $0) }) { $1 }
    try walk.forEachWrittenKey { key in
      if let write = last[WrittenContent(key: key).key] { lastWrites[key.array()] = write }
    }
  }
}

extension Witnesses {
  /// Reads the `.broken` files in which `verify` has found committed entries.
  ///
  /// - Throws: `FileError` if one cannot be read.
  package func cutEntries() throws(FileError) -> [(path: String, cut: CutEntries)] {
    guard let report, let wal = report.parts?.wal, let folder = layout.wal?.path else { return [] }
    var found: [(String, CutEntries)] = []
    for finding in report.findings where finding.problem == .entriesCutOff {
      let path = folder + "/" + (finding.place.file?.split(separator: "/").last ?? "")
      if let cut = try CutEntries(in: path, beside: wal, on: fileSystem) {
        found.append((path, cut))
      }
    }
    return found
  }
}
