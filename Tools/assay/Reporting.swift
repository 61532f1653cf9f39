internal import AssayKit
internal import DataDirCheck
internal import DataDirReading
internal import Environment
internal import Findings
internal import SystemIO
internal import Unpacking

/// Output of the verbs that check files.
extension Output {
  /// Writes reports in the format of `-w`.
  ///
  /// - Returns: ``ExitStatus/errorsFound`` if a finding is at least as severe as `--fail-on`.
  func show(_ result: Verification, _ arguments: ParsedArguments, isBrief: Bool = false)
    -> ExitStatus
  {
    let form = form(listsAll: arguments.has(.listAll))
    switch arguments.writeOut {
    case .json: json(result.write)
    case .simple where isBrief && !form.listsAll: for text in result.briefLines(form) { line(text) }
    case .simple: for text in result.lines(form) { line(text) }
    case .table: for text in result.lines(form, each: tableLines) { line(text) }
    }
    return arguments.fails(result) ? .errorsFound : .clean
  }

  /// Returns the width, the colors and the amount of detail for reports.
  func form(listsAll: Bool = false) -> ReportForm {
    ReportForm(columnCount: columnCount, listsAll: listsAll, paint: paint)
  }

  private func tableLines(_ report: TargetReport, _ form: ReportForm) -> [String] {
    var facts = TextTable([.left("FACT"), .left("VALUE")])
    for (name, value) in report.facts.listed { facts.append([name, value]) }
    for forecast in report.relevantStart.joined { facts.append(["start", forecast.text]) }
    var lines =
      (report.impact.map { [$0.text, ""] } ?? []) + facts.lines(fitting: columnCount) + [""]
    if !report.findings.isEmpty {
      var table = TextTable([
        .left("ID"), .left("SEVERITY"), .right("COUNT"), .left("FINDING"), .left("PLACE"),
        .left("OBSERVED"),
      ])
      let findings =
        form.listsAll
        ? report.findings.map { ($0, $0.count) } : report.groups.map { ($0.first, $0.count) }
      for (finding, count) in findings {
        table.append([
          finding.problem.id, finding.severity.rawValue, "\(count)", finding.problem.title,
          finding.place.text, finding.observed,
        ])
      }
      lines += table.lines(fitting: columnCount) + [""]
    }
    lines += report.unproven.flatMap { form.wrap($0, after: "unproven  ") }
    return lines + form.planLines + [report.lastLine(form)]
  }

  /// Returns text in the color of a severity; nil stands for a clean result.
  func paint(_ text: String, _ severity: Severity?) -> String {
    switch severity {
    case .error: painted(text, .red)
    case .warning: painted(text, .yellow)
    case .notice: painted(text, .cyan)
    case nil: painted(text, .green)
    }
  }
}

extension Command {
  /// Declares the verb `check` of a group, which checks one path and shows its findings.
  static func check(
    _ summary: String,
    discussion: String,
    argument: Argument,
    example: Example,
    _ check: @escaping @Sendable (_ path: String, any ProgressSink) throws -> TargetReport
  ) -> Command {
    Command(
      "check",
      summary,
      discussion: discussion,
      arguments: [argument],
      options: [.writeOut, .failOn, .listAll, .redact],
      examples: [example]
    ) { arguments, output in
      let path = arguments.one(argument)
      let report = try frozenFiles.report(path, progress: output.progress) {
        try check(path, output.progress)
      }
      return output.show(try Verification(ofPart: report).redacted(output.redaction), arguments)
    }
  }
}

extension Option {
  /// `--fail-on`, the lowest severity that makes the exit status 4.
  static let failOn = Option.choice(
    "fail-on",
    ["error", "warning", "notice"],
    "lowest severity for exit status 4 (default: error)"
  )
  /// `--redact`, for output that is shared; it sets ``Output/redaction``.
  static let redact = Option.flag("redact", "write digests instead of keys and values")
  /// `-v`, for the whole report.
  static let verbose = Option.flag(
    "verbose",
    shorthand: "v",
    "also show the parts, the evidence, and what is unproven"
  )
  /// `--all`, which also lists findings that follow from others.
  static let listAll = Option.flag("all", "also list findings that follow from others")
}

extension ParsedArguments {
  /// The severity of `--fail-on`.
  var failOn: Severity { text(.failOn).flatMap(Severity.init) ?? .error }

  /// Whether a finding is at least as severe as `--fail-on`.
  func fails(_ result: Verification) -> Bool { result.worstSeverity.map { $0 >= failOn } ?? false }
}
