internal import ByteCoding
internal import DataDirCheck
package import DataDirReading
package import Environment
internal import Findings
internal import Histories

/// The WAL of a member of which only the database was named, such as `member/snap/db`.
///
/// That file lags behind the WAL. Every verb that takes it for the state of the member asks here.
package struct UnnamedLog {
  /// The directory `member`.
  private let member: String
  private let files: any FileSystem

  private var path: String { member + "/wal" }

  /// Finds the WAL; nil if that was named too, or if the database lies in no data directory.
  ///
  /// - Throws: `FileError` if the path cannot be resolved.
  package init?(beside layout: DataDirLayout, on files: any FileSystem) throws(FileError) {
    guard layout.wal == nil, let database = layout.database?.path, try files.exists(database)
    else { return nil }
    // `snap` may be a link to another disk, and the named file a link to `db`.
    for path in [database, try files.realPath(database)] where ("/" + path).hasSuffix("/snap/db") {
      let member = path.parentDirectory.parentDirectory
      if member.split(separator: "/").last != "member", try !files.exists(member + "/wal") {
        continue
      }
      (self.member, self.files) = (member, files)
      return
    }
    return nil
  }

  /// Returns the first and the last entry after an index that may change the state; nil for none.
  ///
  /// - Throws: `FileError` if the WAL cannot be read.
  package func changes(after index: UInt64) throws -> ClosedRange<UInt64>? {
    guard try files.exists(path) else { return nil }
    let walk = WALWalk(files, try WALDirectory(fileSystem: files, path: path))
    let log = try HashedLog(walk, progress: SilentProgress())
    let all = [
      log.writes.map(\.index), log.grants.map(\.index), log.authChanges.map(\.index),
      log.alarms.map(\.index),
    ]
    let later = all.joined().filter { $0 > index }
    guard let first = later.min(), let last = later.max() else { return nil }
    return first...last
  }

  /// Returns damage of the WAL, or else a row that it contradicts; nil for neither.
  private func firstError() throws -> Finding? {
    let damage = try WALCheck.run(path, on: files, runner: SerialRunner()).findings
    return try damage.first { $0.severity == .error }
      ?? ReplayAudit(files, showsContents: false).verify(member).report.findings.first {
        $0.severity == .error && $0.has(.foundByReplay)
      }
  }

  /// Returns why a state that ends with an entry may lack acknowledged writes; nil if it lacks none.
  package func missing(after index: UInt64) -> String? {
    let (name, advice) = (shown(member), "name that directory instead")
    do {
      guard try files.exists(path) else {
        return "\(name) has no WAL; \(advice), with --wal-dir if etcd runs with that"
      }
      if let entries = try changes(after: index) {
        return
          "the WAL of \(name) has later ones, in \(DataLoss.text(ofEntries: entries)); \(advice)"
      }
      if let error = try firstError() {
        return "the WAL of \(name) shows an error: \(error.problem.title); \(advice)"
      }
      return nil

    } catch {
      return "the WAL of \(name) cannot be read: \((error as? FileError)?.message ?? "\(error)")"
    }
  }
}
