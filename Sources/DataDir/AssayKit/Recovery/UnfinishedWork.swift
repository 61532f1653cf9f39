internal import ByteCoding
internal import DataDirCheck
internal import DataDirReading
internal import Deployments
internal import Environment
internal import Findings
internal import SchemaFormat

/// Signs of an outage or an interrupted recovery, which are errors even if the files are intact.
struct UnfinishedWork: Sendable {
  /// The files with which `assay recover` has marked data directories.
  private(set) var marks: [String] = []
  /// The directories in which `member replace` has not come to its end.
  private(set) var replacing: [String] = []
  /// The manifests that lie outside the folder of their kubelet.
  private var parkedPaths: [String] = []

  /// The data directories whose member has begun anew, while its data lies beside it.
  private var emptied: [String] = []
  /// The members of several that run on this host.
  private(set) var running: [RunningServer] = []
  /// The paths of those that have said that they have no leader.
  var leaderless: [String] = []

  /// Knows of nothing.
  init() {}

  /// Looks into the named data directories.
  ///
  /// - Throws: `FileError` if one cannot be read.
  init(_ result: Verification, _ supervision: Supervision, on files: any WritableFileSystem) throws
  {
    parkedPaths = supervision.starts.values.flatMap(\.parkedPaths).sorted()
    let reports = result.reports.filter { $0.kind == .dataDir && $0.origin?.isConnected != false }
    emptied = reports.filter { $0.findings.contains { $0.problem == .dataSetAside } }.map(\.path)
    running = reports.compactMap { RunningServer($0, supervision) }
    let empty = Set(result.gaps.empty + result.gaps.setAside).subtracting(result.gaps.missing)
    for root in reports.compactMap(\.parts?.layout.rootPath) + empty.sorted() {
      // A user may be allowed to read `member`, and not to list the directory around it.
      guard case .success(let entries) = Result(catching: { try files.list(root) }) else {
        continue
      }
      marks += entries.map(\.name).filter { $0.hasPrefix(DataDirLayout.recoveryMarkPrefix) }.map {
        root + "/" + $0
      }
      let read = Result { try ReplacementNotes.file(in: root, on: files).read() }
      guard case .success(let notes?) = read, !notes.isFinished else { continue }
      // The operator may have done the rest by hand, or have given it up.
      let report = reports.first { $0.parts?.layout.rootPath == root }
      let voter = report?.parts?.owner.flatMap { $0.isLearner ? nil : $0.id }
      if voter == nil || report?.isRunning == false && voter != notes.newID {
        replacing.append(root)
      }
    }
  }

  /// What is unfinished, a sentence each.
  var sentences: [String] {
    let marked =
      marks.isEmpty
      ? [] : ["a recovery of \(listed(marks.map { shown($0.parentDirectory) })) is unfinished"]
    return marked + replacing.map { "the replacement of the member in \(shown($0)) is unfinished" }
      + emptied.map { "etcd has begun anew in \(shown($0)), and more data lies beside that member" }
      + leaderless.map { "etcd on \(shown($0)) has no leader, so the cluster has no quorum" }
      + parkedPaths.map {
        "\(shown($0)) is parked outside the folder of manifests, so its pod does not run"
      }
  }
}
