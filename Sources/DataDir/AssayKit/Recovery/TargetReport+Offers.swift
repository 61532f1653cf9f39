internal import DataDirCheck
internal import DataDirComparison
internal import Findings

// Attaches the steps of a ``Recovery`` to the findings of a report.

extension Finding {
  /// Whether the files of the member must change, and no step does that yet.
  ///
  /// The steps for a torn copy and for a leftover term are the second best.
  var asksForRecovery: Bool {
    (isRepairable || severity == .error && has(.spoilsDatabase))
      && (steps.isEmpty || isOne(of: [.tornCopy, .termLeftover]))
  }
}

extension TargetReport {
  /// Findings that ask for something first that no repair does, such as to stop a running server.
  var firstThings: [Finding] {
    findings.filter { finding in
      finding.isOne(of: [.inUse, .changing, .brokenLogLink])
        || finding.severity == .error && finding.has(.hasOwnSteps) && !finding.asksForRecovery
    }
  }

  var isDiskFull: Bool { findings.contains { $0.problem == .diskFull } }

  /// Whether a repair of another path can take rows from it, without fetching all of its files.
  var givesRows: Bool { origin.map { $0.isConnected && verdict != .errors } ?? true }

  /// Sets the steps of the findings that need a recovery.
  mutating func offer(_ steps: [RecoveryStep]) {
    revise { if $0.asksForRecovery { $0.steps = steps } }
  }

  /// Replaces the steps of the findings with those of the cluster's recovery plan.
  mutating func follow(_ plan: RecoveryPlan, fate: RecoveryPlan.Fate, mustChoose: Bool) {
    let isChanged = [.repaired, .replaced].contains(fate)
    revise { finding in
      let setsAside = finding.steps.contains(where: \.purpose.setsAside)
      let isMended = isChanged && finding.severity == .error
      guard isMended || finding.asksForRecovery || setsAside && mustChoose else { return }
      if isChanged || setsAside { finding.steps = isChanged ? plan.steps : [] }
      finding.refusal = finding.refusal ?? "see the last line, about all paths"
    }
  }

  /// Tells the findings that ask for a recovery why the planner has refused one, if it has.
  mutating func explainRefusal(of prospect: RepairProspect) {
    guard let refusal = prospect.refusal else { return }
    let text = "not possible\(origin == nil ? "" : " on its host alone"), because \(refusal)"
    revise { if $0.asksForRecovery { $0.refusal = text } }
  }

  /// Copies the recovery steps of each finding to the findings that it causes.
  mutating func passStepsToConsequences() {
    var steps = zip(findings, findings.causes).map { own, cause in
      cause.map { findings[$0].steps } ?? own.steps
    }[...]
    revise { $0.steps = steps.removeFirst() }
  }
}
