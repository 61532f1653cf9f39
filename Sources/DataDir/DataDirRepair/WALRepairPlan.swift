internal import ByteCoding
internal import DataDirAdvice
package import DataDirCheck
package import DataDirReading
internal import DataDirWriting
package import Environment
internal import EtcdMessages
internal import Findings

/// The repair that a log needs, found without writing anything.
///
/// Two things can be repaired. A torn tail is cut off, as etcd's own repair does. After a power cut
/// this loses nothing that had been synced, but a directory does not show whether there was one.
/// Damaged segments that a server no longer needs, because a snapshot covers them, are moved aside;
/// etcd itself deletes such segments later.
///
/// Database, snapshots and log are verified as they would be after the repair. If an error would
/// remain, the repair is refused. So it never writes a directory that etcd does not start on, nor
/// one on which etcd would drop writes.
///
/// > Source: formats.md §2.14; `Repair` in `server/storage/wal/repair.go`, etcd@c34dc7e.
package struct WALRepairPlan: Sendable {
  /// The decision about a log.
  package enum Verdict: Sendable {
    /// The log needs no repair.
    case clean
    /// The log can be repaired.
    case repair(WALChanges)
    /// An error would remain after the repair.
    case refused(WALRefusal)
  }

  /// Path that was given: a data directory, a member directory or a log directory.
  package var path: String
  /// The directory to verify: the parent of `path` if that is a log with snapshots beside it.
  let member: String
  /// Directory of the log, if the server runs with `--wal-dir`.
  let walDirectory: String?
  /// The log.
  package var directory: WALDirectory
  /// Report on the whole directory before the repair.
  package var report: TargetReport
  /// The decision.
  package var verdict: Verdict

  /// Verifies a directory and plans the repair.
  ///
  /// - Parameters:
  ///   - fileSystem: File system with the directory.
  ///   - path: A data directory, a member directory or a log directory.
  ///   - walDirectory: Directory of the log, if the server runs with `--wal-dir`.
  ///   - runner: Runs the checks, possibly in parallel.
  ///   - progress: Receives the number of bytes read.
  /// - Throws: `FileError` or `NotEtcd` if the directory cannot be read.
  package init(
    _ fileSystem: any FileSystem,
    path: String,
    walDirectory: String? = nil,
    runner: some WorkRunner = SerialRunner(),
    progress: any ProgressSink = SilentProgress()
  ) throws {
    let path = path.trimmingSlashes
    self.path = path
    let member = try Self.member(of: path, fileSystem)
    self.member = member
    self.walDirectory = walDirectory
    let layout = try DataDirLayout(member, walDirectory: walDirectory, on: fileSystem)
    guard let log = layout.wal else {
      throw FileError.failed(path: path, operation: "repair", reason: "there is no log in it")
    }
    directory = try WALDirectory(fileSystem: fileSystem, path: log.path)
    let directory = directory
    let verify = { (view: any FileSystem) throws -> TargetReport in
      try Verifier(view, runner: runner, progress: progress)
        .verify(member, walDirectory: walDirectory)
    }
    let report = try verify(fileSystem)
    self.report = report
    guard layout.kind == .dataDir else {
      verdict = .refused(.logAlone)
      return
    }
    let changes = WALChanges(report, directory)
    // A repair removes errors only by moving segments aside; findings on a torn tail already
    // describe the log without it.
    var result = report
    if !changes.isEmpty, report.firstError == nil || !changes.superseded.isEmpty {
      result = try verify(ChangedView(base: fileSystem, changes: changes.files))
    }
    if let refusal = WALRefusal(result, before: report) {
      verdict = .refused(refusal)
    } else {
      verdict = changes.isEmpty ? .clean : .repair(changes)
    }
  }

  /// Returns the directory that a log belongs to, or the path itself.
  private static func member(of path: String, _ fileSystem: any FileSystem) throws -> String {
    guard try fileSystem.status(path).kind == .directory else {
      throw FileError.wrongKind(path: path, wanted: .directory)
    }
    guard path.split(separator: "/").last == "wal" else { return path }
    let parent = path.parentDirectory
    let hasSnapshots = try fileSystem.list(parent).contains { entry in
      entry.name == "snap" && entry.status.kind == .directory
    }
    return hasSnapshots ? parent : path
  }
}

extension WALRepairPlan {
  /// Place in the copy for a log from `--wal-dir`, relative to the copy; nil without that option.
  var logTarget: String? {
    guard walDirectory != nil else { return nil }
    return report.parts?.layout.defaultLogPath.map { String($0.dropFirst(path.count)) }
  }
}

/// The changes that a repair makes to a log.
package struct WALChanges: Sendable {
  /// The cut of the last segment; nil if the segment stays as it is.
  package var cut: WALCut?
  /// Damaged segments that no server reads any more, the oldest first.
  package var superseded: [SegmentFile] = []

  /// Finds the changes that the report on the log suggests.
  init(_ report: TargetReport, _ directory: WALDirectory) {
    guard let parts = report.parts, let log = parts.wal else { return }
    if case .torn(_, let offset) = log.end, let segment = directory.segments.last {
      cut = WALCut(segment: segment, keptByteCount: offset)
    }
    guard log.segments.count == directory.segments.count else { return }
    let count = log.supersededCount(snapshotIndex: parts.snap?.loaded?.index ?? 0)
    superseded = Array(directory.segments.prefix(count))
  }

  /// Whether there is nothing to repair.
  var isEmpty: Bool { cut == nil && superseded.isEmpty }

  /// The changes in words.
  func steps(_ report: TargetReport) -> [RepairStep] {
    var steps: [RepairStep] = []
    if let damaged = superseded.last {
      let count = superseded.count
      let segments = count == 1 ? "the first segment" : "the first \(count) segments"
      steps.append(
        RepairStep(
          "leaves out \(segments) of the log, up to the damaged \(damaged.fileName)",
          proof: "a snapshot covers all that \(count == 1 ? "it" : "they") held"
        )
      )
    }
    if let cut {
      let last = report.parts?.wal?.lastValidIndex ?? 0
      steps.append(
        RepairStep(
          "cuts \(grouped(cut.droppedByteCount)) bytes off the end of \(cut.segment.fileName)",
          proof: "they are a torn write, which etcd cuts off, too; entries up to \(last) stay. If"
            + " there was no power cut, first compare with another member"
        )
      )
    }
    return steps
  }

  /// The same changes by path.
  var files: FileChanges {
    var changes = FileChanges()
    if let cut { changes.cuts[cut.segment.path] = cut.keptByteCount }
    changes.hidden = Set(superseded.map(\.path))
    return changes
  }
}

/// The cut that removes a torn write from the last segment.
package struct WALCut: Equatable, Sendable {
  /// The last segment.
  package var segment: SegmentFile
  /// Number of bytes to keep: up to the end of the last complete record.
  package var keptByteCount: Int

  /// Number of bytes to cut off.
  package var droppedByteCount: Int { segment.byteCount - keptByteCount }
}

extension SegmentFile {
  /// Name under which a repair keeps the old segment.
  package var brokenName: String { fileName + ".broken" }
}

extension TargetReport {
  /// The first error; nil if there is none.
  var firstError: Finding? { firstError(except: []) }

  /// The first error that is not one of some problems; nil if there is none.
  func firstError(except problems: [Problem]) -> Finding? {
    findings.first { $0.severity == .error && !$0.isOne(of: problems) }
  }
}
