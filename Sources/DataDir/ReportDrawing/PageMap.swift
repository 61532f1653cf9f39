internal import BoltFormat
internal import DataDirCheck
internal import DataDirReading
internal import Environment

/// The state of every page of a database up to its high-water mark.
struct PageMap {
  /// Kind or state of a page; its name is also its CSS class.
  enum State: String, CaseIterable {
    case meta, freelist, branch, leaf, overflow, free, unreached, missing, affected, damaged

    /// The text in the legend.
    var meaning: String {
      switch self {
      case .meta, .freelist, .branch, .leaf, .overflow, .free, .damaged: rawValue
      case .unreached: "not reached: free or lost"
      case .missing: "past the end of the file"
      case .affected: "affected by damage elsewhere"
      }
    }
  }

  /// Number of pages that are drawn: 32 GiB of them, which fits a browser's canvas.
  static let pageCountMax = 1 << 23
  /// Number of rings around damaged pages.
  private static let ringCountMax = 200

  private var states: [State]
  private let pageByteCount: Int
  private let hasTree: Bool

  /// Walks the database.
  ///
  /// - Complexity: O(*n*) in the bytes of the file; keeps one byte for each page
  init(_ browser: BoltBrowser, progress: any ProgressSink) throws {
    let survey = browser.active == nil ? nil : try browser.survey(progress: progress)
    let claimed = browser.activeMeta?.highWaterMark.rawValue ?? UInt64(browser.filePageCount)
    var states = [State](repeating: .missing, count: min(Int(clamping: claimed), Self.pageCountMax))
    try browser.forEachPage(in: survey) { row in
      let page = Int(row.id.rawValue)
      guard page < states.count, row.kind != .unallocated else { return false }
      states[page] =
        switch row.kind {
        case .used(.meta): .meta
        case .used(.freelist): .freelist
        case .used(.branch): .branch
        case .used(.leaf), .used(.buckets): .leaf
        case .used: survey == nil ? .unreached : .damaged
        case .free: .free
        case .unreached, .unallocated: .unreached
        }
      for next in page + 1..<min(page + 1 + row.overflow, states.count) { states[next] = .overflow }
      return true
    }
    self.states = states
    pageByteCount = browser.pageByteCount
    hasTree = survey != nil
    for damage in survey?.damage ?? browser.metaDamage { mark(damage.page.rawValue, .damaged) }
  }

  /// Sets the state of a page, unless it is missing or already damaged.
  mutating func mark(_ page: UInt64, _ state: State) {
    guard page < states.count, ![.missing, .damaged].contains(states[Int(page)]) else { return }
    states[Int(page)] = state
  }

  /// The map as a canvas, which the script of the page fills from runs such as `d12`: twelve pages
  /// in the fourth state of the legend.
  var markup: Markup {
    var columns = 64
    while columns < 1024, states.count > columns * columns / 2 { columns *= 2 }
    let rows = max((states.count + columns - 1) / columns, 1)
    let all = State.allCases
    var counts = all.map { _ in 0 }
    var runs = ""
    var damaged: [Range<Int>] = []
    var start = 0
    while start < states.count {
      var end = start + 1
      while end < states.count, states[end] == states[start] { end += 1 }
      let number = all.firstIndex(of: states[start]) ?? 0
      counts[number] += end - start
      runs.unicodeScalars.append(Unicode.Scalar(UInt8(ascii: "a") + UInt8(number)))
      if end - start > 1 { runs += String(end - start) }
      if states[start] == .damaged { damaged.append(start..<end) }
      start = end
    }
    var html: Markup = "<h3>Database pages</h3><figure class='pages'><div class='map'>"
    html.add("<canvas role='img' aria-label='Map of the pages' data-columns='\(columns)' ")
    html.add("data-rows='\(rows)' data-size='\(pageByteCount)' data-runs='\(runs)'>")
    html.add("The map needs JavaScript.</canvas>")
    var ringed: [Int] = []
    for run in damaged where ringed.count < Self.ringCountMax {
      // A ring also encloses the next hundredth of its row.
      if let last = ringed.last,
        run.lowerBound - last < min(columns / 100, columns - last % columns)
      {
        continue
      }
      ringed.append(run.lowerBound)
      let x = (Double(run.lowerBound % columns) + 0.5) / Double(columns)
      let y = (Double(run.lowerBound / columns) + 0.5) / Double(rows)
      html.add("<b class='ring' style='left:\(percent: x);top:\(percent: y)'></b>")
    }
    html.add("</div><ul class='legend'>")
    for (state, count) in zip(all, counts) {
      html.add(count == 0 ? "<li hidden>" : "<li>")
      html.add(
        "<i class='\(state.rawValue)'></i>\(grouped(count)) <span>\(state.meaning)</span></li>"
      )
    }
    html.add(
      "</ul><figcaption>\(caption(columns, damaged)) <output></output></figcaption></figure>\n"
    )
    return html
  }

  private func caption(_ columns: Int, _ damaged: [Range<Int>]) -> String {
    var text = states.count == Self.pageCountMax ? "The first " : ""
    text += "\(countedGrouped(states.count, "page")) of \(grouped(pageByteCount)) bytes"
    text += " in file order, \(columns) in a row."
    if !hasTree { text += " No meta page is valid, so the kinds come from the page headers." }
    guard !damaged.isEmpty else { return text }
    let names = damaged.prefix(12).map { run in
      run.count == 1 ? "\(run.lowerBound)" : "\(run.lowerBound)…\(run.upperBound - 1)"
    }
    let more = damaged.count > names.count ? " and more" : ""
    let noun = damaged.count == 1 && damaged[0].count == 1 ? "page" : "pages"
    return "\(text) The damage is in \(noun) \(names.joined(separator: ", "))\(more)."
  }
}
