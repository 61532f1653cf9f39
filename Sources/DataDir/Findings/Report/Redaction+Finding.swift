package import DataDirReading

extension Redaction {
  /// Redacts a finding; what was observed remains only if it cannot quote a key or value.
  package func finding(_ finding: Finding) -> Finding {
    if self == .off { return finding }
    var copy = finding
    copy.place.key = finding.place.key.map { .words(path($0.description)) }
    if finding.steps.contains(where: \.namesKey) { copy.steps = [] }
    switch finding.problem.redacts {
    case .key: return copy
    case .detailsOfKey where finding.place.key == nil: return copy
    case .detailsOfKey, .details:
      copy.observed = message(finding.observed)
      copy.expected = message(finding.expected)
      copy.consequence = finding.problem.consequence
      return copy
    }
  }
}
