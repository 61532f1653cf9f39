internal import EtcdMessages
internal import SchemaFormat

/// Data that is missing or wrong after the server has started.
extension StartSequence {
  /// Returns what the server does wrong, as a clause that follows "the server"; nil if nothing.
  func lostContent(_ log: LogAtStart, consistentIndex: UInt64) -> String? {
    guard release.line > .v2_3 else { return nil }
    if parts.backend == nil, log.start.index == 0, isRestored {
      return "lacks the rows of the backup that the member was restored from: no entry made them"
    }
    if let revision = strayRevision {
      return "continues from wrong revision \(revision), read from a key that is not a row"
    }
    if let index = repeatedFrom(log, consistentIndex) {
      return "applies the entries after \(index) again, although their rows exist"
    }
    return
      findings
      .filter { $0.severity == .error && !$0.isAboutStart && !$0.isOne(of: [.alarmActive]) }
      .min { $0.problem.role.stage < $1.problem.role.stage }
      .map { finding in
        isInLastSegment(finding)
          ? "lacks what its log held after entry \(log.lastIndex)"
          : "runs on damaged data: \(finding.problem.title)"
      }
  }

  /// Whether a finding is about damage to the segment at whose end the server continues the log.
  private func isInLastSegment(_ finding: Finding) -> Bool {
    guard finding.isAboutReading, let last = parts.wal?.segments.last else { return false }
    return finding.place.file?.hasSuffix(last.name) == true
  }

  /// Whether the log has the snapshot record of a restore; it has term 1, which no election has.
  private var isRestored: Bool {
    parts.wal?.snapshots.contains { $0.snapshot.index > 0 && $0.snapshot.term <= 1 } ?? false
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
