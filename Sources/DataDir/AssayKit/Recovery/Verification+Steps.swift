internal import ByteCoding
package import DataDirCheck
internal import DataDirComparison
internal import DataDirReading
internal import Findings
internal import SchemaFormat

extension Verification {
  /// Gives the check of one part its first line, and steps that lead to a check of all parts.
  package init(ofPart report: TargetReport) throws {
    var setting = Recovery.Setting()
    setting.isPartial = true
    self.init(try Recovery(of: [report], setting).reports)
    complete(Supervision()) { _ in nil }
  }

  /// Fits the steps of the recovery to the supervisor, and sets the first lines.
  ///
  /// - Parameters:
  ///   - supervision: What starts the members.
  ///   - hosts: How other hosts are reached.
  ///   - unpacking: Returns the steps that make plain files of a path; nil if it has plain files.
  mutating func complete(
    _ supervision: Supervision,
    hosts: OtherHosts = OtherHosts(),
    unpacking: (String) -> [RecoveryStep]?
  ) {
    func fitted(_ steps: [RecoveryStep], in root: String?, of path: String? = nil) -> [RecoveryStep]
    {
      let used = steps.filter(\.purpose.needsPlainFiles).compactMap { $0.directory ?? root ?? path }
      return used.lazy.compactMap(unpacking).first
        ?? supervision.steps(steps, in: root).map { hosts.fitted($0, of: root) }
    }
    let generic = comparison?.plan?.steps ?? []
    var common = fitted(generic, in: nil)
    // Steps cannot change an archive. Unpack all members, because the plan depends on all of them.
    if generic.contains(where: {
      $0.purpose.needsPlainFiles && $0.directory.flatMap(unpacking) != nil
    }) {
      common = reports.filter { $0.kind == .dataDir }.compactMap { unpacking($0.path) }.joined()
        .reduce(into: []) { if !$0.contains($1) { $0.append($1) } }
      comparison?.plan?.summary =
        "The plan needs plain directories: unpack all members, then verify them together, with the "
        + "backups, for its steps."
    }
    comparison?.plan?.steps = common
    for place in reports.indices {
      let (parts, path) = (reports[place].parts, reports[place].path)
      let mayHaveLog = parts?.wal == nil && parts?.layout.kind == .dataDir && !supervision.knowsLog
      reports[place].describe()
      reports[place].revise { finding in
        let takesCommon = finding.steps == generic
        finding.steps =
          takesCommon ? common : fitted(finding.steps, in: parts?.layout.rootPath, of: path)
        if mayHaveLog, !takesCommon, !finding.steps.isEmpty {
          finding.steps[0].hints.append(.unlessLogIsElsewhere)
        }
      }
      reports[place].wayOut = fitted(reports[place].wayOut, in: parts?.layout.rootPath)
    }
  }

  /// What the worst finding of all paths means; nil if nothing needs to be done.
  public var headline: String? {
    let hit = reports.filter { $0.impact != nil }
      .ordered { $0.verdict == .errors && $1.verdict != .errors }
    guard let worst = hit.first, let impact = worst.impact else {
      let problem = comparison?.findings.first { $0.severity == .error }?.problem
      guard problem == .rowsDiffer, let comparison, comparison.isUndecided, !comparison.isOneHistory
      else { return problem?.title }
      return
        "the files have \(comparison.histories.count) different histories; decide which to keep"
    }
    guard reports.count > 1 else { return impact.text }
    let isLossy =
      comparison?.plan?.steps.contains { $0.losses.contains(where: \.isCertain) } == true
    let others = hit.dropFirst().map { shown($0.path) }
    return "\(shown(worst.path)): \(impact.text)"
      + (impact.outlook == .mended && isLossy ? " of this member, but the plan for all does" : "")
      + (others.isEmpty ? "" : "; see also \(listed(others))")
  }
}
