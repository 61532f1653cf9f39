package import DataDirReading
package import Environment
package import EtcdMessages
package import Findings
package import SnapFormat

/// The snapshot that a server would start from.
package struct LoadedSnapshot: Equatable, Sendable {
  /// Index of the last entry that the snapshot contains.
  package var index: UInt64
  /// Term of that entry.
  package var term: UInt64
  /// Raft's membership at that entry; nil if only a 3.4 log has the snapshot.
  package var confState: ConfState?
  /// The `.snap` file; nil since 3.7, which starts from the log's record.
  package var file: String?
  /// Membership in the file's v2 store.
  package var membership: V2Membership?

  /// Creates a snapshot.
  package init(
    index: UInt64,
    term: UInt64,
    confState: ConfState?,
    file: String? = nil,
    membership: V2Membership? = nil
  ) {
    self.index = index
    self.term = term
    self.confState = confState
    self.file = file
    self.membership = membership
  }
}

/// Contents of `member/snap` without the database, and the snapshot that a server would start from.
///
/// The cross checks use this report and do not read the files.
package struct SnapReport: Sendable {
  /// Directory relative to the directory that was checked.
  package var directory: String
  /// Every name in the directory, in name order.
  package var files: [SnapFileReport] = []
  /// Findings, ordered by place.
  package var findings: [Finding] = []
  /// What could not be proven.
  package var unproven: [String] = []
  /// The snapshot that a server would start from; nil if there is none or if it is not known.
  package var loaded: LoadedSnapshot?
  /// What a digest says of the contents of the files, which it does not have.
  var digested: (lastUsedIndex: UInt64, hasV2Keys: Bool) = (0, false)
  /// Bytes of `.snap` files read.
  package var byteCount = 0

  /// Creates an empty report.
  package init(directory: String) { self.directory = directory }

  /// The files that servers up to 3.6 would try to load, in this order: newest name first.
  package var candidates: [SnapFileReport] { files.filter(\.isSnapshot).reversed() }

  /// The v2 store of the newest file that has a readable one.
  package var newestStore: V2StoreSummary? {
    candidates.lazy.compactMap(\.store).first
  }

  /// Whether there is a `.snap.db` file of an index, which replaces the database at the next start.
  package func hasDatabaseSnapshot(index: UInt64) -> Bool {
    files.contains { $0.kind == .databaseSnapshot(index: index) }
  }

  /// Place of findings about a file.
  func place(_ file: SnapFileReport) -> Place {
    Place(file: path(file.name), index: file.metadata?.index)
  }

  /// Path of a file relative to the directory that was checked.
  package func path(_ name: String) -> String {
    directory.isEmpty ? name : "\(directory)/\(name)"
  }
}

extension SnapScanner {
  /// Reads a directory.
  ///
  /// - Parameters:
  ///   - path: Path of the directory.
  ///   - directory: Its path in findings, relative to the path that is checked.
  /// - Returns: The files without findings, which ``SnapAudit`` adds.
  /// - Throws: `FileError` if the directory cannot be listed.
  /// - Complexity: O(*n*) in the bytes of all `.snap` files
  package func scan(_ path: String, as directory: String) throws(FileError) -> SnapReport {
    var report = SnapReport(directory: directory)
    report.files = try files(in: path)
    report.byteCount = report.files.reduce(0) { $0 + ($1.isSnapshot ? $1.byteCount : 0) }
    return report
  }
}

extension SnapReport {
  /// The report in one line of text: the number of files and the snapshot that a server would load.
  package var summaryLine: String {
    let count = candidates.count
    let files = "\(count) snapshot file\(count == 1 ? "" : "s")"
    guard let loaded, loaded.index > 0 else {
      return "\(files), etcd starts without a snapshot"
    }
    let what = loaded.file == nil ? "the WAL's record of a snapshot" : "the one"
    return "\(files), etcd starts from \(what) at entry \(loaded.index), term \(loaded.term)"
  }
}
