internal import ByteCoding
internal import DataDirReading
internal import Linearizability

/// The verdict on a recorded history, as text and as JSON.
struct HistoryReport {
  /// The verdict on all objects together.
  enum Summary: String {
    /// Each object is linearizable.
    case linearizable = "linearizable"
    /// Some object is not.
    case notLinearizable = "not linearizable"
    /// Some object is undecided, and no other is known to be not linearizable.
    case undecided = "undecided"
  }

  /// The file.
  let path: String
  /// What it holds.
  let history: RecordedHistory
  /// The verdict on each object.
  let verdicts: [RecordedHistory.ObjectVerdict]

  /// Operations of a contradiction that are shown.
  private static let shownCountMax = 12

  /// The verdict on the whole history.
  var verdict: Summary {
    if !contradictions.isEmpty { return .notLinearizable }
    return verdicts.contains { $0.verdict == .undecided } ? .undecided : .linearizable
  }

  /// The objects that are not linearizable, by the time of the answer that shows it.
  private var contradictions: [(key: String?, contradiction: Contradiction)] {
    verdicts.compactMap { object in
      if case .notLinearizable(let found) = object.verdict { (object.key, found) } else { nil }
    }
    .sorted { endTime($0.contradiction) < endTime($1.contradiction) }
  }

  private func endTime(_ contradiction: Contradiction) -> Int {
    history.operations[contradiction.operation].end ?? 0
  }

  /// Writes the verdict, and the first contradiction in detail.
  func show(on output: Output) {
    let color: Output.Color =
      switch verdict {
      case .linearizable: .green
      case .notLinearizable: .red
      case .undecided: .yellow
      }
    let objects = verdicts.count == 1 ? "" : " on \(grouped(verdicts.count)) keys"
    output.line(
      "\(path): \(output.painted(verdict.rawValue, color)), "
        + "\(grouped(history.operations.count)) operations\(objects)\(reservations)"
    )
    for (place, found) in contradictions.enumerated() {
      let operation = history.operations[found.contradiction.operation]
      let key = found.key.map { "key \(printable(Array($0.utf8))), " } ?? ""
      output.line("  \(key)\(lines(of: operation)): \(shown(operation))")
      output.line("    \(found.contradiction.reason)")
      if place == 0 { showCore(found.contradiction, on: output) }
    }
  }

  /// What the verdict does not rest on, as the end of its line.
  private var reservations: String {
    let (unanswered, skipped) = (history.unansweredCount, history.unread.skippedCount)
    let keys = printable(Array(history.unread.keys.sorted().joined(separator: " ").utf8))
    return (unanswered == 0 ? "" : ", \(grouped(unanswered)) without an answer")
      + (skipped == 0 ? "" : "; skipped \(grouped(skipped)) line\(skipped == 1 ? "" : "s")")
      + (keys.isEmpty ? "" : "; ignored the unknown keys \(keys)")
  }

  /// Draws the operations of a contradiction below each other, with time from left to right.
  private func showCore(_ contradiction: Contradiction, on output: Output) {
    let core = contradiction.core.suffix(Self.shownCountMax).map { history.operations[$0] }
    guard core.count > 1 else { return }
    let times = Set(core.flatMap { [$0.start, $0.end ?? $0.start] }).sorted()
    let column = Dictionary(uniqueKeysWithValues: times.enumerated().map { ($1, $0 * 2) })
    let rows = core.map { operation in
      let start = column[operation.start] ?? 0
      let end = operation.end.flatMap { column[$0] }
      let line = String(repeating: "─", count: max((end ?? times.count * 2) - start - 1, 0))
      return (
        lines(of: operation), "process \(operation.process)",
        String(repeating: " ", count: start) + "├" + line + (end == nil ? "…" : "┤"),
        shown(operation)
      )
    }
    let widths = [
      rows.map(\.0.count).max() ?? 0, rows.map(\.1.count).max() ?? 0, times.count * 2 + 1,
    ]
    let more = contradiction.core.count - core.count
    output.line("    in contradiction\(more > 0 ? ", with \(more) earlier operations" : ""):")
    for row in rows {
      output.line(
        "      \(padded(row.0, widths[0]))  \(padded(row.1, widths[1]))  "
          + "\(padded(row.2, widths[2])) \(row.3)"
      )
    }
  }

  private func padded(_ text: String, _ width: Int) -> String {
    text + String(repeating: " ", count: max(width - text.count, 0))
  }

  private func shown(_ operation: RecordedOperation) -> String {
    printable(Array(operation.describe().utf8), limit: 120)
  }

  private func lines(of operation: RecordedOperation) -> String {
    guard let end = operation.endLine, end != operation.startLine else {
      return "line \(operation.startLine)"
    }
    return "lines \(operation.startLine), \(end)"
  }

  /// Writes the members of a JSON object.
  func write(to json: inout JSONWriter) {
    json.field("path", path)
    json.field("verdict", verdict.rawValue)
    json.field("operations", history.operations.count)
    json.field("objects", verdicts.count)
    json.field("unanswered", history.unansweredCount)
    json.field("skipped", history.unread.skippedCount)
    json.strings("unknownKeys", history.unread.keys.sorted())
    json.objects("contradictions", contradictions) { json, found in
      json.field("key", found.key)
      json.field("line", history.operations[found.contradiction.operation].endLine)
      json.field("reason", found.contradiction.reason)
      json.objects("operations", found.contradiction.core) { json, position in
        let operation = history.operations[position]
        json.field("process", operation.process)
        json.field("startLine", operation.startLine)
        json.field("endLine", operation.endLine)
        json.field("operation", operation.describe())
      }
    }
  }
}
