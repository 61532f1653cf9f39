internal import DataDirCheck
internal import DataDirReading
internal import Environment
internal import SystemIO

/// Output of the verbs that check files.
extension Output {
  /// Writes reports in an output format.
  ///
  /// - Returns: ``ExitStatus/errorsFound`` if a finding is at least as severe as `threshold`.
  func show(
    _ reports: [TargetReport],
    comparison: MembersReport? = nil,
    _ writeOut: OutputFormat,
    failOn threshold: Severity = .error,
    listsAll: Bool = false
  ) -> ExitStatus {
    if writeOut == .json {
      json {
        TargetReport.write(reports, comparison: comparison, version: Version.current, to: &$0)
      }
    } else {
      for (place, report) in reports.enumerated() {
        if place > 0 { line("") }
        if reports.count > 1 { line("\(report.path):") }
        let form = form(listsAll: listsAll)
        if writeOut == .table { showTable(report, form) }
        if writeOut == .simple { for text in report.lines(form) { line(text) } }
      }
    }
    if let comparison, writeOut != .json {
      line("")
      for text in comparison.lines(form(listsAll: listsAll)) { line(text) }
    }
    let findings = reports.flatMap(\.findings) + (comparison?.findings ?? [])
    let worst = findings.map(\.severity).max()
    return (worst.map { $0 >= threshold } ?? false) ? .errorsFound : .clean
  }

  /// Returns the width, the colors and the amount of detail for reports.
  func form(listsAll: Bool = false) -> ReportForm {
    ReportForm(columnCount: columnCount, listsAll: listsAll, paint: paint)
  }

  private func showTable(_ report: TargetReport, _ form: ReportForm) {
    var facts = TextTable([.left("FACT"), .left("VALUE")])
    for (name, value) in report.facts.listed { facts.append([name, value]) }
    for forecast in report.relevantStart.joined { facts.append(["start", forecast.text]) }
    for text in facts.lines(fitting: columnCount) { line(text) }
    line("")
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
      for text in table.lines(fitting: columnCount) { line(text) }
      line("")
    }
    for text in report.unproven {
      for text in form.wrap(text, after: "unproven  ") { line(text) }
    }
    line(report.lastLine(form))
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
      let report = try check(arguments.one(argument), output.progress)
      return output.show(
        [output.redaction.report(report)],
        arguments.writeOut,
        failOn: arguments.failOn,
        listsAll: arguments.has(.listAll)
      )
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
  /// `--all`, which also lists findings that follow from others.
  static let listAll = Option.flag("all", "also list findings that follow from others")
}

extension ParsedArguments {
  /// The severity of `--fail-on`.
  var failOn: Severity { text(.failOn).flatMap(Severity.init) ?? .error }
}
