internal import ByteCoding
internal import DataDirCheck
internal import DataDirComparison
internal import DataDirReading
internal import Findings
internal import SchemaFormat

extension Verification {
  /// Returns the result of a check with its first line, and with steps that stop etcd first.
  package var completed: Verification {
    var result = self
    result.complete(Supervision()) { _ in nil }
    return result
  }

  /// Gives all findings that ask for a recovery the same steps, and fits them to the supervisor.
  ///
  /// - Parameters:
  ///   - supervision: What starts the members.
  ///   - unpacking: Returns the steps that make plain files of a path; nil if it has plain files.
  mutating func complete(_ supervision: Supervision, unpacking: (String) -> [RecoveryStep]?) {
    func fitted(_ steps: [RecoveryStep], in root: String?) -> [RecoveryStep] {
      let changed = steps.filter(\.purpose.changesMember).compactMap { $0.directory ?? root }
      return changed.lazy.compactMap(unpacking).first ?? supervision.steps(steps, in: root)
    }
    let common = fitted(comparison?.plan?.steps ?? [], in: nil)
    comparison?.plan?.steps = common
    for place in reports.indices {
      let parts = reports[place].parts
      let mayHaveLog = parts?.wal == nil && parts?.layout.kind == .dataDir && !supervision.knowsLog
      reports[place].describe()
      let isRecovered = common.contains {
        $0.directory != nil && $0.directory == parts?.layout.rootPath
      }
      reports[place].revise { finding in
        let takesCommon = isRecovered && finding.asksForRecovery
        finding.steps = takesCommon ? common : fitted(finding.steps, in: parts?.layout.rootPath)
        if mayHaveLog, !takesCommon, !finding.steps.isEmpty {
          finding.steps[0].hints.append(.unlessLogIsElsewhere)
        }
      }
      reports[place].wayOut = fitted(reports[place].wayOut, in: parts?.layout.rootPath)
    }
  }

  /// What the worst finding of all paths means; nil if nothing needs to be done.
  package var headline: String? {
    let hit = reports.filter { $0.impact != nil }
      .ordered { $0.verdict == .errors && $1.verdict != .errors }
    guard let worst = hit.first, let impact = worst.impact else {
      return comparison?.findings.first { $0.severity == .error }?.problem.title
    }
    guard reports.count > 1 else { return impact.text }
    let others = hit.dropFirst().map { shown($0.path) }
    return "\(shown(worst.path)): \(impact.text)"
      + (others.isEmpty ? "" : "; see also \(listed(others))")
  }
}
