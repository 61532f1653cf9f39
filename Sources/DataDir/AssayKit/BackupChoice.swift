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
  /// The folders that were named.
  private var folders: [BackupFolder] = []

  /// Greatest time between a backup and a copy of it that the same job makes.
  private static let copySecondsMax: Int64 = 600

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
        let folder = try BackupFolder(path, assay)
        folders.append(folder)
        paths.append(folder.newest)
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
      contentsOf: folders.map { "\($0.path): checked \($0.newest) in it" },
      at: 0
    )
    OlderBackup(assay, folders: folders).offer(in: &result)
    if !limits.kinds.isEmpty { result.exceededLimits = [] }
    for report in result.reports {
      let folder = folders.first { (report.path + "/").hasPrefix($0.newest + "/") }
      let written = modifiedSeconds(of: folder?.newest ?? report.path)
      if limits.ageSecondsMax != nil, written == nil {
        throw AssayError(description: "\(shown(report.path)): --max-age needs the file of a backup")
      }
      let named = folder?.path ?? result.namedPaths[report.path] ?? report.path
      result.targets.append(Verification.Target(report, named: named, writtenSeconds: written))
      let earlier = folder.flatMap {
        limits.keyDropPercentMax == nil ? nil : counted(before: report, in: $0, &result)
      }
      let age = written.map { ThisProcess.timeOfDayMilliseconds / 1_000 - $0 }
      result.exceededLimits? += limits.exceeded(by: report, ageSeconds: age, earlier: earlier)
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

  /// Returns the backup before the newest one whose keys can be counted, or says why there is none.
  private func counted(
    before report: TargetReport,
    in folder: BackupFolder,
    _ result: inout Verification
  )
    -> (path: String, keyCount: Int)?
  {
    var (original, hasUncounted) = (folder.newest, false)
    for path in folder.earlier {
      assay.unpack([path])
      let read = Result {
        try ExportedKeys(ofDatabase: path, .all, in: assay.fileSystem, progress: assay.progress)
      }
      guard case .success(let keys) = read, keys.damage.isEmpty else {
        result.remarks.append("\(path): its keys cannot be counted")
        hasUncounted = true
        continue
      }
      let isSame = keys.revision == report.facts.revision && keys.keys.count == report.facts.keys
      guard isSame, isCopy(path, of: original) else { return (path, keys.keys.count) }
      if BackupName(original).isAlias { original = path }
    }
    result.notes.append("no earlier backup to compare with")
    if hasUncounted {
      let text = "the keys of no earlier backup can be counted"
      result.exceededLimits?.append(ExceededLimit(kind: .keyDrop, path: report.path, text: text))
    }
    return nil
  }

  /// Whether two files with the same keys are one backup, and not two of an idle cluster.
  private func isCopy(_ path: String, of original: String) -> Bool {
    let times = [path, original].compactMap(modifiedSeconds)
    return BackupName(path).isAlias || BackupName(original).isAlias
      || times.count == 2 && abs(times[0] - times[1]) <= Self.copySecondsMax
  }
}
