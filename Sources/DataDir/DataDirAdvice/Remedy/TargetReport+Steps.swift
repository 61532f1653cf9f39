internal import DataDirCheck
internal import Findings

extension RecoveryFacts {
  /// Commands of the first procedure that applies; empty if none does.
  func steps(for finding: Finding) -> [RecoveryStep] {
    for procedure in finding.procedures {
      if let steps = steps(of: procedure, for: finding) { return steps }
    }
    return []
  }

  private func steps(of procedure: Procedure, for finding: Finding) -> [RecoveryStep]? {
    switch procedure {
    case .cutTail: cutTail
    case .continueFromDatabase: continueFromDatabase
    case .setSegmentsAside: setSegmentsAside
    case .rebuildDatabase: rebuildDatabase
    case .restoreFromDatabase: restoreFromDatabase
    case .startAnew: startAnew
    case .replaceMember: replaceMember
    case .addAgain: addAgain
    case .makeSpace: makeSpace
    case .defragment: defragment
    case .setSnapshotAside: setAside(finding.place)
    case .deleteFromDatabase: delete(finding)
    case .restoreBackup: restoreBackup
    case .startCopy: startCopy
    case .dropAbsentVoters: dropAbsentVoters
    case .restoreCopy: restoreCopy
    case .fillBackup: fillBackup
    }
  }
}

extension TargetReport {
  /// Sets the recovery steps of every finding.
  ///
  /// A finding that follows from another one gets the steps of its cause. Must be called whenever
  /// findings were added.
  package mutating func addSteps() {
    guard let parts else { return }
    let site = RecoveryFacts(parts, findings: findings)
    let causes = findings.causes
    var steps = findings.map { finding in
      // Findings about the file itself already have their steps.
      let hasOwn = finding.has(.hasOwnSteps)
      if hasOwn, !finding.steps.isEmpty || finding.problem != .otherFormat {
        return finding.steps
      }
      let found = site.steps(for: finding)
      return found.isEmpty && finding.problem == .tornCopy ? finding.steps : found
    }
    for (index, cause) in causes.enumerated() {
      if let cause, steps[index] != steps[cause] { steps[index] = steps[cause] }
    }
    setSteps(steps)
  }
}
