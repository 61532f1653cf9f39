internal import DataDirCheck
internal import EtcdMessages
internal import Findings
internal import SchemaFormat

/// Data that is missing or wrong after the server has started.
extension StartSequence {
  /// Returns what the server does wrong; nil if nothing.
  func lostContent(_ log: LogAtStart, consistentIndex: UInt64) -> Lack? {
    guard release.line > .v2_3 else { return nil }
    if parts.backend == nil, log.start.index == 0, parts.wal?.isRestored == true {
      return .restoredRows
    }
    if let revision = strayRevision {
      return .wrongRevision(revision)
    }
    if let index = repeatedFrom(log, consistentIndex) {
      return .appliesAgain(after: index)
    }
    return
      findings
      .filter { $0.severity == .error && !$0.mattersOnlyAtStart && !$0.has(.isAlarm) }
      // As far as any file shows, the database has the entries that the truncation removed.
      .filter { $0.problem != .ranOnTruncatedLog }
      .filter { $0.problem != .truncated || consistentIndex <= log.lastIndex }
      .min { $0.problem.evidence.stage < $1.problem.evidence.stage }
      .map { finding in
        isInLastSegment(finding) ? .endOfLog(after: log.lastIndex) : .damagedData(finding.problem)
      }
  }

  /// Whether a finding is about damage to the segment at whose end the server continues the log.
  private func isInLastSegment(_ finding: Finding) -> Bool {
    if finding.problem == .truncated { return true }
    guard finding.has(.stopsReading), let last = parts.wal?.segments.last else { return false }
    return finding.place.file?.hasSuffix(last.name) == true
  }

  /// Index after which the server applies entries whose rows already exist; nil if it does not.
  private func repeatedFrom(_ log: LogAtStart, _ index: UInt64) -> UInt64? {
    guard let backend = parts.backend, backend.rowCount > 0, index < log.lastIndex else {
      return nil
    }
    let isForgotten = findings.contains {
      $0.isOne(of: [.indexMissing, .indexMalformed])
        || ($0.isOne(of: [.termLeftover]) && $0.severity == .error)
    }
    if isForgotten { return index }
    guard release.keepsHigherTerm, let term = backend.term, term > log.state.term else {
      return nil
    }
    return index
  }
}
