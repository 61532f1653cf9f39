internal import DataDirCheck
internal import DataDirComparison
internal import DataDirReading
internal import EtcdMessages
internal import Findings

/// Lanes of bars and marks along an axis of raft indexes.
struct LogChart {
  /// A range of entries, or an event at one entry.
  private struct Item {
    var first: UInt64
    /// Last entry of a range; nil for an event.
    var last: UInt64?
    /// CSS class.
    var style: String
    var text: String
  }

  /// Positions on the axis; items that begin at the same one are drawn as one.
  private static let positionCount = 500.0

  private var lanes: [(name: String, items: [Item])] = []

  /// Creates the timeline of one log.
  init(_ report: TargetReport, _ log: WALReport) {
    let segments = log.segments.map { segment in
      Item(
        first: segment.entryIndexes?.lowerBound ?? segment.firstIndexInName,
        last: segment.entryIndexes?.upperBound,
        style: segment.sequence.isMultiple(of: 2) ? "leaf" : "overflow",
        text: "segment \(String(segment.sequence, radix: 16))"
      )
    }
    let snapshots = log.snapshots.map(\.snapshot.index).filter { $0 > 0 }.map { index in
      Item(first: index, style: "meta", text: "snapshot")
    }
    var (compactions, changes, applied) = ([Item](), [Item](), [Item]())
    for entry in log.keptEntries {
      switch entry.payload.kind {
      case .compaction:
        compactions.append(
          Item(first: entry.index, style: "freelist", text: entry.payload.describe())
        )
      case .confChange, .confChangeV2:
        changes.append(Item(first: entry.index, style: "branch", text: entry.payload.describe()))
      case _: continue
      }
    }
    if let index = report.facts.consistentIndex {
      let first = min(segments.first?.first ?? index, index)
      applied = [Item(first: first, last: index, style: "free", text: "applied up to \(index)")]
    }
    lanes = [("segments", segments), ("terms", Self.terms(log)), ("database", applied)]
    lanes += [("snapshots", snapshots), ("compactions", compactions), ("membership", changes)]
    lanes.append(("damage", Self.damage(report.findings, log)))
  }

  /// Creates a timeline with one lane for the log of each member.
  init(_ reports: [TargetReport], _ comparison: MembersReport?) {
    for report in reports {
      guard let log = report.parts?.wal else { continue }
      let items = Self.terms(log) + Self.damage(report.findings, log)
      lanes.append((report.facts.memberName ?? report.path, items))
    }
    let differences = Self.damage(comparison?.findings ?? [], nil)
    if !differences.isEmpty { lanes.append(("differences", differences)) }
  }

  private static func terms(_ log: WALReport) -> [Item] {
    let runs = log.termRuns
    var items: [Item] = []
    if let first = log.segments.first?.entryIndexes?.lowerBound, let valid = log.firstIndex,
      first < valid
    {
      items.append(Item(first: first, last: valid - 1, style: "unreached", text: "before a gap"))
    }
    for (place, run) in runs.enumerated() {
      let last = place + 1 < runs.count ? runs[place + 1].firstIndex &- 1 : log.lastIndex
      let style = place.isMultiple(of: 2) ? "overflow" : "leaf"
      items.append(Item(first: run.firstIndex, last: last, style: style, text: "term \(run.term)"))
    }
    if let later = log.entries.laterIndexes {
      let text = "after a gap"
      items.append(
        Item(first: later.lowerBound, last: later.upperBound, style: "unreached", text: text)
      )
    }
    return items
  }

  private static func damage(_ findings: [Finding], _ log: WALReport?) -> [Item] {
    findings.compactMap { finding in
      guard finding.severity > .notice,
        let index = finding.place.index ?? log?.index(near: finding.place)
      else { return nil }
      // A finding about the database names an entry that is intact itself.
      let style = [.wal, .members].contains(finding.problem.layer) ? "damaged" : "affected"
      return Item(
        first: index,
        style: style,
        text: "\(finding.problem.id) \(finding.problem.title)"
      )
    }
  }

  /// The figure; empty without any item.
  var markup: Markup {
    let items = lanes.flatMap(\.items)
    guard let first = items.map(\.first).min() else { return "" }
    let last = items.reduce(first) { max($0, $1.first, $1.last ?? 0) }
    var html: Markup = "<figure class='timeline'>"
    for lane in lanes {
      html.add("<span>\(lane.name)</span><div class='lane'>")
      html.add(lane.items.isEmpty ? "<em>none</em>" : Self.markup(lane.items, on: first...last))
      html.add("</div>\n")
    }
    html.add("<span>raft index</span><div class='axis'><span>\(first)</span>")
    html.add("<span>\(first + (last - first) / 2)</span><span>\(last)</span></div></figure>\n")
    return html
  }

  private static func markup(_ items: [Item], on axis: ClosedRange<UInt64>) -> Markup {
    let length = Double(axis.upperBound - axis.lowerBound) + 1
    var html: Markup = ""
    var place = 0
    while place < items.count {
      let item = items[place]
      // Items that end within one position of this one's start would be invisible.
      let hidden = items[(place + 1)...].prefix { next in
        let distance = Double(next.last ?? next.first) - Double(item.first)
        return (next.last == nil) == (item.last == nil) && abs(distance) < length / positionCount
      }
      place += 1 + hidden.count
      let start = Double(item.first - axis.lowerBound) / length
      let more = hidden.isEmpty ? "" : ", and \(hidden.count) more"
      guard let last = hidden.last?.last ?? item.last else {
        html.add("<b class='\(item.style)' style='left:\(percent: start + 0.5 / length)' ")
        html.add("title='\(item.text), near entry \(item.first)\(more)'></b>")
        continue
      }
      let width = (Double(last) - Double(item.first) + 1) / length
      html.add("<i class='\(item.style)' style='left:\(percent: start);width:\(percent: width)' ")
      html.add("title='\(item.text)\(more): entries \(item.first)…\(last)'>")
      // A character takes about 1/120 of the axis. A narrow bar has only its number, or nothing.
      let labels = [item.text, String(item.text.split(separator: " ").last ?? "")]
      let label = labels.first { Double($0.count + 1) < width * 120 } ?? ""
      html.add("\(label)</i>")
    }
    return html
  }
}

extension WALReport {
  /// Estimates the entry at an offset in a segment; nil for a place outside the log.
  fileprivate func index(near place: Place) -> UInt64? {
    guard let segment = segments.first(where: { place.file?.hasSuffix($0.name) == true }) else {
      return nil
    }
    if let soundPart, soundPart.file == segment.name, soundPart.offset == place.offset {
      return soundPart.lastIndex
    }
    guard let indexes = segment.entryIndexes else { return segment.firstIndexInName }
    let size = UInt64(max(segment.validByteCount, 1))
    let offset = min(UInt64(clamping: place.offset ?? 0), size)
    let product = (indexes.upperBound - indexes.lowerBound).multipliedFullWidth(by: offset)
    return indexes.lowerBound + size.dividingFullWidth(product).quotient
  }
}
