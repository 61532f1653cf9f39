internal import Findings

extension RecoveryPlan {
  /// The summary, and each option with its losses and the blocks of the text form.
  var markup: Markup {
    var html: Markup = summary.isEmpty ? "" : "<p>\(Markup(withCode: summary))</p>"
    for (heading, remarks, blocks) in sections(ReportForm()) {
      html.add("<h4>\(heading)</h4>")
      for remark in remarks { html.add("<p>\(remark)</p>") }
      for (lead, lines) in blocks {
        if let lead { html.add("<p class='note'>\(lead)</p>") }
        html.add("<pre>")
        for line in lines { html.add("\(String(line.dropFirst(2)))\n") }
        html.add("</pre>\n")
      }
    }
    return html
  }
}

extension Markup {
  /// Takes a sentence in which commands stand between backticks.
  fileprivate init(withCode text: String) {
    self = ""
    for (place, part) in text.split(separator: "`", omittingEmptySubsequences: false).enumerated() {
      add(place.isMultiple(of: 2) ? "\(String(part))" : "<code>\(String(part))</code>")
    }
  }
}
