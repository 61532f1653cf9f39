internal import ByteCoding

/// A node in a program of somebody else.
final class PipedNode: RaftNode {
  private let id: UInt64
  private let pipe: ProgramPool.Pipe

  init(_ settings: NodeSettings, _ disk: NodeDisk, _ pipe: ProgramPool.Pipe) {
    (id, self.pipe) = (settings.id, pipe)
    tell("start") { json in
      json.field("electionTicks", settings.electionTicks)
      json.field("seed", settings.seed)
      json.field("singleEntries", settings.sendsSingleEntries)
      json.field("stable", settings.isStable)
      json.write(term: disk.term, vote: disk.vote, commit: disk.commit, disk.snapshot, disk.entries)
    }
  }

  deinit { tell("crash") }

  private func tell(_ operation: String, _ fields: (inout JSONWriter) -> Void = { _ in }) {
    pipe.tell(operation) {
      $0.field("node", id)
      fields(&$0)
    }
  }

  func handle(_ input: NodeInput) {
    switch input {
    case .tick: tell("tick")
    case .campaign: tell("campaign")
    case .step(let message): tell("step") { $0.field("body", message.body) }
    case .propose(let content): tell("propose") { $0.write(content) }
    case .read(let number): tell("read") { $0.field("read", number) }
    case .compact(let snapshot): tell("compact") { $0.write(snapshot) }
    case .transfer(let heir): tell("transfer") { $0.field("to", heir) }
    }
  }

  func ready() throws -> NodeReady {
    try pipe.ask("ready", { $0.field("node", id) }, reading: NodeReady.init)
  }

  /// Asks for the first `ready` of a founder, and returns what the program needs of the laws.
  func needs() throws -> ProgramNeeds {
    try pipe.ask("ready") {
      $0.field("node", id)
    } reading: { line in
      // A founder has term 1, so this is no answer of a node.
      _ = (try NodeReady(line), try line.required("term"))
      return try ProgramNeeds(names: try line.texts("needs"), sizes: try line.numbers("sizes"))
    }
  }

  /// Queues a `ready` line, and returns a function that waits for its answer.
  fileprivate func askForReady() -> () throws -> NodeReady {
    pipe.ask("ready") { $0.field("node", id) }
    return { [pipe] in try pipe.answer(reading: NodeReady.init) }
  }
}

/// What a program asks for in its first answer; a program that asks for nothing gets no new lines.
struct ProgramNeeds: Sendable {
  /// Whether a line `case` begins each case.
  var caseLines = false
  /// Whether each link must keep the order of its messages, and never repeat one.
  var orderedLinks = false
  /// The numbers of nodes with which it can found a group.
  let sizes: Set<Int>

  init(names: [String], sizes: [UInt64]) throws {
    guard sizes.isEmpty || sizes.contains(3) && sizes.allSatisfy({ 1...5 ~= $0 }) else {
      throw MalformedLine(description: "`sizes` must have 3, and only numbers from 1 to 5")
    }
    self.sizes = sizes.isEmpty ? Set(1...5) : Set(sizes.map(Int.init))
    for name in names {
      switch name {
      case "case": caseLines = true
      case "orderedLinks": orderedLinks = true
      default: throw MalformedLine(description: "`needs` may have only `case` and `orderedLinks`")
      }
    }
  }
}

extension RaftNode {
  /// Returns a function that delivers an input and, if `wantsReady`, returns the next `NodeReady`.
  ///
  /// A piped program gets all prepared inputs in one write. Call the functions in the same order.
  package func prepare(_ input: NodeInput, wantsReady: Bool) -> () throws -> NodeReady? {
    guard let piped = self as? PipedNode else {
      return {
        try self.handle(input)
        return wantsReady ? try self.ready() : nil
      }
    }
    piped.handle(input)
    return wantsReady ? piped.askForReady() : { nil }
  }
}

/// The other end of the pipe: our own nodes, as `assay raft node` runs them.
package struct ReferenceNodes {
  private var nodes: [UInt64: ReferenceNode] = [:]

  /// Creates a program without nodes.
  package init() {}

  /// Carries out a line, and returns its answer; empty for none.
  package mutating func answer(_ bytes: [UInt8]) throws -> [UInt8] {
    try JSONLine.read(bytes) { line in
      let (operation, id) = (try line.text("op"), try line.required("node"))
      switch (operation, nodes[id]) {
      case ("start", _): nodes[id] = try ReferenceNode(try NodeSettings(line), try NodeDisk(line))
      case ("crash", _): nodes[id] = nil
      case (_, nil): throw MalformedLine(description: "node \(id) was not started")
      case ("ready", let node?): return try node.ready().line
      case (_, let node?): try node.handle(try NodeInput(operation, line))
      }
      return []
    }
  }
}

// MARK: - Writing

extension JSONWriter {
  fileprivate mutating func write(_ content: NodeEntry.Content) {
    switch content {
    case .empty: break
    case .request(let number): field("request", number)
    case .add(let id): field("add", id)
    case .remove(let id): field("remove", id)
    }
  }

  fileprivate mutating func write(_ name: String, _ entries: [NodeEntry]) {
    objects(name, entries) { json, entry in
      json.field("index", entry.index)
      json.field("term", entry.term)
      json.write(entry.content)
      if !entry.voters.isEmpty { json.write(voters: entry.voters) }
    }
  }

  fileprivate mutating func write(_ snapshot: NodeSnapshot) {
    object("snapshot") { json in
      json.field("index", snapshot.index)
      json.field("term", snapshot.term)
      json.write(voters: snapshot.voters)
    }
  }

  private mutating func write(voters: Set<UInt64>) {
    key("voters")
    value(.array(voters.sorted().map { .number("\($0)") }))
  }

  fileprivate mutating func write(
    term: UInt64,
    vote: UInt64,
    commit: UInt64,
    _ snapshot: NodeSnapshot?,
    _ entries: [NodeEntry]
  ) {
    field("term", term)
    field("vote", vote)
    field("commit", commit)
    if let snapshot { write(snapshot) }
    write("entries", entries)
  }
}

extension NodeReady {
  fileprivate var line: [UInt8] {
    JSONWriter.line { json in
      json.write(term: term, vote: vote, commit: commit, snapshot, entries)
      json.field("leader", isLeader)
      json.write("committed", committed)
      json.objects("messages", messages) { json, message in
        json.field("to", message.to)
        json.field("label", message.label)
        json.field("body", message.body)
      }
      json.objects("reads", reads.sorted { $0.key < $1.key }) { json, read in
        json.field("read", read.key)
        json.field("index", read.value)
      }
    }
  }
}

// MARK: - Reading

extension NodeEntry.Content {
  fileprivate init(_ line: JSONLine) throws {
    let (request, added, removed) = (
      try line.number("request"), try line.number("add"), try line.number("remove")
    )
    self =
      request > 0
      ? .request(request) : added > 0 ? .add(added) : removed > 0 ? .remove(removed) : .empty
  }
}

extension NodeEntry {
  fileprivate init(_ line: JSONLine) throws {
    self.init(
      index: try line.required("index"),
      term: try line.required("term"),
      content: try Content(line)
    )
    voters = Set(try line.numbers("voters"))
  }
}

extension NodeSnapshot {
  fileprivate init(_ line: JSONLine) throws {
    self.init(
      index: try line.number("index"),
      term: try line.number("term"),
      voters: Set(try line.numbers("voters"))
    )
  }
}

extension NodeSettings {
  fileprivate init(_ line: JSONLine) throws {
    self.init()
    (id, seed) = (try line.number("node"), try line.number("seed"))
    electionTicks = Int(try line.required("electionTicks"))
    (sendsSingleEntries, isStable) = (try line.flag("singleEntries"), try line.flag("stable"))
  }
}

extension NodeDisk {
  fileprivate init(_ line: JSONLine) throws {
    self.init()
    (term, vote, commit) = (
      try line.number("term"), try line.number("vote"), try line.number("commit")
    )
    if let found = try line.object("snapshot") { snapshot = try NodeSnapshot(found) }
    entries = try line.objects("entries").map(NodeEntry.init)
  }
}

extension NodeInput {
  fileprivate init(_ operation: String, _ line: JSONLine) throws {
    switch operation {
    case "tick": self = .tick
    case "campaign": self = .campaign
    case "step":
      self = .step(NodeMessage(to: try line.number("node"), label: "", body: try line.text("body")))
    case "propose": self = .propose(try NodeEntry.Content(line))
    case "read": self = .read(try line.required("read"))
    case "compact": self = .compact(try NodeDisk(line).snapshot)
    case "transfer": self = .transfer(to: try line.required("to"))
    default: throw MalformedLine(description: "unknown `op`")
    }
  }
}

extension NodeReady {
  fileprivate init(_ line: JSONLine) throws {
    self.init()
    (term, vote, commit) = (
      try line.number("term"), try line.number("vote"), try line.number("commit")
    )
    isLeader = try line.flag("leader")
    // A language without optional values writes zeros for "none".
    func some(_ name: String) throws -> NodeSnapshot? {
      try line.object(name).map(NodeSnapshot.init).flatMap { $0.index > 0 ? $0 : nil }
    }
    (snapshot, compacted) = (try some("snapshot"), try some("compacted"))
    let truncation = try line.number("truncate")
    truncatedFrom = truncation > 0 ? truncation : nil
    entries = try line.objects("entries").map(NodeEntry.init)
    committed = try line.objects("committed").map(NodeEntry.init)
    messages = try line.objects("messages").map {
      NodeMessage(
        to: try $0.required("to"),
        label: harmless(try $0.text("label")),
        body: try $0.text("body")
      )
    }
    for read in try line.objects("reads") {
      reads[try read.required("read")] = try read.number("index")
    }
  }
}
