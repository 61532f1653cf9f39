package import RaftCore

/// The events of a simulated cluster in order, as readable text.
package struct Trace: Equatable, Sendable {
  /// One event.
  ///
  /// It is indirect because copies of a message would otherwise triple the module's release build.
  package indirect enum Event: Equatable, Sendable {
    /// A member sent a message.
    case sent(Message)
    /// A message was delivered.
    case delivered(Message)
    /// A message was lost.
    case lost(Message)
    /// The network kept a copy of a message to deliver later.
    case duplicated(Message)
    /// The network held a message back.
    case delayed(Message)
    /// A held-back message is in transit again.
    case released(Message)
    /// A node of somebody else sent a message.
    case posted(Parcel)
    /// Such a message was delivered, or lost.
    case carried(Parcel, isLost: Bool)
    /// A member handled a `Ready`.
    case worked(UInt64)
    /// A member's append thread wrote to storage.
    case appended(UInt64)
    /// A member synced its writes.
    case synced(UInt64)
    /// A member's apply thread applied committed entries.
    case applied(UInt64)
    /// A member's clock ticked.
    case ticked(UInt64)
    /// A member was asked to campaign.
    case campaigned(UInt64)
    /// A member received the proposal with this number.
    case proposed(UInt64, UInt64)
    /// A member received the proposals with these numbers at once.
    case proposedMany(UInt64, ClosedRange<UInt64>)
    /// A member received a proposal for a membership change.
    case proposedChange(UInt64, String)
    /// A member applied a membership change and now has this configuration.
    case changed(UInt64, TrackerConfig)
    /// A member was asked for a read; the index is the commit index at that time.
    case asked(UInt64, UInt64)
    /// A member answered a read, which is valid at this index.
    case answered(UInt64, UInt64)
    /// A member crashed and lost this many unsynced writes.
    case crashed(UInt64, lost: Int)
    /// A member restarted from its disk.
    case restarted(UInt64)
    /// A member was paused or resumed.
    case paused(UInt64, Bool)
    /// A member's disk was stalled or resumed.
    case stalled(UInt64, Bool)
    /// A member took a snapshot at an index and compacted its log.
    case compacted(UInt64, UInt64)
    /// A member was asked to transfer leadership to another.
    case transferred(UInt64, to: UInt64)
    /// A member was asked to forget its leader.
    case forgot(UInt64)
    /// A member was isolated from all others.
    case isolated(UInt64)
    /// These members were separated from the others.
    case split([UInt64])
    /// The link from one member to another was broken.
    case brokeLink(UInt64, UInt64)
    /// All links were repaired.
    case healed
    /// The new state of a member.
    case state(UInt64, RaftSummary)
    /// A member was elected leader of a term.
    case elected(UInt64, term: UInt64)
    /// An index became committed; this member is the first to know.
    case committed(UInt64, UInt64)
    /// The group goes on like this, and the trace leaves it out.
    case waited
    /// A law was broken.
    case broke(BrokenRaftLaw)
  }

  /// A message whose content only its nodes know.
  package struct Parcel: Equatable, Sendable {
    /// Tells it from all other messages of the run.
    let number: Int
    let from: UInt64
    let to: UInt64
    /// Term of the sender.
    let term: UInt64
    let text: String

    /// Creates a parcel.
    package init(number: Int, from: UInt64, to: UInt64, term: UInt64, text: String) {
      (self.number, self.from, self.to, self.term, self.text) = (number, from, to, term, text)
    }
  }

  /// All events, in order.
  package private(set) var events: [Event] = []
  /// For each event, the number of its step; 0 before the first step.
  package private(set) var steps: [Int] = []
  /// Number of the current step.
  private var step = 0
  private var summaries: [UInt64: RaftSummary] = [:]
  private var committed: UInt64 = 0
  private var shownCount = 0
  private var isPaused = false

  /// Creates an empty trace.
  package init() {}

  /// Creates a trace from events, for tests.
  package init(_ events: [Event]) { for event in events { note(event) } }

  /// Starts the next step.
  package mutating func beginStep() { step += 1 }

  /// Goes on after a pause.
  mutating func resume() { isPaused = false }

  /// Leaves out what follows, until the trace resumes or a law is broken.
  ///
  /// A group that waits in vain repeats the same events over and over.
  package mutating func pause() {
    note(.waited)
    isPaused = true
  }

  /// Adds an event.
  package mutating func note(_ event: Event) {
    if isPaused { if case .broke = event {} else { return } }
    events.append(event)
    steps.append(step)
  }

  /// Adds the new state of a member if it changed, and a new leader or commit index.
  package mutating func note(_ summary: RaftSummary, of id: UInt64) {
    let before = summaries.updateValue(summary, forKey: id)
    guard before != summary else { return }
    note(.state(id, summary))
    if summary.state == .leader, before?.state != .leader { note(.elected(id, term: summary.term)) }
    if summary.committed > committed {
      committed = summary.committed
      note(.committed(id, summary.committed))
    }
  }

  /// Returns the events since the last call, one line each.
  mutating func takeLines() -> [String] {
    defer { shownCount = events.count }
    return events[shownCount...].filter(\.isShown).map(\.description)
  }
}

extension Trace.Event {
  /// Whether the event gets a line; sent messages do not, as their delivery or loss does.
  package var isShown: Bool {
    switch self {
    case .sent, .posted: false
    default: true
    }
  }

  /// The member to which the event belongs; nil if it concerns links or the whole cluster.
  package var member: UInt64? {
    switch self {
    case .sent(let message): message.from
    case .posted(let parcel): parcel.from
    case .carried(let parcel, _): parcel.to
    case .delivered(let message), .lost(let message), .duplicated(let message),
      .delayed(let message), .released(let message):
      message.to
    case .worked(let id), .appended(let id), .synced(let id), .applied(let id), .ticked(let id),
      .campaigned(let id), .proposed(let id, _), .proposedChange(let id, _), .changed(let id, _),
      .asked(let id, _), .answered(let id, _), .crashed(let id, _), .restarted(let id),
      .paused(let id, _), .stalled(let id, _), .compacted(let id, _), .transferred(let id, _),
      .forgot(let id), .isolated(let id), .state(let id, _), .elected(let id, _),
      .committed(let id, _), .proposedMany(let id, _):
      id
    case .split, .brokeLink, .healed, .waited, .broke: nil
    }
  }
}

extension Trace.Event: CustomStringConvertible {
  /// The event in one line.
  package var description: String {
    switch self {
    case .sent(let message): "sent: " + describe(message)
    case .posted(let parcel): "sent: \(parcel.from)->\(parcel.to) \(parcel.text)"
    case .carried(let parcel, let isLost):
      "\(isLost ? "lost: " : "")\(parcel.from)->\(parcel.to) \(parcel.text)"
    case .delivered(let message): describe(message)
    case .lost(let message): "lost: " + describe(message)
    case .duplicated(let message): "copied: " + describe(message)
    case .delayed(let message): "kept back: " + describe(message)
    case .released(let message): "let go: " + describe(message)
    case .worked(let id): "\(id) handles what is ready"
    case .appended(let id): "\(id) writes"
    case .synced(let id): "\(id) syncs"
    case .applied(let id): "\(id) applies"
    case .ticked(let id): "\(id) ticks"
    case .campaigned(let id): "\(id) campaigns"
    case .proposed(let id, let number): "\(id) proposes request \(number)"
    case .proposedMany(let id, let numbers):
      "\(id) proposes the requests \(numbers.lowerBound) to \(numbers.upperBound)"
    case .proposedChange(let id, let steps): "\(id) proposes the change [\(steps)]"
    case .changed(let id, let config): "\(id) is at \(config)"
    case .asked(let id, let floor): "\(id) asks to read what is committed up to \(floor)"
    case .answered(let id, let index): "\(id) may read at \(index)"
    case .crashed(let id, let lost): "\(id) crashes and loses \(lost) writes"
    case .restarted(let id): "\(id) starts"
    case .paused(let id, let isPaused): "\(id) \(isPaused ? "stands still" : "goes on")"
    case .stalled(let id, let isStalled):
      "the disk of \(id) \(isStalled ? "stands still" : "goes on")"
    case .compacted(let id, let index): "\(id) takes a snapshot of \(index)"
    case .transferred(let id, let to): "\(id) is asked to hand over to \(to)"
    case .forgot(let id): "\(id) is asked to forget its leader"
    case .isolated(let id): "\(id) is cut off"
    case .split(let side): "\(list(side)) and the others are cut off from each other"
    case .brokeLink(let from, let to): "the link from \(from) to \(to) breaks"
    case .healed: "all links work"
    case .state(let id, let now):
      "  \(id): \(now.state) of term \(now.term), vote \(now.vote), lead \(now.lead), "
        + "log to \(now.lastIndex), commit \(now.committed), applied \(now.applied)"
    case .elected(let id, let term): "  \(id) leads term \(term)"
    case .committed(let id, let index): "  \(index) is committed, as \(id) knows"
    case .waited: "more timeouts pass"
    case .broke(let law): "broken: \(law)"
    }
  }

  private func list(_ ids: [UInt64]) -> String { ids.map(String.init).joined(separator: " ") }
}
