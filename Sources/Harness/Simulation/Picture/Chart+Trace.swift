internal import RaftCore

extension Chart {
  /// Creates a chart of a trace.
  ///
  /// - Parameters:
  ///   - trace: The events.
  ///   - memberCount: Number of members; their IDs start at 1.
  ///   - title: Name of the run.
  ///   - facts: Descriptions of the run, one line each.
  ///   - replay: The command that repeats the run.
  ///   - verdict: The law that the run broke; nil if all held.
  package init(
    _ trace: Trace,
    memberCount: Int,
    title: String,
    facts: [String] = [],
    replay: String = "",
    verdict: BrokenRaftLaw? = nil
  ) {
    var drawing = ChartDrawing(memberCount: memberCount)
    for (event, step) in zip(trace.events, trace.steps) { drawing.add(event, in: step) }
    let lanes = (0..<memberCount).map { UInt64($0) + 1 }
    self.init(title: title, facts: facts, replay: replay, lanes: lanes)
    rows = drawing.rows
    self.verdict = verdict
  }
}

/// Converts the events of a trace into rows.
struct ChartDrawing {
  /// Rows so far.
  private(set) var rows: [Chart.Row] = []
  private var sentMessages = SentMessages()
  /// Where each parcel was sent, by its number.
  private var parcels: [Int: SentMessages.Trip] = [:]
  private var summaries: [RaftSummary?]
  private var conditions: [Chart.Condition]
  /// Broken links, at position `from * count + to`.
  private var brokenLinks: [Bool]
  private var step = 0

  /// Creates a drawing without rows.
  init(memberCount: Int) {
    summaries = Array(repeating: nil, count: memberCount)
    conditions = Array(repeating: [], count: memberCount)
    brokenLinks = Array(repeating: false, count: memberCount * memberCount)
  }

  /// Adds an event.
  mutating func add(_ event: Trace.Event, in step: Int) {
    self.step = step
    let detail = "\(event)"
    switch event {
    case .sent(let message): sentMessages.send(message, in: max(rows.count - 1, 0))
    case .posted(let parcel):
      parcels[parcel.number] = .init(row: max(rows.count - 1, 0), isRepeated: false)
    case .carried(let parcel, let isLost): arrow(parcel, isLost ? .lost : .message, detail)
    case .duplicated(let message): sentMessages.copy(message)
    case .delayed, .released, .elected, .committed, .waited, .broke: break
    case .delivered(let message): arrow(message, .message, detail)
    case .lost(let message): arrow(message, .lost, detail)
    case .worked(let id): quiet(id, .work, "ready", detail)
    case .appended(let id): quiet(id, .work, "write", detail)
    case .synced(let id): quiet(id, .work, "sync", detail)
    case .applied(let id): quiet(id, .work, "apply", detail)
    case .ticked(let id): quiet(id, .tick, "tick", detail)
    case .campaigned(let id): note(id, .input, "campaigns", detail)
    case .proposed(let id, let number): note(id, .input, "proposes #\(number)", detail)
    case .proposedMany(let id, let numbers):
      note(id, .input, "proposes #\(numbers.lowerBound)–\(numbers.upperBound)", detail)
    case .proposedChange(let id, let steps): note(id, .input, "proposes [\(steps)]", detail)
    case .changed(let id, let config): note(id, .change, "\(config)", detail)
    case .asked(let id, let floor): note(id, .input, "reads, must see \(floor)", detail)
    case .answered(let id, let index): note(id, .read, "read at \(index)", detail)
    case .crashed(let id, let lost):
      note(id, .fault, lost > 0 ? "crashes, loses \(lost)" : "crashes", detail) { $0 = .isDown }
    case .restarted(let id): note(id, .fault, "starts", detail) { $0.remove(.isDown) }
    case .paused(let id, let isPaused):
      note(id, .fault, isPaused ? "stands still" : "goes on", detail) { condition in
        condition.set(.isPaused, isPaused)
      }
    case .stalled(let id, let isStalled):
      note(id, .fault, isStalled ? "disk stands still" : "disk goes on", detail) { condition in
        condition.set(.isStalled, isStalled)
      }
    case .compacted(let id, let index): note(id, .input, "snapshot of \(index)", detail)
    case .transferred(let id, let to): note(id, .input, "hand over to \(to)", detail)
    case .forgot(let id): note(id, .input, "forget leader", detail)
    case .isolated, .split, .brokeLink, .healed: links(event, detail)
    case .state(let id, let summary):
      guard let lane = lane(id) else { return }
      summaries[lane] = summary
      finish(lane)
    }
  }

  /// Returns the lane of a member; nil if it has none, such as a storage thread.
  private func lane(_ id: UInt64) -> Int? {
    guard id > 0, id <= UInt64(summaries.count) else { return nil }
    return Int(id) - 1
  }

  // MARK: Rows

  private mutating func arrow(_ parcel: Trace.Parcel, _ kind: Chart.Kind, _ detail: String) {
    guard let from = lane(parcel.from), let to = lane(parcel.to), from != to else {
      return quiet(parcel.to, .work, "own \(parcel.text)", detail)
    }
    let trip = parcels[parcel.number]
    parcels[parcel.number]?.isRepeated = true
    let arrow = Chart.Arrow(
      from: from,
      to: to,
      text: parcel.text,
      term: parcel.term,
      sent: trip?.row,
      isRepeated: trip?.isRepeated ?? false
    )
    rows.append(Chart.Row(kind: kind, shape: .arrow(arrow), details: [detail], step: step))
  }

  private mutating func arrow(_ message: Message, _ kind: Chart.Kind, _ detail: String) {
    guard let from = lane(message.from), let to = lane(message.to), from != to else {
      // A message from a member or its storage to itself.
      return quiet(message.to, .work, "own \(message.shortText)", detail)
    }
    let trip = sentMessages.receive(message)
    let arrow = Chart.Arrow(
      from: from,
      to: to,
      text: message.shortText,
      term: message.term,
      sent: trip?.row,
      isRepeated: trip?.isRepeated ?? false
    )
    rows.append(Chart.Row(kind: kind, shape: .arrow(arrow), details: [detail], step: step))
  }

  private mutating func note(
    _ id: UInt64,
    _ kind: Chart.Kind,
    _ text: String,
    _ detail: String,
    _ affect: ((inout Chart.Condition) -> Void)? = nil
  ) {
    guard let lane = lane(id) else { return band(detail, detail) }
    let notes = [Chart.Note(lane: lane, text: text)]
    rows.append(Chart.Row(kind: kind, shape: .notes(notes), details: [detail], step: step))
    if let affect { change(lane, affect) }
  }

  private mutating func links(_ event: Trace.Event, _ detail: String) {
    let count = summaries.count
    func cutOff(_ inside: Set<Int>) {
      for from in 0..<count {
        for to in 0..<count where inside.contains(from) != inside.contains(to) {
          brokenLinks[from * count + to] = true
        }
      }
    }
    switch event {
    case .isolated(let id):
      band("\(id) is cut off", detail)
      cutOff(Set([lane(id)].compactMap { $0 }))
    case .split(let ids):
      band("\(ids.map(String.init).joined(separator: " ")) | the others", detail)
      cutOff(Set(ids.compactMap { lane($0) }))
    case .brokeLink(let from, let to):
      band("link \(from) → \(to) breaks", detail)
      if let from = lane(from), let to = lane(to) { brokenLinks[from * count + to] = true }
    default:
      band("all links work", detail)
      for link in brokenLinks.indices { brokenLinks[link] = false }
    }
    for lane in 0..<count {
      let isCutOff = (0..<count).allSatisfy { other in
        other == lane || brokenLinks[lane * count + other] && brokenLinks[other * count + lane]
      }
      guard count > 1, isCutOff != conditions[lane].contains(.isCutOff) else { continue }
      change(lane) { $0.set(.isCutOff, isCutOff) }
    }
  }

  private mutating func band(_ text: String, _ detail: String) {
    rows.append(Chart.Row(kind: .link, shape: .band(text), details: [detail], step: step))
  }

  /// Adds a minor event, to the last row if that has the same kind and no outcome for this member.
  private mutating func quiet(
    _ id: UInt64,
    _ kind: Chart.Kind,
    _ text: String,
    _ detail: String
  ) {
    guard let lane = lane(id) else { return }
    if let last = rows.last, last.kind == kind, case .notes(var notes) = last.shape,
      !last.outcomes.contains(where: { $0.lane == lane })
    {
      if let place = notes.firstIndex(where: { $0.lane == lane }) {
        guard notes[place].add(text) else { return append(lane, kind, text, detail) }
      } else {
        let place = notes.firstIndex { $0.lane > lane } ?? notes.count
        notes.insert(Chart.Note(lane: lane, text: text), at: place)
      }
      rows[rows.count - 1].shape = .notes(notes)
      rows[rows.count - 1].details.append(detail)
      return
    }
    append(lane, kind, text, detail)
  }

  /// Adds a row for a minor event.
  private mutating func append(
    _ lane: Int,
    _ kind: Chart.Kind,
    _ text: String,
    _ detail: String
  ) {
    let notes = [Chart.Note(lane: lane, text: text)]
    rows.append(Chart.Row(kind: kind, shape: .notes(notes), details: [detail], step: step))
  }

  // MARK: Outcomes

  private mutating func change(_ lane: Int?, _ affect: (inout Chart.Condition) -> Void) {
    guard let lane else { return }
    affect(&conditions[lane])
    finish(lane)
  }

  /// Adds the new state of a member to the last row.
  private mutating func finish(_ lane: Int) {
    let outcome = Chart.Outcome(lane: lane, summary: summaries[lane], condition: conditions[lane])
    if rows.isEmpty {
      rows.append(Chart.Row(kind: .work, shape: .notes([]), details: ["the start"], step: step))
    }
    let last = rows.count - 1
    if let place = rows[last].outcomes.firstIndex(where: { $0.lane == lane }) {
      rows[last].outcomes[place] = outcome
    } else {
      rows[last].outcomes.append(outcome)
    }
  }
}

extension Chart.Note {
  /// Number of characters that fit beside a lane.
  private static let textCountMax = 20

  /// Adds text to the note if it is the same or if there is room for it.
  fileprivate mutating func add(_ more: String) -> Bool {
    if text == more {
      count += 1
      return true
    }
    guard count == 1, text.count + more.count + 2 <= Self.textCountMax else { return false }
    text += ", " + more
    return true
  }
}

extension Chart.Condition {
  fileprivate mutating func set(_ condition: Self, _ holds: Bool) {
    if holds { insert(condition) } else { remove(condition) }
  }
}
