internal import BoltFormat
internal import ByteCoding
internal import DataDirCheck
internal import DataDirReading
internal import Environment
internal import Findings
internal import SchemaFormat

/// Reads a database again to draw its pages and its space by prefix.
struct DatabaseFigures {
  /// Number of prefixes that get a bar of their own.
  private static let prefixCountMax = 15

  let report: TargetReport
  let redaction: Redaction
  let progress: any ProgressSink

  /// Returns the figures, or the reason why the database is too damaged for them.
  func markup(in files: any FileSystem) throws -> Markup {
    guard report.origin == nil, let part = report.parts?.layout.database,
      try files.exists(part.path)
    else { return "" }
    var html: Markup = ""
    var map: PageMap?
    var rows: RowStream?
    do {
      let browser = try BoltBrowser(file: files.open(part.path), path: part.name)
      map = try PageMap(browser, progress: progress)
      var stream = try RowStream(browser)
      rows = stream
      var survey = try SpaceSurvey(of: &stream, by: .init(), keyCountMax: 0, progress: progress)
      survey.redact(redaction)
      html = space(survey, isWhole: stream.damage.isEmpty)
    } catch let error as BoltBrowserError {
      html = "<p class='note'>The rows cannot be drawn: \(error.message)</p>"
    }
    for (finding, cause) in zip(report.findings, report.findings.causes)
    where finding.severity > .notice {
      guard let page = try finding.place.page ?? page(ofRowAt: finding.place, &rows) else {
        continue
      }
      map?.mark(page, cause == nil ? .damaged : .affected)
    }
    guard let map else { return html }
    return "\(map.markup)\(html)"
  }

  /// Finds the page of a row that a finding names only by its revision.
  private func page(ofRowAt place: Place, _ rows: inout RowStream?) throws -> UInt64? {
    guard let key = place.revision?.key else { return nil }
    let main = key.revision.main
    var page: UInt64?
    try rows?.forEach(from: main, progress: SilentProgress()) { row, _ in
      if row.at == key { page = row.place.page.rawValue }
      return page == nil && row.main <= main
    }
    return page
  }

  private func space(_ survey: SpaceSurvey, isWhole: Bool) -> Markup {
    var bars = survey.groups.prefix(Self.prefixCountMax).map { share in
      (
        name: share.name.isEmpty ? "(no prefix)" : printable(share.name, limit: 80),
        count: share.count
      )
    }
    let rest = survey.groups.dropFirst(Self.prefixCountMax)
    var sum = SpaceCount()
    for share in rest { sum.add(share.count) }
    if !rest.isEmpty { bars.append(("(\(grouped(rest.count)) more)", sum)) }
    let largest = Double(max(sum.byteCount, bars.first?.count.byteCount ?? 1))
    var html: Markup = "<h3>Space by prefix</h3><figure><table class='space'><tr><th>prefix</th>"
    html.add("<th></th><th>bytes</th><th>live keys</th><th>rows</th></tr>\n")
    for (name, count) in bars {
      let live = Double(count.liveByteCount) / largest
      let old = Double(count.supersededByteCount) / largest
      html.add(
        "<tr><td><code>\(name)</code></td><td><i class='leaf' style='width:\(percent: live)'>"
      )
      html.add("</i><i class='overflow' style='width:\(percent: old)'></i></td>")
      for number in [count.byteCount, count.liveKeyCount, count.rowCount] {
        html.add("<td>\(grouped(number))</td>")
      }
      html.add("</tr>\n")
    }
    html.add("</table><ul class='legend'>")
    html.add(legend: "leaf", "\(grouped(survey.total.liveByteCount)) bytes live")
    let old = grouped(survey.total.supersededByteCount)
    html.add(legend: "overflow", "\(old) bytes superseded, which a compaction removes")
    html.add("</ul><figcaption>The file has \(grouped(survey.file.byteCount)) bytes")
    if isWhole {
      html.add(", \(grouped(survey.file.freeByteCount)) of them in free pages.")
    } else {
      html.add(". Rows that cannot be read are not counted.")
    }
    html.add("</figcaption></figure>\n")
    return html
  }
}
