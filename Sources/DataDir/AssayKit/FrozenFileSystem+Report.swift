package import DataDirCheck
internal import DataDirReading
package import Environment
internal import Findings
package import Unpacking

extension FrozenFileSystem {
  /// Checks a path while its files stand still, and says what that leaves out of a running member.
  ///
  /// - Parameters:
  ///   - path: What the check reads through this view.
  ///   - walDirectory: Directory of the WAL, if that lies elsewhere.
  ///   - progress: Receives the number of bytes copied.
  ///   - check: Makes the report.
  /// - Returns: The report.
  /// - Throws: What the check throws, or `FileError` if the files change and cannot be frozen.
  package func report(
    _ path: String,
    walDirectory: String? = nil,
    progress: any ProgressSink,
    _ check: () throws -> TargetReport
  ) throws -> TargetReport {
    var report = try reading(path, walDirectory: walDirectory, progress: progress, check)
    guard let layout = report.parts?.layout, isFrozen(layout) else { return report }
    report = try confirmed(report, of: layout, progress: progress, check)
    let end = report.facts.walLastIndex.map { "entry \($0)" } ?? "the check began"
    report.addUnproven(
      "what the running server wrote after \(end), what it has only in memory, and free pages"
    )
    return report
  }

  /// Returns the report on a later moment, unless that moment has the same errors.
  ///
  /// Early releases of 3.5 make commits whose consistent index does not fit their rows: it can be one
  /// entry ahead (etcd#13766), or behind after a defragmentation (etcd#14685). A kill at that moment
  /// does damage, but the next commit or a stop corrects the index. Real damage stays.
  private func confirmed(
    _ first: TargetReport,
    of layout: DataDirLayout,
    progress: any ProgressSink,
    _ check: () throws -> TargetReport
  ) throws -> TargetReport {
    var report = first
    for _ in 0..<5 where !report.suspects.isEmpty {
      guard try awaitCommit(of: layout) else {
        // An idle server has applied its whole WAL.
        guard let last = report.facts.walLastIndex, report.facts.consistentIndex ?? last < last
        else { break }
        let stopped = try assuming(consistentIndex: last, of: layout) { () -> TargetReport? in
          var next = try check()
          next.addUnproven("the consistent index: the server has a later one than its database")
          return next.suspects.isEmpty ? next : nil
        }
        return stopped ?? report
      }
      do {
        try freeze(layout, progress: progress)
      } catch let error as FileError {
        report.addUnproven("whether a later moment has the same errors: \(error.message)")
        break
      }
      let earlier = report.suspects
      report = try check()
      let isSame = report.suspects.allSatisfy { finding in
        earlier.contains { $0.problem == finding.problem && $0.place == finding.place }
      }
      if isSame { break }
    }
    return report
  }
}

extension TargetReport {
  /// The findings that a wrong consistent index can cause.
  fileprivate var suspects: [Finding] {
    findings.filter { finding in
      let isOfRows = [.mvcc, .cross].contains(finding.problem.layer) && finding.severity == .error
      return isOfRows || finding.has(.foundByReplay) && finding.severity != .notice
    }
  }
}
