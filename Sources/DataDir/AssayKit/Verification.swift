package import ByteCoding
package import DataDirCheck
package import DataDirComparison
internal import DataDirReading
package import Findings
package import Histories

/// What ``Assay/verify(_:walDirectory:deployment:replays:redacts:)`` has found.
public struct Verification: Sendable {
  /// One thing that is wrong, or worth knowing.
  public struct Issue: Equatable, Sendable {
    /// How serious an issue is.
    public enum Level: Comparable, Sendable {
      /// Worth knowing.
      case notice
      /// The server runs; something is wrong or at risk.
      case warning
      /// The server refuses, panics, serves wrong data, or data is lost.
      case error
    }

    /// Stable name of the problem, such as `wal.torn-tail`.
    public let name: String
    /// Stable id of its family, such as `W8`.
    public let id: String
    /// The problem in a few words; the wording may change.
    public let title: String
    /// How serious it is here.
    public let level: Level
    /// The path that was verified; nil if the issue lies between members.
    public let path: String?
    /// File, page, entry or key, as text.
    public let place: String
  }

  /// The report on each path that could be read.
  package var reports: [TargetReport]
  /// The comparison of the members; nil with fewer than two.
  package var comparison: MembersReport?
  /// How every two paths are related; nil with fewer than two.
  package var histories: SourcePairs?
  /// The figures of each path that could be read.
  public internal(set) var targets: [Target] = []
  /// What was left out of folders of sources, or is not known of the deployment; a line for each.
  public internal(set) var remarks: [String] = []
  /// What was chosen for the caller, such as the newest backup of a folder; a line for each.
  public internal(set) var notes: [String] = []
  /// Why paths could not be read, a line for each.
  public internal(set) var failures: [String] = []
  /// The limits that a path exceeds; nil if none was set.
  public internal(set) var exceededLimits: [ExceededLimit]?
  /// The folders that were named, by the only directory or backup in each.
  var namedPaths: [String: String] = [:]
  /// The named paths on which there is no report.
  var gaps = PathGaps()
  /// What to do about all paths.
  package var plan = RecoveryPlan(.keep, "")

  /// What interrupted runs have left.
  var work = UnfinishedWork()
  /// `assay recover` with the same paths and options; nil if they were not named.
  package var recoverCommand: ShellCommand?

  /// Gathers reports that are not compared.
  init(_ reports: [TargetReport]) { self.reports = reports }

  /// Gives the check of one part its first line, and steps that lead to a check of all parts.
  package init(ofPart report: TargetReport) throws {
    var setting = Recovery.Setting()
    setting.isPartial = true
    let recovery = try Recovery(of: [report], setting)
    self.init(recovery.reports)
    plan = recovery.plan
  }

  /// Creates the result of a verification that could not begin.
  package init(failure: String) { (reports, failures) = ([], [failure]) }

  /// Whether every path could be read, no issue is an error, and nothing is unfinished.
  public var isSound: Bool { failures.isEmpty && worstSeverity != .error }

  /// What an interrupted recovery or replacement has left, a sentence each.
  public var unfinished: [String] { work.sentences }

  /// The commands that are recommended, in the order to run them, quoted for a shell.
  public var commands: [String] { plan.isConflict ? [] : plan.steps.map(\.command.text) }

  /// The issues of each path, then those between members.
  public var issues: [Issue] {
    reports.flatMap { report in report.findings.map { Issue($0, path: report.path) } }
      + (comparison?.findings ?? []).map { Issue($0, path: nil) }
  }

  /// What the worst finding of all paths means; nil if nothing needs to be done.
  public var headline: String? {
    if let split = comparison.flatMap({ SplitCluster.verdict($0, histories) }) { return split }
    let hit = reports.filter { $0.impact != nil }
      .ordered { $0.verdict == .errors && $1.verdict != .errors }
    guard let worst = hit.first, let impact = worst.impact else {
      return comparison?.findings.first { $0.severity == .error }?.problem.title ?? unfinished.first
    }
    guard reports.count > 1 else { return impact.text }
    let isLossy = plan.steps.contains { $0.losses.contains(where: \.isCertain) }
    let others = hit.dropFirst().map { shown($0.path) }
    return "\(shown(worst.path)): \(impact.text)"
      + (impact.outlook == .mended && isLossy ? " of this member, but the plan for all does" : "")
      + (others.isEmpty ? "" : "; see also \(listed(others))")
  }

  /// The report as `assay verify` prints it.
  public var briefText: String { briefLines(ReportForm()).map { $0 + "\n" }.joined() }

  /// The report as `assay verify -v` prints it.
  public var text: String { lines(ReportForm()).map { $0 + "\n" }.joined() }

  /// The report as `assay verify -w json` prints it, with all facts and forecasts.
  public var json: String {
    var writer = JSONWriter()
    write(to: &writer)
    return String(decoding: writer.bytes, as: UTF8.self)
  }
}

extension Verification {
  /// The severity of the worst finding; nil without findings.
  package var worstSeverity: Severity? {
    guard unfinished.isEmpty else { return .error }
    return (reports.flatMap(\.findings) + (comparison?.findings ?? [])).map(\.severity).max()
  }

  /// The files with which `assay recover` has marked the data directories.
  package var recoveryMarks: [String] { work.marks }

  /// Reports an outage if a running member has no leader; the files cannot show that.
  ///
  /// - Parameter hasLeader: Asks a member; nil without an answer. It is not called if the report has
  ///   an error or a plan.
  package mutating func checkLeaders(_ hasLeader: (RunningServer) -> Bool?) {
    guard isSound, plan.options.isEmpty else { return }
    let answers = work.running.map { (path: $0.path, hasLeader: hasLeader($0)) }
    work.leaderless = answers.filter { $0.hasLeader == false }.map(\.path)
    for position in reports.indices
    where reports[position].isRunning && reports[position].parts?.needsOthers == true
      && !answers.contains(where: { $0.path == reports[position].path && $0.hasLeader != nil })
    {
      reports[position].addUnproven("whether it has a leader: it could not be asked")
    }
    guard !work.leaderless.isEmpty else { return }
    plan.summary =
      "Start the other members, and check that they reach each other. If they do not start, verify "
      + "all members together; if they are lost for good, add --alone."
  }

  /// Whether a path could not be read that is no empty data directory, so that it may have more data.
  package var hasUnreadPath: Bool { failures.count > Set(gaps.empty + gaps.setAside).count }

  /// Returns the one command that carries out an option of the plan; nil if there is none.
  func command(forOption position: Int) -> ShellCommand? {
    let option = plan.options[position]
    guard option.isRunnable, let recoverCommand else {
      return option.steps.count == 1 ? option.steps[0].command : nil
    }
    return recoverCommand.adding(
      position > 0 || plan.isConflict ? ["--option", "\(position + 1)"] : []
    )
    .adding(option.losses.isEmpty ? [] : ["--accept-loss"])
  }

  /// Returns the short text form, as lines without line ends.
  package func briefLines(_ form: ReportForm) -> [String] {
    guard !work.marks.isEmpty, let recoverCommand else { return planLines(form) }
    // Halfway through a recovery, the files look worse than they are.
    return [
      form.paint(unfinished[0], .error), "", "  " + recoverCommand.text, "",
      "that goes on where it has stopped",
    ]
  }

  /// Returns the same with the plan, also during a recovery.
  package func planLines(_ form: ReportForm) -> [String] { BriefReport(self, form).lines }

  /// Adds a failure for each digest that fits no path, unless an error says more.
  mutating func refuseUnfit(_ digests: [String]) {
    for path in digests where !reports.isEmpty && worstSeverity != .error {
      let uses = reports.flatMap(\.digests).filter { $0.path == path }
      guard uses.allSatisfy({ $0.doubt != nil }) else { continue }
      let reason = uses.first?.doubt ?? "no path has a database to compare it with"
      failures.append(
        "\(shown(path)): \(reason); if you expect that, delete it and write a new one"
      )
    }
  }

  /// Returns the text form.
  ///
  /// - Parameters:
  ///   - form: Width, colors and level of detail.
  ///   - layout: Makes the lines of one report.
  /// - Returns: Lines without line ends.
  package func lines(
    _ form: ReportForm,
    each layout: (TargetReport, ReportForm) -> [String] = { $0.lines($1) }
  ) -> [String] {
    var form = form
    let options = plan.lines(form) + (plan.options.isEmpty ? [] : [""])
    let next =
      plan.options.isEmpty
      ? nil
      : plan.isConflict
        ? "choose the history to keep above"
        : "next: "
          + (command(forOption: 0) ?? plan.steps.first { !$0.purpose.stopsServer }?.command ?? [])
          .text
    // A plan for one path stands before the last line of its report, which has the next command.
    let isInside = reports.count == 1 && next != nil
    if isInside {
      (form.planLines, form.next) = (options + (plan.summary.isEmpty ? [] : [plan.summary]), next)
    }
    var parts = reports.map { report in
      var form = form
      if next != nil, report.kind == .dataDir || !reports.contains(where: { $0.kind == .dataDir }) {
        form.isPlanned = { $0.severity == .error || $0.isRepairable || !$0.steps.isEmpty }
      }
      return (reports.count > 1 ? [shown(report.path) + ":"] : []) + layout(report, form)
    }
    if !unfinished.isEmpty { parts.insert(unfinished.map { form.paint($0, .error) }, at: 0) }
    if reports.count > 1, let headline {
      parts.insert([form.paint(headline, worstSeverity)], at: 0)
      // Otherwise the last line would be the verdict on the last path alone.
      if comparison == nil, reports.last?.impact == nil { parts.append(parts[0]) }
    }
    let compared = comparison.map {
      $0.lines(form) + (plan.summary.isEmpty ? [$0.lastLine(form)] : [])
    }
    let all = Array(
      (parts + [histories?.lines, compared].compactMap { $0 }).joined(separator: [""])
    )
    let summary = plan.summary.isEmpty ? [] : [form.paint(plan.summary, worstSeverity)]
    let advice = plan.isConflict ? [] : [next].compactMap { $0 }
    return isInside ? all : Array((all + options + advice + summary).drop(while: \.isEmpty))
  }

  /// Writes the JSON form.
  ///
  /// > Source: verify.md, "JSON form".
  package func write(to writer: inout JSONWriter) {
    writer.beginObject()
    writer.field("schema", 2)
    writer.field("tool", "assay")
    writer.field("version", Version.current)
    writer.field("summary", headline)
    writer.values("targets", reports) { $1.write(to: &$0) }
    if let histories {
      writer.key("histories")
      histories.write(to: &writer)
    }
    if let comparison {
      writer.key("comparison")
      comparison.write(to: &writer)
    }
    writer.key("plan")
    plan.write(to: &writer)
    if !unfinished.isEmpty { writer.strings("unfinished", unfinished) }
    if !failures.isEmpty { writer.strings("failures", failures) }
    if let exceeded = exceededLimits {
      writer.objects("exceeded", exceeded) { $1.writeFields(to: &$0) }
    }
    writer.endObject()
  }
}

extension Verification.Issue {
  fileprivate init(_ finding: Finding, path: String?) {
    (name, id, title) = (finding.problem.name, finding.problem.id, finding.problem.title)
    level =
      switch finding.severity {
      case .notice: .notice
      case .warning: .warning
      case .error: .error
      }
    self.path = path
    place = finding.place.text

  }
}
