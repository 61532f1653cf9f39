internal import DataDirCheck
internal import DataDirReading
internal import DataDirWriting
internal import Environment
internal import EtcdMessages
internal import Histories
internal import SystemIO
internal import Unpacking

/// Takes the newest backup of each folder if the options ask for it, and applies the limits.
struct BackupChoice {
  private let assay: Assay
  private let limits: Limits
  /// The paths to verify.
  private(set) var paths: [String] = []
  /// The folders that were named, each with its backups, the newest first.
  private var folders: [(path: String, backups: [String])] = []

  /// Looks into the folders among some paths.
  ///
  /// - Throws: ``AssayError`` if a path must be a folder of backups, and is none.
  init(_ named: [String], _ options: VerifyOptions, _ assay: Assay) throws {
    (self.assay, limits) = (assay, options.limits)
    let needsFolder = options.takesNewest || limits.keyDropPercentMax != nil
    for path in named {
      if needsFolder || limits.ageSecondsMax != nil,
        try assay.fileSystem.status(path).kind == .directory, !assay.fileSystem.isUnpacked(path)
      {
        let backups = try BackupFolder(path, on: assay.fileSystem).paths
        folders.append((path, backups))
        paths.append(backups[0])
      } else if needsFolder, try Digest(at: path, on: assay.fileSystem) == nil {
        throw AssayError(description: "\(shown(path)): not a folder of backups")
      } else {
        paths.append(path)
      }
    }
  }

  /// Adds what is known of each path, and the limits that it exceeds.
  func complete(_ result: inout Verification) throws {
    result.notes.insert(
      contentsOf: folders.map { "\($0.path): checked \($0.backups[0]) in it" },
      at: 0
    )
    if !limits.kinds.isEmpty { result.exceededLimits = [] }
    for report in result.reports {
      let folder = folders.first { (report.path + "/").hasPrefix($0.backups[0] + "/") }
      let written = modifiedSeconds(of: folder?.backups[0] ?? report.path)
      if limits.ageSecondsMax != nil, written == nil {
        throw AssayError(description: "\(shown(report.path)): --max-age needs the file of a backup")
      }
      let named = folder?.path ?? result.namedPaths[report.path] ?? report.path
      result.targets.append(Verification.Target(report, named: named, writtenSeconds: written))
      let earlier =
        limits.keyDropPercentMax == nil
        ? nil : firstCounted(of: folder?.backups.dropFirst() ?? [], &result)
      let age = written.map { ThisProcess.timeOfDayMilliseconds / 1_000 - $0 }
      result.exceededLimits? += limits.exceeded(by: report, ageSeconds: age, earlier: earlier)
      if limits.keyDropPercentMax != nil, earlier == nil, folder?.backups.count ?? 0 > 1 {
        let text = "the keys of no earlier backup can be counted"
        result.exceededLimits?.append(ExceededLimit(kind: .keyDrop, path: report.path, text: text))
      }
    }
  }

  /// Returns when a file of this host was written; nil for any other path.
  private func modifiedSeconds(of path: String) -> Int64? {
    let disk = DiskFileSystem()
    do {
      guard try disk.status(path).kind == .file else { return nil }
      return try disk.details(path).map { $0.modified / 1_000_000_000 }
    } catch {
      // The path lies in an archive, or on another host.
      return nil
    }
  }

  /// Returns the first backup whose keys can be counted; adds a note if there is none.
  private func firstCounted(of backups: ArraySlice<String>, _ result: inout Verification) -> (
    path: String, keyCount: Int
  )? {
    for path in backups {
      assay.unpack([path])
      let keys = Result {
        try ExportedKeys(ofDatabase: path, .all, in: assay.fileSystem, progress: assay.progress)
      }
      if case .success(let keys) = keys, keys.damage.isEmpty { return (path, keys.keys.count) }
      result.remarks.append("\(path): its keys cannot be counted")
    }
    result.notes.append("no earlier backup to compare with")
    return nil
  }
}
