package import DataDriven
internal import EtcdMessages
internal import RaftCore

/// A refused command; the text is its answer.
struct CommandError: Error {
  /// The answer.
  var text: String
  init(_ text: String) { self.text = text }
  init(_ error: RaftError) { text = error.description }
}

/// Nodes and the network between them, controlled by the commands of a transcript.
///
/// > Source: raft-interaction.md §2.
package struct InteractionEnvironment {
  /// One node with the messages to its storage threads.
  struct Node {
    /// The raft node.
    var raw: RawNode
    /// Its settings.
    var config: Config
    /// Snapshots of its application after each applied entry, oldest first; never empty.
    ///
    /// The latest one is sent to lagging followers, whatever the log was compacted to.
    var history: [Snapshot] { didSet { offerSnapshot() } }
    /// Messages to its append thread.
    var appendWork: [Message] = []
    /// Messages to its apply thread.
    var applyWork: [Message] = []
    /// Whether an error while writing or applying has stopped the node for good.
    var hasStopped = false

    /// The latest snapshot of the application.
    var latest: Snapshot { history[history.count - 1] }

    /// Gives raft the latest snapshot, for followers that lag.
    mutating func offerSnapshot() { raw.offer(latest) }
  }

  /// The nodes; the one at position *i* has ID *i + 1*.
  var nodes: [Node] = []
  /// Messages in transit, in the order they were sent.
  var messages: [Message] = []
  /// Output of the current command.
  var output = CommandOutput()

  /// Creates an environment without nodes.
  package init() {}

  /// Runs a command.
  ///
  /// - Returns: What the command prints, or `ok` if it prints nothing.
  /// - Throws: ``DirectiveFault`` if the command is invalid
  package mutating func run(_ directive: Directive) throws(DirectiveFault) -> String {
    output.reset()
    do {
      try perform(directive)
    } catch let fault as DirectiveFault {
      throw fault
    } catch let error as CommandError {
      if output.level == nil { return error.text }
      output.write(error.text)
    } catch {
      throw directive.fault("\(error)")
    }
    return output.text.isEmpty ? "ok" : output.text
  }

  /// The arguments with values that each command takes.
  private static let keys: [String: Set<String>] = [
    "add-nodes": [
      "voters", "learners", "index", "content", "inflight", "async-storage-writes", "prevote",
      "checkquorum", "max-committed-size-per-ready", "max-size-per-msg",
      "max-uncommitted-entries-size", "max-inflight-bytes", "disable-proposal-forwarding",
      "disable-conf-change-validation", "step-down-on-removal", "read-only",
    ],
    "deliver-msgs": ["drop", "type"], "propose-conf-change": ["v1", "transition"],
    "report-snapshot": ["failed"], "set-randomized-election-timeout": ["timeout"],
    "stabilize": ["log-level"], "transfer-leadership": ["from", "to"],
  ]

  private mutating func perform(_ directive: Directive) throws {
    try directive.refuseAll(
      but: Self.keys[directive.command] ?? [],
      takesInput: directive.command == "propose-conf-change"
    )
    switch directive.command {
    case "_breakpoint": break
    case "add-nodes": try addNodes(directive)
    case "campaign": try withNode(directive) { $0.campaign() }
    case "compact": try compact(directive)
    case "deliver-msgs": try deliverMessages(directive)
    case "forget-leader": try withNode(directive) { $0.forgetLeader() }
    case "log-level": try setLevel(directive.arguments.first?.key ?? "")
    case "process-ready":
      try forEachNode(directive, "handling Ready") { try $0.processReady($1) }
    case "process-append-thread":
      try forEachNode(directive, "processing append thread") { try $0.processAppendThread($1) }
    case "process-apply-thread":
      try forEachNode(directive, "processing apply thread") { try $0.processApplyThread($1) }
    case "propose": try propose(directive)
    case "propose-conf-change": try proposeConfChange(directive)
    case "raft-log": printLog(try onePosition(directive))
    case "raft-state": printState()
    case "read-index": try readIndex(directive)
    case "report-snapshot": try reportSnapshot(directive)
    case "report-unreachable": try reportUnreachable(directive)
    case "send-snapshot": try sendSnapshot(directive)
    case "set-randomized-election-timeout": try setTimeout(directive)
    case "stabilize": try stabilize(directive)
    case "status": output.write(nodes[try onePosition(directive)].raw.status.progress.description)
    case "tick-election":
      let position = try onePosition(directive)
      tick(position, nodes[position].config.electionTick)
    case "tick-heartbeat":
      let position = try onePosition(directive)
      tick(position, nodes[position].config.heartbeatTick)
    case "transfer-leadership": try transferLeadership(directive)
    default: throw CommandError(try directive.answerAsUnknown())
    }
  }

  // MARK: Nodes

  /// Returns the position of the node with an ID.
  func position(_ id: String, _ directive: Directive) throws(DirectiveFault) -> Int {
    let number: Int = try directive.number(id)
    guard nodes.indices.contains(number - 1) else {
      throw directive.fault("there is no node \(id)")
    }
    if nodes[number - 1].hasStopped { throw directive.fault("node \(id) has stopped") }
    return number - 1
  }

  /// Returns the positions of the nodes named by arguments without a value, in their order.
  func positions(_ directive: Directive) throws(DirectiveFault) -> [Int] {
    var found: [Int] = []
    for argument in directive.arguments where argument.values.isEmpty {
      found.append(try position(argument.key, directive))
    }
    return found
  }

  /// Returns the position of the first node that is named.
  func onePosition(_ directive: Directive) throws(DirectiveFault) -> Int {
    guard let first = directive.arguments.first else { throw directive.fault("no node is named") }
    return try position(first.key, directive)
  }

  /// Runs an operation on a node and prints the events that it logs.
  mutating func with<R, E: Error>(
    _ position: Int,
    _ body: (inout RawNode) throws(E) -> R
  ) throws(E) -> R {
    defer { printEvents(position) }
    return try body(&nodes[position].raw)
  }

  private mutating func printEvents(_ position: Int) {
    for event in nodes[position].raw.takeEvents() {
      output.write(event, of: nodes[position].raw.id)
    }
  }

  private mutating func withNode(
    _ directive: Directive,
    _ body: (inout RawNode) -> Void
  ) throws(DirectiveFault) {
    with(try onePosition(directive), body)
  }

  /// Runs an operation on each named node; several nodes get a heading each.
  private mutating func forEachNode(
    _ directive: Directive,
    _ heading: String,
    _ body: (inout Self, Int) throws -> Void
  ) throws {
    let positions = try positions(directive)
    for position in positions {
      if positions.count == 1 {
        try body(&self, position)
      } else {
        output.write("> \(position + 1) \(heading)\n")
        try indented { try body(&$0, position) }
      }
    }
  }

  /// Runs an operation and indents what it prints.
  mutating func indented(_ body: (inout Self) throws -> Void) rethrows {
    let mark = output.mark
    defer { output.indent(from: mark) }
    try body(&self)
  }
}
