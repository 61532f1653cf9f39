internal import ByteCoding
package import DataDirCheck
package import DataDirComparison
package import DataDirReading
package import Environment
package import Findings
package import Histories

/// The result of a verification as one HTML page that needs no other file and no network.
///
/// > Source: verify.md, "HTML form".
package struct ReportPage {
  private let reports: [TargetReport]
  private let comparison: MembersReport?
  private let histories: SourcePairs?
  private let failures: [String]
  private let headline: String?
  private let plan: RecoveryPlan?
  /// Where and when the paths were verified, in words; nil to leave that out.
  package var occasion: String?

  /// Prepares a page.
  ///
  /// - Parameters:
  ///   - reports: One for each path that could be read.
  ///   - comparison: Their comparison as members.
  ///   - plan: What to do about them.
  ///   - histories: How they are related.
  ///   - failures: Why the other paths could not be read.
  ///   - headline: What the worst finding means; nil to name that finding.
  package init(
    _ reports: [TargetReport],
    comparison: MembersReport?,
    plan: RecoveryPlan? = nil,
    histories: SourcePairs? = nil,
    failures: [String] = [],
    headline: String? = nil
  ) {
    self.headline = headline
    self.plan = plan
    self.reports = reports
    self.comparison = comparison
    self.histories = histories
    self.failures = failures
  }

  /// Reads the databases again for the figures, and returns the page in UTF-8.
  ///
  /// - Parameters:
  ///   - files: File system of the reports' paths.
  ///   - redaction: Applies to the prefixes in the figures; the caller redacts the reports.
  ///   - progress: Receives the number of bytes read.
  /// - Returns: The same bytes for the same input.
  /// - Throws: `FileError` if a database cannot be read.
  /// - Complexity: O(*n*) in the bytes of the databases
  package func bytes(
    reading files: any FileSystem,
    redaction: Redaction = .off,
    progress: any ProgressSink = SilentProgress()
  ) throws -> [UInt8] {
    let paths = reports.map(\.path).joined(separator: " ")
    let script = Self.script.bytes
    let hash = Base64.encode(SHA256.hash(script.rawSpan))
    var html: Markup = """
      <!doctype html>
      <html lang="en"><head><meta charset="utf-8">
      <meta http-equiv="Content-Security-Policy"
       content="default-src 'none'; style-src 'unsafe-inline'; script-src 'sha256-\(hash)'">
      <meta name="viewport" content="width=device-width, initial-scale=1">
      <title>assay verify \(paths)</title>
      <style>\(Self.style)</style></head><body>
      \(verdict(of: paths))
      """
    if let histories {
      html.add("<section><h2>Histories</h2>")
      for line in histories.lines { html.add("<p>\(line)</p>") }
      html.add("</section>\n")
    }
    if reports.count > 1 { html.add(members) }
    for (place, report) in reports.enumerated() {
      html.add("<section id='path-\(place)'><h2>\(report.path)</h2>\n")
      for group in report.groups { html.add(markup(group)) }
      html.add(Self.facts(report))
      if report.origin == nil, let log = report.parts?.wal, !log.segments.isEmpty {
        html.add("<h3>Write-ahead log</h3>\(LogChart(report, log).markup)")
      }
      let figures = DatabaseFigures(report: report, redaction: redaction, progress: progress)
      html.add("\(try figures.markup(in: files))</section>\n")
    }
    html.add(
      redaction == .on
        ? "<footer>Keys and values are replaced by digests.</footer>"
        : "<footer>This page can contain keys and parts of values; --redact replaces them.</footer>"
    )
    html.add("\n<script>\(Self.script)</script></body></html>\n")
    return html.bytes
  }

  // MARK: Verdict

  private var comparisonGroups: [FindingGroup] {
    comparison?.findings.map { FindingGroup(causes: [$0]) } ?? []
  }

  private func verdict(of paths: String) -> Markup {
    let groups = (reports.flatMap(\.groups) + comparisonGroups)
      .ordered { $0.first.severity > $1.first.severity }
    let worst = groups.first?.first
    let style = failures.isEmpty ? worst?.severity.rawValue ?? "clean" : "error"
    var title = groups.verdictText + (worst.map { ": \($0.problem.title)" } ?? "")
    if groups.count > 1 { title += ", and more" }
    if let headline { title = headline }
    if !failures.isEmpty { title = "\(counted(failures.count, "path")) could not be read" }
    var html: Markup =
      "<header class='\(style)'><code>assay verify \(paths)</code><h1>\(title)</h1>"
    if let occasion { html.add("<p class='note'>\(occasion)</p>") }
    if headline != nil { html.add("<p>\(groups.verdictText)</p>") }
    for failure in failures { html.add("<p>\(failure)</p>") }
    if reports.count == 1 {
      for forecast in reports[0].relevantStart.joined { html.add("<p>\(forecast.text)</p>") }
    }
    if reports.contains(where: { !$0.unproven.isEmpty }) || comparison?.unproven.isEmpty == false {
      html.add("<p>Not everything could be proven; see “unproven” below.</p>")
    }
    html.add("<h3>Next step</h3>")
    if let plan, !plan.summary.isEmpty || !plan.options.isEmpty {
      html.add(plan.markup)

    } else if let worst, worst.severity > .notice {
      html.add("<p>Repair: \(worst.repairText).</p><pre>assay explain \(worst.problem.id)</pre>")
    } else {
      html.add(failures.isEmpty ? "<p>Nothing needs to be done.</p>" : "<p>Check these paths.</p>")
    }
    html.add("</header>\n")
    return html
  }

  // MARK: Members

  private var members: Markup {
    var html: Markup =
      "<section><h2>Members side by side</h2><figure><table class='members'><tr><td></td>"
    for (place, report) in reports.enumerated() {
      html.add("<th><a href='#path-\(place)'>\(report.path)</a></th>")
    }
    html.add("</tr>\n<tr><th>on its own</th>")
    for groups in reports.map(\.groups) {
      let style = groups.first?.first.severity.rawValue ?? "clean"
      html.add("<td class='\(style)'><strong>\(groups.verdictText)</strong></td>")
    }
    html.add("</tr>\n")
    let columns = reports.map(column)
    for (row, name) in Self.rowNames.enumerated() {
      let cells = columns.map { $0[row] ?? "–" }
      html.add("<tr><th>\(name)</th>")
      for cell in cells {
        // Name and id, the first two rows, always differ between members.
        let isRare = row >= 2 && cells.count(where: { $0 == cell }) * 2 <= cells.count
        html.add(isRare ? "<td><mark>\(cell)</mark></td>" : "<td>\(cell)</td>")
      }
      html.add("</tr>\n")
    }
    html.add("</table><figcaption>Marked values differ from the majority. That alone is not ")
    html.add("damage: members stop at different moments.</figcaption></figure>\n<dl>")
    html.add(term: "logs", comparison?.logMatching)
    html.add(term: "rows", comparison?.rowText)
    for history in comparison?.histories ?? [] {
      html.add(term: "history", "\(history.text) \(history.keyLines.joined(separator: " "))")
    }

    for text in comparison?.unproven ?? [] { html.add(term: "unproven", text) }
    html.add("</dl>\(LogChart(reports, comparison).markup)")
    for group in comparisonGroups { html.add(markup(group)) }
    html.add("</section>\n")
    return html
  }

  private static let rowNames = [
    "name", "member", "standing", "cluster", "etcd", "term", "last entry", "commit index",
    "consistent index", "revision", "compact revision", "keys", "HashKV",
  ]

  /// Returns the values for ``rowNames``.
  private func column(_ report: TargetReport) -> [String?] {
    let facts = report.facts
    let member = comparison?.members.first { $0.path == report.path }
    let standing = member.map { $0.standing.text ?? $0.standing.word }
    var cells = [facts.memberName, facts.memberID, standing, facts.clusterID, facts.etcdVersion]
    for number in [facts.term, facts.walLastIndex, facts.commit, facts.consistentIndex] {
      cells.append(number?.description)
    }
    cells += [facts.revision?.description, facts.compactRevision?.description]
    return cells + [facts.keys?.description, facts.hashKV?.description]
  }

  // MARK: One path

  private static func facts(_ report: TargetReport) -> Markup {
    let facts = report.facts
    var html: Markup = "<dl>"
    html.add(
      term: "member",
      [facts.memberName, facts.memberID].compactMap { $0 }.joined(separator: " ")
    )
    html.add(term: "cluster", facts.clusterID)
    for forecast in report.relevantStart.joined { html.add(term: "start", forecast.text) }
    for layer in Layer.allCases {
      let texts = report.summaries.filter { $0.layer == layer }.map(\.text)
      html.add(term: layer.rawValue, texts.joined(separator: "; "))
    }
    for text in report.unproven { html.add(term: "unproven", text) }
    let covered = report.covered
    html.add(
      term: "read",
      "\(grouped(covered.readByteCount)) of \(grouped(covered.byteCount)) bytes"
    )
    html.add("</dl>\n")
    return html
  }

  private func markup(_ group: FindingGroup) -> Markup {
    var html: Markup = "<article class='\(group.first.severity.rawValue)'>"
    html.add(Self.markup(group.first))

    let lists = [
      ("More of this kind", group.causes.dropFirst()), ("Consequences", group.consequences[...]),
    ]
    for (name, findings) in lists where !findings.isEmpty {
      let count = findings.reduce(0) { $0 + $1.count }
      html.add("<details><summary>\(name): \(grouped(count))</summary>")
      for finding in findings { html.add(Self.markup(finding)) }
      html.add("</details>")
    }
    html.add("</article>\n")
    return html
  }

  private static func markup(_ finding: Finding) -> Markup {
    let (problem, severity) = (finding.problem, finding.severity.rawValue)
    var html: Markup = "<h4 class='\(severity)'><strong>\(problem.id) \(severity)</strong> "
    html.add("\(problem.title)</h4><dl>")
    html.add(term: "place", finding.place.text)
    html.add(term: "observed", finding.observed)
    html.add(term: "expected", finding.expected)
    html.add(term: "consequence", finding.consequence)
    html.add(term: "threads", problem.references.joined(separator: ", "))
    html.add("</dl>")
    return html
  }
}
