internal import DataDirCheck
internal import DataDirComparison
package import DataDirReading
internal import Findings

extension Verification {
  /// Returns the result with digests in the place of all that may hold a part of a key or value.
  package func redacted(_ redaction: Redaction) -> Verification {
    var copy = self
    for position in reports.indices where redaction == .on {
      copy.reports[position].revise { $0 = redaction.finding($0) }
      copy.reports[position].impact?.example = nil
    }
    if redaction == .on {
      copy.plan.options.removeAll { $0.steps.contains(where: \.namesKey) }
    }
    copy.comparison = comparison.map(redaction.comparison)
    return copy
  }
}

extension Redaction {
  /// Redacts a comparison of members.
  fileprivate func comparison(_ report: MembersReport) -> MembersReport {
    var copy = report
    copy.findings = report.findings.map(finding)
    for position in report.histories.indices {
      copy.histories[position].ownKeys = report.histories[position].ownKeys?.map(key)
      copy.histories[position].deletedKeys = report.histories[position].deletedKeys.map(key)
    }
    for position in report.members.indices {
      copy.members[position].ownKeys = report.members[position].ownKeys.map(key)
    }
    if var first = report.firstDivergence {
      first.key = path(first.key)
      first.request = first.request.map(message)
      first.proof = first.proof.map(message)
      for position in first.holdings.indices {
        first.holdings[position].text = message(first.holdings[position].text)
      }
      copy.firstDivergence = first
    }
    return copy
  }
}
