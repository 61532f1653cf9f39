internal import ByteCoding

/// A text table with aligned columns, headings and a rule.
///
///     ID  TYPE  ITEMS
///     --  ----  -----
///      0  meta      0
struct TextTable {
  /// A column: its heading and its alignment.
  struct Column: Sendable {
    /// Heading, upper case.
    var heading: String
    /// Whether cells are right-aligned, as numbers are.
    var isRightAligned: Bool

    /// Returns a left-aligned column.
    static func left(_ heading: String) -> Column {
      Column(heading: heading, isRightAligned: false)
    }
    /// Returns a right-aligned column.
    static func right(_ heading: String) -> Column {
      Column(heading: heading, isRightAligned: true)
    }
  }

  private let columns: [Column]
  private var rows: [[String]] = []

  /// Creates an empty table.
  init(_ columns: [Column]) { self.columns = columns }

  /// Adds a row, one cell for each column.
  mutating func append(_ cells: [String]) {
    precondition(cells.count == columns.count, "\(cells.count) cells in \(columns.count) columns")
    rows.append(cells.map { harmless(Self.oneLine($0)) })
  }

  private static func oneLine(_ cell: String) -> String {
    guard cell.utf8.contains(where: { $0 == 0x0A || $0 == 0x09 }) else { return cell }
    return String(systemBytes: cell.systemBytes)
  }

  /// The heading, the rule and the rows, without trailing spaces.
  ///
  /// - Complexity: O(*n*) in the number of characters
  var lines: [String] {
    let headings = columns.map(\.heading)
    var widths = headings.map(\.count)
    for row in rows {
      for (column, cell) in row.enumerated() { widths[column] = max(widths[column], cell.count) }
    }
    let rule = widths.map { String(repeating: "-", count: $0) }
    return ([headings, rule] + rows).map { line($0, widths) }
  }

  /// Writes the table.
  func write(to output: Output) {
    for line in lines { output.line(line) }
  }

  /// Returns the lines wrapped to a width: text that is too wide for its cell continues below.
  ///
  /// - Complexity: O(*n*) in the number of characters
  func lines(fitting columnCount: Int) -> [String] {
    let headings = columns.map(\.heading)
    var widths = headings.indices.map { column in
      rows.reduce(headings[column].count) { max($0, $1[column].count) }
    }
    while widths.reduce(2 * (widths.count - 1), +) > columnCount,
      let widest = widths.indices.max(by: { widths[$0] < widths[$1] }),
      widths[widest] > max(headings[widest].count, 8)
    {
      widths[widest] -= 1
    }
    let rule = widths.map { String(repeating: "-", count: $0) }
    return [line(headings, widths), line(rule, widths)]
      + rows.flatMap { row in
        let cells = zip(row, widths).map { Self.broken($0, width: $1) }
        return (0..<(cells.map(\.count).max() ?? 0)).map { place in
          line(cells.map { place < $0.count ? $0[place] : "" }, widths)
        }
      }
  }

  /// Returns text in pieces no longer than a width, broken between words where possible.
  private static func broken(_ text: String, width: Int) -> [String] {
    var pieces: [String] = []
    var piece = ""
    for word in text.split(separator: " ") {
      if !piece.isEmpty, piece.count + 1 + word.count <= width {
        piece += " " + word
        continue
      }
      if !piece.isEmpty { pieces.append(piece) }
      var rest = word
      while rest.count > width {
        pieces.append(String(rest.prefix(width)))
        rest = rest.dropFirst(width)
      }
      piece = String(rest)
    }
    return pieces + [piece]
  }

  private func line(_ cells: [String], _ widths: [Int]) -> String {
    var line = ""
    for (column, cell) in cells.enumerated() {
      let padding = String(repeating: " ", count: widths[column] - cell.count)
      line += columns[column].isRightAligned ? padding + cell : cell + padding
      line += "  "
    }
    while line.last == " " { line.removeLast() }
    return line
  }
}
