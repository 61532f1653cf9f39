internal import ByteCoding
internal import RaftCore

extension Chart {
  /// The chart as one self-contained HTML file.
  ///
  /// The page contains the run as JSON and a script that draws the visible part of it.
  ///
  /// - Complexity: O(*rows*)
  package var page: [UInt8] {
    var page = Array(Self.opening(title: escapedHTML(title)).utf8)
    page += Array(pageStyle.utf8)
    page += Array(body.utf8)
    page += json
    page += Array("</script>\n<script>\n".utf8)
    page += Array(pageScript.utf8)
    page += Array(drawingScript.utf8)
    page += Array(controlsScript.utf8)
    page += Array("</script>\n</body>\n</html>\n".utf8)
    return page
  }

  private static func opening(title: String) -> String {
    """
    <!doctype html>
    <html lang="en">
    <head>
    <meta charset="utf-8">
    <meta name="viewport" content="width=device-width, initial-scale=1">
    <meta name="generator" content="assay">
    <title>\(title)</title>
    <style>

    """
  }

  private var body: String {
    let facts = escapedHTML(facts.joined(separator: " · "))
    return """
      </style>
      </head>
      <body>
      <header>
      <div class="title"><h1>\(escapedHTML(title))</h1><span class="facts">\(facts)</span>
      <button class="button" id="scheme" title="dark or light">◐ <kbd>d</kbd></button></div>
      <div class="verdict" id="verdict"></div>
      <div class="tools"><span id="kinds"></span>
      <input id="find" type="search" placeholder="find, as MsgVote" aria-label="find"></div>
      </header>
      <main>
      <div id="scroll" tabindex="0" aria-label="what happened, from the top">
      <div id="heads"></div>
      <div id="rows"><svg role="img" aria-label="message sequence chart"><defs>
      <pattern id="hatch" width="7" height="7" patternUnits="userSpaceOnUse"
      patternTransform="rotate(45)"><line x2="0" y2="7" stroke="var(--bad)" stroke-width="2"
      opacity="0.35"/></pattern></defs><g id="chart"></g></svg></div>
      </div>
      <div id="map"><canvas></canvas></div>
      <aside id="chosen" aria-live="polite"></aside>
      </main>
      <div id="hint" hidden></div>
      <noscript>The picture is drawn by a script, which this browser does not run.</noscript>
      <script type="application/json" id="run">
      """
  }
}

// MARK: - The run as JSON

extension Chart {
  /// The run as JSON for the script; arrays have the order that the script expects.
  ///
  /// Every `<` is written as `\u003c`, so no text can close the surrounding script element.
  private var json: [UInt8] {
    var writer = JSONWriter()
    writer.beginObject()
    writer.field("legend", Message.legend)
    writer.strings("facts", facts)
    writer.field("replay", replay)
    writer.key("lanes")
    writer.beginArray()
    for lane in lanes { writer.number(lane) }
    writer.endArray()
    if let verdict {
      writer.key("law")
      writer.beginObject()
      writer.field("name", verdict.law.rawValue)
      writer.field("statement", verdict.law.statement)
      writer.field("evidence", verdict.evidence)
      writer.endObject()
    }
    writer.key("rows")
    writer.beginArray()
    for row in rows { row.write(to: &writer) }
    writer.endArray()
    writer.endObject()
    var bytes: [UInt8] = []
    bytes.reserveCapacity(writer.bytes.count)
    for byte in writer.bytes {
      if byte == UInt8(ascii: "<") { bytes += Array("\\u003c".utf8) } else { bytes.append(byte) }
    }
    return bytes
  }
}

extension Chart.Row {
  /// Writes a row as an object with short keys.
  ///
  /// `k` is the kind, `s` the step, `t` the text of an arrow, `a`, `n` or `b` the shape, `d` the
  /// details, and `o` the outcomes.
  fileprivate func write(to writer: inout JSONWriter) {
    writer.beginObject()
    writer.field("k", Chart.Kind.allCases.firstIndex(of: kind) ?? 0)
    writer.field("s", step)
    switch shape {
    case .arrow(let arrow):
      writer.field("t", arrow.text)
      writer.key("a")
      writer.beginArray()
      for number in [arrow.from, arrow.to] { writer.number(number) }
      writer.number(arrow.term)
      writer.number(arrow.sent ?? -1)
      writer.number(arrow.isRepeated ? 1 : 0)
      writer.endArray()
    case .notes(let notes):
      writer.key("n")
      writer.beginArray()
      for note in notes {
        writer.beginArray()
        writer.number(note.lane)
        writer.string(note.text)
        writer.number(note.count)
        writer.endArray()
      }
      writer.endArray()
    case .band(let text): writer.field("b", text)
    }
    writer.key("d")
    writer.beginArray()
    for detail in details { writer.string(detail) }
    writer.endArray()
    if !outcomes.isEmpty { writeOutcomes(to: &writer) }
    writer.endObject()
  }

  private func writeOutcomes(to writer: inout JSONWriter) {
    writer.key("o")
    writer.beginArray()
    for outcome in outcomes {
      writer.beginArray()
      writer.number(outcome.lane)
      writer.number(outcome.condition.rawValue)
      if let now = outcome.summary {
        writer.number(now.state.rawValue)
        for number in [
          now.term, now.vote, now.lead, now.lastIndex, now.committed, now.applied,
        ] { writer.number(number) }
      }
      writer.endArray()
    }
    writer.endArray()
  }
}
