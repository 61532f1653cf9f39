internal import ByteCoding

// The picture of a run: time goes to the right, with one lane for the network and for each member,
// disk and client. Each mark links to its row in the table of events.
extension ClusterTrace {
  /// Returns the run as one self-contained HTML page.
  ///
  /// - Parameter replay: The command that repeats the run.
  /// - Returns: The page in UTF-8.
  package func page(replay: String) -> [UInt8] {
    let title = failure == nil ? "Every law held" : "A law was broken"
    let evidence = failure.map { "<pre class=\"broken\">\(escapedHTML($0))</pre>" } ?? ""
    let legend = Self.legend.map { "<span><i class=\"\($0)\"></i>\($1)</span>" }
    let html = """
      <!DOCTYPE html>
      <html lang="en">
      <meta charset="utf-8">
      <meta name="viewport" content="width=device-width, initial-scale=1">
      <title>An etcd cluster: \(title)</title>
      <style>\(Self.style)</style>
      <h1>\(title)</h1>
      \(evidence)
      <p>\(escapedHTML(settings))<br><code>\(escapedHTML(replay))</code></p>
      <p class="legend">\(legend.joined())
      <label>zoom <input type="range" min="0" max="7" step="0.25" value="0"
        oninput="document.getElementById('lanes').style.width = 100 * 2 ** this.value + '%'"></label></p>
      <div class="chart"><div id="lanes">
      \(axis)
      \(lanes.map(drawing).joined(separator: "\n"))
      </div></div>
      <div class="events"><table>
      <tr><th>seconds<th>who<th>what
      \(rows)
      </table></div>
      </html>

      """
    return Array(html.utf8)
  }

  /// The lanes that have something to show, from top to bottom.
  private var lanes: [Lane] {
    let used = Set(items.map(\.lane))
    let hosts = (0..<EtcdCluster.hostCountMax).flatMap { [Lane.member($0), .disk($0)] }
    let clients = (0..<ScenarioSettings.clientCountMax).map(Lane.client)
    return ([.network] + hosts + clients + [.administrator]).filter(used.contains)
  }

  /// Returns a duration as a share of the width.
  private func percent(_ milliseconds: Int) -> String {
    Self.text(of: milliseconds * 98_000 / max(end, 1)) + "%"
  }

  private var axis: String {
    let ticks = stride(from: 0, through: end / 1_000, by: 1 + end / 15_000).map {
      "<s style=\"left:\(percent($0 * 1_000))\">\($0) s</s>"
    }
    return "<div class=\"lane\"><b></b><div>\(ticks.joined())</div></div>"
  }

  private func drawing(of lane: Lane) -> String {
    var marks = ""
    // Requests that overlap go into up to four rows.
    var rowEnds = [0, 0, 0, 0]
    for (number, item) in items.enumerated() where item.lane == lane && item.kind != .idle {
      var style = "left:\(percent(item.time))"
      if let last = item.end { style += ";width:\(percent(min(last, end) - item.time))" }
      if [.served, .refused, .unknown].contains(item.kind) {
        let row = rowEnds.firstIndex { $0 <= item.time } ?? number % rowEnds.count
        rowEnds[row] = max(rowEnds[row], item.end ?? 0)
        style += ";top:\(2 + 6 * row)px"
      }
      let link = item.kind == .sync ? "" : " href=\"#e\(number)\""
      let title = "\(Self.text(of: item.time)) \(escapedHTML(item.text))"
      marks += "<a class=\"\(item.kind)\" style=\"\(style)\" title=\"\(title)\"\(link)></a>"
    }
    return "<div class=\"lane\"><b>\(lane.name)</b><div>\(marks)</div></div>"
  }

  private var rows: String {
    items.enumerated().filter { $1.kind != .sync }.map { number, item in
      "<tr id=\"e\(number)\"><td>\(Self.text(of: item.time))<td>\(item.lane.name)"
        + "<td><i class=\"\(item.kind)\"></i>\(escapedHTML(item.text))"
    }.joined(separator: "\n")
  }

  private static let legend: [(Kind, String)] = [
    (.leader, "leader"), (.follower, "follower"), (.candidate, "candidate"), (.paused, "paused"),
    (.partition, "partition"), (.fault, "fault"), (.sync, "sync"), (.served, "served"),
    (.refused, "refused"), (.unknown, "outcome unknown"), (.event, "other event"),
    (.recovery, "faults end"),
  ]

  private static let style = """
    :root { color-scheme: light dark; font: 14px/1.5 system-ui, sans-serif }
    body { margin: 20px 28px } h1 { font-size: 22px; margin: 0 0 8px }
    .broken { white-space: pre-wrap; padding: 10px 14px; background: #e5484d1f;
      border-left: 4px solid #e5484d }
    .legend { display: flex; flex-wrap: wrap; gap: 2px 16px } input { vertical-align: middle }
    i { display: inline-block; width: 10px; height: 10px; margin-right: 6px }
    .chart { overflow: auto hidden; border: 1px solid #8884 }
    .lane { display: flex; height: 28px; border-bottom: 1px solid #8882 }
    .lane b { position: sticky; left: 0; z-index: 3; width: 76px; padding: 3px 8px;
      background: Canvas; font-weight: 500 }
    .lane div { position: relative; flex: 1 }
    .lane s { position: absolute; height: 100vh; padding: 4px; border-left: 1px solid #8883;
      font-size: 12px; text-decoration: none; white-space: nowrap }
    .lane a { position: absolute; top: 6px; height: 16px; min-width: 2px }
    .lane a:hover { outline: 2px solid CanvasText; z-index: 2 }
    .lane a:is(.served, .refused, .unknown) { height: 5px; min-width: 5px }
    .lane a.sync { top: 10px; height: 8px; min-width: 1px }
    .lane a.event { top: 20px; width: 6px; height: 6px; z-index: 1 }
    .lane a.fault { top: 1px; width: 4px; height: 26px; z-index: 2 }
    .lane a.recovery { top: 0; height: 100vh; z-index: 1 }
    .leader { background: #2f6fed } .follower { background: #2f6fed44 }
    .candidate { background: #e8b22a } .partition { background: #e5484d66 }
    .paused { background: repeating-linear-gradient(45deg, #888 0 2px, #8882 2px 5px) }
    .fault { background: #e5484d } .sync, .refused { background: #8b8d98 }
    .served { background: #2a9d5c } .unknown { background: #f0883e }
    .event { background: #a064d8; border-radius: 50% } .recovery { background: CanvasText }
    .events { max-height: 45vh; overflow: auto; margin-top: 16px }
    table { border-collapse: collapse; width: 100%; font-variant-numeric: tabular-nums }
    th, td { padding: 1px 12px 1px 4px; text-align: left; vertical-align: top; white-space: nowrap }
    td:last-child { width: 100%; white-space: normal } tr:target { background: #e8b22a55 }
    """
}
