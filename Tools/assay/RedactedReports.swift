internal import DataDirCheck
internal import DataDirReading
internal import Replay

extension Option {
  /// `--redact`, for output that is shared; it sets ``Output/redaction``.
  static let redact = Option.flag("redact", "write digests instead of keys and values")
}

extension Redaction {
  /// Findings outside the rows that quote bytes: keys out of order, v2 paths, foreign files.
  private static let quotingIDs = ["B6", "S2", "D7"]
  /// Findings about rows and members that have only indexes, revisions, ids and URLs.
  private static let numericIDs = ["C1", "C5", "C8", "C9", "M5"]

  /// Redacts a finding; what was observed remains only if it cannot quote a key or value.
  func finding(_ finding: Finding) -> Finding {
    if self == .off { return finding }
    var copy = finding
    copy.place.key = finding.place.key.map(path)
    // A script for `bolt exec` names the key that it deletes.
    if finding.steps.contains(where: { $0.command.contains("bolt exec") }) { copy.steps = [] }
    let problem = finding.problem
    if Self.numericIDs.contains(problem.id) { return copy }
    let isAboutRows = finding.place.key != nil || [.mvcc, .cross, .members].contains(problem.layer)
    if isAboutRows || Self.quotingIDs.contains(problem.id) {
      copy.observed = message(finding.observed)
      copy.expected = message(finding.expected)
      copy.consequence = problem.consequence
    }
    return copy
  }

  /// Redacts the findings of a report.
  func report(_ report: TargetReport) -> TargetReport {
    var copy = report
    copy.revise { $0 = finding($0) }
    return copy
  }

  /// Redacts a comparison of members.
  func comparison(_ report: MembersReport) -> MembersReport {
    var copy = report
    copy.findings = report.findings.map(finding)
    if var first = report.firstDivergence {
      first.key = path(first.key)
      first.request = first.request.map(message)
      first.proof = first.proof.map(message)
      for place in first.holdings.indices {
        first.holdings[place].text = message(first.holdings[place].text)
      }
      copy.firstDivergence = first
    }
    return copy
  }

  /// Redacts a row that differs from the log.
  func difference(_ difference: ReplayDifference) -> ReplayDifference {
    var copy = difference
    copy.key = path(difference.key)
    copy.observed = message(difference.observed)
    copy.expected = message(difference.expected)
    copy.request = difference.request.map(message)
    return copy
  }
}
