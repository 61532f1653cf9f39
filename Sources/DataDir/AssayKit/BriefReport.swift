internal import ByteCoding
internal import DataDirCheck
internal import DataDirComparison
internal import DataDirReading
internal import Findings
internal import Histories
internal import SystemIO

/// The report on one screen: what has happened, what a repair loses, and one command.
///
/// > Source: verify.md, "Text form".
struct BriefReport {
  /// How much the operator needs some lines; those that matter least go until the rest fits.
  private enum Need: Comparable {
    case detail, finding, cause, warning, always
  }

  private typealias Part = (need: Need, lines: [String])

  /// Indentation of a line that goes on; two spaces would look like a command.
  private static let margin = "    "
  /// Losses are listed up to this number, and so are the commands that a person must run.
  private static let listedCountMax = 3

  private let result: Verification
  private let form: ReportForm

  private var plan: RecoveryPlan { result.plan }
  private var hasSteps: Bool { !plan.options.isEmpty }

  init(_ result: Verification, _ form: ReportForm) { (self.result, self.form) = (result, form) }

  /// At most 15 lines for one path, and 30 for several.
  var lines: [String] {
    let limit = result.reports.count + result.gaps.empty.count > 1 ? 30 : 15
    var sections = [headline, result.reports.count == 1 ? onePath : severalPaths, advice, commands]
    var hasMoreWarnings = false
    func joined() -> [String] {
      let texts = sections.map { $0.flatMap(\.lines) }.filter { !$0.isEmpty }
      return Array(texts.joined(separator: [""])) + lastLines(hasMoreWarnings)
    }
    while joined().count > limit, let least = sections.joined().map(\.need).min(), least < .always,
      let section = sections.lastIndex(where: { $0.contains { $0.need == least } }),
      let position = sections[section].lastIndex(where: { $0.need == least })
    {
      sections[section].remove(at: position)
      hasMoreWarnings = hasMoreWarnings || least == .warning
    }
    return joined()
  }

  private func wrapped(_ text: String) -> [String] { form.wrap(text, after: "", then: Self.margin) }

  // MARK: What has happened

  private var headline: [Part] {
    let texts =
      [result.headline].compactMap { $0 } + result.unfinished.filter { $0 != result.headline }
    return texts.enumerated().map {
      ($0 == 0 ? .always : .warning, [form.paint($1, result.worstSeverity)])
    }
  }

  private var onePath: [Part] {
    let report = result.reports[0]
    return [(hasSteps ? .finding : .always, [report.identity])] + findings(of: report)
      + report.digests.map { (.cause, wrapped($0.text)) }
      + (hasSteps ? [] : [(.cause, [report.coverage])])
  }

  /// A line for each cause; without steps also what follows from it, and what helps.
  private func findings(of report: TargetReport) -> [Part] {
    report.groups.prefix(result.reports.count > 1 ? 2 : 4).enumerated().flatMap {
      position,
      group -> [Part] in
      let (finding, line) = (group.first, group.firstLine(form))
      guard finding.severity > .notice || finding.refusal != nil else { return [(.detail, [line])] }
      let need: Need = position == 0 ? .cause : .finding
      guard !hasSteps else { return [(need, [line])] }
      let help = group.remark("repair: \(finding.repairText)", form)
      return [
        (position == 0 && result.reports.count == 1 ? .always : need, [line]),
        (position == 0 ? .finding : .detail, group.remark(finding.consequence, form)),
        (
          position > 0
            ? .detail : finding.refusal != nil && result.reports.count == 1 ? .warning : .finding,
          help
        ),
      ]
    }
  }

  private var severalPaths: [Part] {
    // Of a folder of backups, only those with a finding get a line.
    let isMany = result.reports.count > 8
    let (listed, rest) = (
      result.reports.filter { !isMany || $0.kind == .dataDir || !$0.findings.isEmpty },
      result.reports.count { isMany && $0.kind != .dataDir && $0.findings.isEmpty }
    )
    var parts: [Part] = listed.flatMap { report -> [Part] in
      let verdict = form.paint(report.groups.verdictText, report.groups.first?.first.severity)
      let need: Need = report.verdict == .errors ? .warning : .cause
      let name = shown(report.path)
      return [
        (need, ["\(name): \(verdict)" + (report.identity == name ? "" : "; " + report.identity)])
      ]
        + findings(of: report)
        + report.digests.map { (.detail, wrapped($0.text)) }
    }
    if rest > 0 { parts.append((.always, ["\(counted(rest, "more path")): clean"])) }
    if result.histories?.hasFork == true || result.comparison?.isUndecided != true {
      parts += (result.histories?.lines ?? []).map { (.finding, [$0]) }
    }
    guard let comparison = result.comparison else { return parts }
    parts += comparison.rowText.map { [(.detail, wrapped("rows: " + $0))] } ?? []
    for group in comparison.findings.map({ FindingGroup(causes: [$0]) }) {
      parts.append((.cause, [group.firstLine(form)]))
      if !hasSteps { parts.append((.detail, group.remark(group.first.consequence, form))) }
    }
    for history in comparison.histories {
      parts += [
        (.cause, wrapped(history.text)),
        (.finding, history.keyLines.prefix(3).map { Self.margin + $0 }),
      ]
    }
    return parts
  }

  // MARK: What to do

  private var advice: [Part] {
    guard hasSteps else { return [] }
    var parts: [Part] = []
    if plan.isConflict {
      parts.append((.always, ["Decide which history to keep, and start no member before."]))
    } else {
      let option = plan.options[0]
      let isRebuilt =
        [.rebuild, .restore].contains(plan.way)
        && result.reports.count { $0.kind == .dataDir } + result.gaps.empty.count > 1
      let title = "Plan\(option.grade.map { " (\($0.text))" } ?? ""): \(option.title)"
      parts.append((.always, [title + (isRebuilt ? "; start no member before" : "")]))
      let losses = option.lossTexts
      parts += losses.prefix(Self.listedCountMax).map { (.always, [Self.margin + "LOSES " + $0]) }
      if case let count = losses.count - Self.listedCountMax, count > 0 {
        parts.append((.always, [Self.margin + "and \(count) more, which -v lists"]))
      }
      parts += option.cautions.map { (.warning, wrapped($0 + ".")) }
    }
    let warnings = plan.way == .prepare && !plan.summary.isEmpty ? [plan.summary] : plan.warnings
    return parts + warnings.map { (.warning, wrapped($0)) }
  }

  private var commands: [Part] {
    let isPiped = result.reports.contains { SequentialInput.isPipe($0.path) }
    return plan.options.enumerated().flatMap { position, option -> [Part] in
      let command = isPiped ? nil : result.command(forOption: position)
      guard position > 0 || plan.isConflict else {
        guard !isPiped else {
          return [(.always, ["A pipe is read once: for the command, verify the input as a file."])]
        }
        let steps = option.steps.count <= Self.listedCountMax ? option.steps.map(\.pastedText) : []
        let lines = (command.map { [$0.text] } ?? steps).map { "  " + $0 }
        return [(.always, lines.isEmpty ? ["-v prints the steps, which need you"] : lines)]
      }
      let losses = option.lossTexts
      let loss = losses.first.map {
        "; loses \($0)" + (losses.count > 1 ? ", and \(losses.count - 1) more" : "")
      }
      let need: Need = position < 2 ? .always : .warning
      guard plan.isConflict else {
        let fit =
          option.suitsKubernetes && !plan.options[0].suitsKubernetes
          ? ", which suits Kubernetes" : ""
        return [
          (
            need,
            [
              "Or \(option.isRunnable ? "add --option" : "take option") \(position + 1)\(fit): \(option.title)\(loss ?? "")"
            ]
          )
        ]
      }
      return [
        (
          need,
          ["Option \(position + 1): \(option.title)\(loss ?? "")"]
            + (command.map { ["  " + $0.text] } ?? [])
        )
      ]
    }
  }

  /// The verdict; without steps, it leads on.
  private func lastLines(_ hasMoreWarnings: Bool) -> [String] {
    let ofComparison = result.comparison?.findings.map { FindingGroup(causes: [$0]) } ?? []
    let groups = result.reports.flatMap(\.groups) + ofComparison
    let isClean = groups.isEmpty && result.unfinished.isEmpty && result.failures.isEmpty
    let verdict = form.paint(
      groups.isEmpty && !isClean ? "not ready" : groups.verdictText,
      result.worstSeverity
    )
    if hasSteps {
      let first =
        hasMoreWarnings
        ? "read -v first, which has more warnings" : "-v shows the findings in full, and the steps"
      return ["", "\(verdict); \(first)"]
    }
    guard plan.summary.isEmpty else {
      return [verdict, form.paint(plan.summary, result.worstSeverity)]
    }
    if result.reports.count == 1, result.unfinished.isEmpty {
      return [result.reports[0].lastLine(form)]
    }
    return [
      result.comparison.flatMap { result.worstSeverity == .error ? nil : $0.lastLine(form) }
        ?? verdict
    ]
  }
}
