internal import ByteCoding
internal import EtcdMessages
internal import RaftCore

/// Writes the events of a member in the format that `Traceetcdraft.tla` reads.
///
/// > Source: etcd-io/raft `state_trace.go`; `tla/Traceetcdraft.tla`.
struct TraceLine {
  private var json = JSONWriter()

  /// Returns the line of an event; nil for a message that the specification does not have.
  static func bytes(of event: TracingEvent) -> [UInt8]? {
    guard let name = name(of: event.action) else { return nil }
    var line = TraceLine()
    line.write(event, named: name)
    return line.json.bytes + [UInt8(ascii: "\n")]
  }

  /// Returns the specification's name for a type of messages; nil if it has none.
  static func name(of type: MessageType) -> String? {
    switch type {
    case .app, .heartbeat, .snap: "AppendEntriesRequest"
    case .appResp, .heartbeatResp: "AppendEntriesResponse"
    case .vote: "RequestVoteRequest"
    case .voteResp: "RequestVoteResponse"
    default: nil
    }
  }

  private static func name(of action: TracingEvent.Action) -> String? {
    switch action {
    case .initState: "InitState"
    case .becomeFollower: "BecomeFollower"
    case .becomeCandidate: "BecomeCandidate"
    case .becomeLeader: "BecomeLeader"
    case .commit: "Commit"
    case .replicate: "Replicate"
    case .changeConf: "ChangeConf"
    case .applyConfChange: "ApplyConfChange"
    case .ready: "Ready"
    case .send(let message): name(of: message.type).map { "Send" + $0 }
    case .receive(let message): name(of: message.type).map { "Receive" + $0 }
    }
  }

  private mutating func write(_ event: TracingEvent, named name: String) {
    json.beginObject()
    json.field("tag", "trace")
    json.key("event")
    json.beginObject()
    json.field("name", name)
    json.field("nid", "\(event.id)")
    writeState(of: event)
    switch event.action {
    case .send(let message), .receive(let message): write(message)
    case .changeConf(let change):
      writeChange("changes") { json in
        json.beginArray()
        for step in change.changes {
          json.beginObject()
          json.field("nid", "\(step.nodeID)")
          json.field("action", Self.name(of: step.type))
          json.endObject()
        }
        json.endArray()
      }
    case .applyConfChange(let voters): writeChange("newconf") { Self.write(voters, to: &$0) }
    default: break
    }
    json.endObject()
    json.endObject()
  }

  private mutating func writeState(of event: TracingEvent) {
    json.key("state")
    json.beginObject()
    json.field("term", event.summary.term)
    json.field("vote", "\(event.summary.vote)")
    json.field("commit", event.summary.committed)
    json.endObject()
    json.field("role", "\(event.summary.state)")
    json.field("log", event.summary.lastIndex)
    json.key("conf")
    json.beginArray()
    for half in [event.voters.incoming, event.voters.outgoing] { Self.write(half.ids, to: &json) }
    json.endArray()
  }

  private mutating func write(_ message: Message) {
    json.key("msg")
    json.beginObject()
    json.field("type", "\(message.type)")
    json.field("term", message.term)
    json.field("from", "\(message.from)")
    json.field("to", "\(message.to)")
    // For the specification, a snapshot is an append of all entries up to its index.
    json.field("entries", message.snapshot?.index ?? UInt64(message.entries.count))
    json.field("logTerm", message.logTerm)
    json.field("index", message.index)
    json.field("commit", message.commit)
    json.field("vote", "\(message.vote)")
    json.field("reject", message.reject)
    json.field("rejectHint", message.rejectHint)
    json.endObject()
  }

  private mutating func writeChange(_ name: String, _ value: (inout JSONWriter) -> Void) {
    for key in ["prop", "cc"] {
      json.key(key)
      json.beginObject()
    }
    json.key(name)
    value(&json)
    for _ in 0..<2 { json.endObject() }
  }

  private static func name(of type: ConfChangeType) -> String {
    type == .addNode ? "AddNewServer" : type == .removeNode ? "RemoveServer" : "AddLearner"
  }

  private static func write(_ ids: [UInt64], to json: inout JSONWriter) {
    json.beginArray()
    for id in ids { json.string("\(id)") }
    json.endArray()
  }
}
