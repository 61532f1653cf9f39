/// Width, colors and level of detail of a text report.
package struct ReportForm {
  /// Colors text by its severity; nil means that nothing was found.
  package typealias Paint = (_ text: String, _ severity: Severity?) -> String

  /// Version of the schema of JSON forms, except that of a verification.
  package static let schemaVersion = 1

  /// Columns that explanations are wrapped to; commands and names are never broken.
  package var columnCount: Int
  /// Whether every finding is listed, including those that follow from another one.
  package var listsAll: Bool
  /// Colors text.
  package var paint: Paint

  /// Tells whether the plan sees to a finding.
  package var isPlanned: (Finding) -> Bool = { _ in false }

  /// The lines of the plan, if they stand before the last line of the only report.
  package var planLines: [String] = []
  /// What the last line of that report says to do; nil if the plan has no steps.
  package var next: String?

  /// Creates a form; plain text of 100 columns unless told otherwise.
  package init(
    columnCount: Int = 100,
    listsAll: Bool = false,
    paint: @escaping Paint = { text, _ in text }
  ) {
    self.columnCount = max(columnCount, 40)
    self.listsAll = listsAll
    self.paint = paint
  }

  /// Returns a text with spaces after it, at least one, to fill a column.
  package static func padded(_ text: String, _ width: Int) -> String {
    text + String(repeating: " ", count: max(1, width - text.count))
  }

  /// Returns the same form with fewer columns, for indented text.
  func narrowed(by count: Int) -> ReportForm {
    ReportForm(columnCount: columnCount - count, listsAll: listsAll, paint: paint)
  }

  /// Breaks text between words, so that no line is longer than the form allows.
  ///
  /// - Parameters:
  ///   - text: One paragraph.
  ///   - label: Text before the first line.
  ///   - margin: Text before each other line; nil for as many spaces as `label` has characters.
  /// - Returns: The lines; a word that is too long gets a line of its own.
  /// - Complexity: O(*n*) in the number of characters
  package func wrap(_ text: String, after label: String, then margin: String? = nil) -> [String] {
    let margin = margin ?? String(repeating: " ", count: label.count)
    var lines: [String] = []
    var line = label
    var isEmpty = true
    for word in text.split(separator: " ") {
      if !isEmpty, line.count + 1 + word.count > columnCount {
        lines.append(line)
        line = margin
        isEmpty = true
      }
      if !isEmpty { line += " " }
      line += word
      isEmpty = false
    }
    return lines + [line]
  }
}
