internal import ByteCoding
internal import EtcdMember
internal import RaftCore

/// What happened in one run, for people: as lines of text, or as a picture.
package struct ClusterTrace: Sendable {
  /// To whom something happens.
  package enum Lane: Hashable {
    /// The links between the members.
    case network
    /// The member at a position.
    case member(Int)
    /// The disk of the member at a position.
    case disk(Int)
    /// The client with a number.
    case client(Int)
    /// Who manages members and users.
    case administrator

    var name: String {
      switch self {
      case .network: "network"
      case .member(let position): Host.name(at: position)
      case .disk(let position): Host.name(at: position) + " disk"
      case .client(let number): "c\(number + 1)"
      case .administrator: "operator"
      }
    }
  }

  /// What happens; the raw value is a class of the picture's style sheet.
  package enum Kind: String {
    /// States of a member or of the network, which last until the next one.
    case leader, follower, candidate, paused, partition, idle
    /// Requests, by their results.
    case served, refused, unknown
    /// Other things that happen.
    case sync, event, fault, recovery
  }

  struct Item {
    var kind: Kind
    var lane: Lane
    var text: String
    /// Simulated milliseconds.
    var time: Int
    /// When it is over; nil if it takes no time.
    var end: Int?
  }

  /// Description of the cluster.
  let settings: String
  private(set) var items: [Item] = []
  /// The broken law with its evidence; nil if all laws held.
  private(set) var failure: String?
  /// When the run ended.
  private(set) var end = 0
  /// Position of each lane's current state in ``items``.
  private var states: [Lane: Int] = [:]

  /// Begins a trace.
  package init(settings: String) { self.settings = settings }

  /// Adds something that happens.
  package mutating func add(
    _ kind: Kind,
    _ lane: Lane,
    _ text: String,
    at time: Int,
    until end: Int? = nil
  ) {
    items.append(Item(kind: kind, lane: lane, text: text, time: time, end: end))
  }

  /// Ends the state of a lane and begins another one, unless it is the same.
  package mutating func enter(_ kind: Kind, _ lane: Lane, _ text: String, at time: Int) {
    if let current = states[lane] {
      guard items[current].text != text else { return }
      items[current].end = time
    } else if kind == .idle {
      return
    }
    states[lane] = items.count
    add(kind, lane, text, at: time)
  }

  /// Notes the role of a member; nil if it does not run.
  mutating func show(_ member: Member?, on host: Host, at time: Int) {
    let lane = Lane.member(host.position)
    guard let raft = member?.summary else { return enter(.idle, lane, "is down", at: time) }
    let kind: Kind =
      raft.state == .leader ? .leader : raft.state == .follower ? .follower : .candidate
    enter(kind, lane, "is \(kind) in term \(raft.term)", at: time)
  }

  /// Adds the requests and the verdict.
  mutating func finish(_ calls: [ClientCall], failure: String?, at time: Int) {
    for call in calls {
      let kind: Kind = call.answer != nil ? .served : call.isRefused ? .refused : .unknown
      add(
        kind,
        call.lane,
        call.text,
        at: call.sent.time,
        until: call.answered?.time ?? call.sent.time
      )
    }
    finish(failure: failure, at: time)
  }

  /// Adds the verdict, and puts everything in the order of time.
  package mutating func finish(failure: String?, at time: Int) {
    (self.failure, end) = (failure, time)
    for current in states.values { items[current].end = time }
    states = [:]
    items.sort { $0.time < $1.time }
  }

  /// The settings and the events, one line each; syncs are left out.
  package var story: [String] {
    [settings]
      + items.filter { $0.kind != .sync }.map {
        "\(Self.text(of: $0.time)) \($0.kind == .recovery ? "" : $0.lane.name + " ")\($0.text)"
      }
  }

  /// The run as text: the settings, the events with their times in seconds, and the broken law.
  package var lines: [String] { story + (failure.map { [$0] } ?? []) }

  /// Returns milliseconds as seconds, such as `1.050`.
  package static func text(of time: Int) -> String {
    "\(time / 1_000).\(String(1_000 + time % 1_000).dropFirst())"
  }
}
