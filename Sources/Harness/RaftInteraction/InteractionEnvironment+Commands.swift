internal import DataDriven
internal import EtcdMessages
internal import RaftCore

extension InteractionEnvironment {
  // MARK: Inputs

  /// Ticks a node several times.
  mutating func tick(_ position: Int, _ count: Int) {
    for _ in 0..<count { with(position) { $0.tick() } }
  }

  /// Proposes the second word of a command as data.
  mutating func propose(_ directive: Directive) throws {
    let data = try secondWord(directive)
    try attempt(try onePosition(directive)) { (node) throws(RaftError) in try node.propose(data) }
  }

  /// Requests a linearizable read with the second word of a command as its context.
  mutating func readIndex(_ directive: Directive) throws {
    let context = try secondWord(directive)
    with(try onePosition(directive)) { $0.readIndex(context) }
  }

  private func secondWord(_ directive: Directive) throws(DirectiveFault) -> [UInt8] {
    guard directive.arguments.count == 2, directive.arguments[1].values.isEmpty else {
      throw directive.fault("expected a node and one word without a value")
    }
    return Array(directive.arguments[1].key.utf8)
  }

  /// Runs an operation on a node; a refusal becomes the answer of the command.
  mutating func attempt(
    _ position: Int,
    _ body: (inout RawNode) throws(RaftError) -> Void
  ) throws(CommandError) {
    do throws(RaftError) {
      try with(position, body)
    } catch {
      throw CommandError(error)
    }
  }

  /// Reports to a node that another one is unreachable.
  mutating func reportUnreachable(_ directive: Directive) throws {
    let named = try positions(directive)
    guard named.count == 2 else { throw directive.fault("expected two nodes") }
    with(named[0]) { $0.reportUnreachable(UInt64(named[1]) + 1) }
  }

  /// Reports to a leader whether a node has received its snapshot.
  mutating func reportSnapshot(_ directive: Directive) throws {
    let named = try positions(directive)
    guard named.count == 2 else { throw directive.fault("expected two nodes") }
    let failed = try directive.bool(for: "failed") ?? false
    with(named[0]) { $0.reportSnapshot(to: UInt64(named[1]) + 1, failed: failed) }
  }

  /// Transfers leadership.
  mutating func transferLeadership(_ directive: Directive) throws {
    guard let from: UInt64 = try directive.number(for: "from"), from != 0,
      let to: UInt64 = try directive.number(for: "to"), to != 0
    else { throw directive.fault("expected from=<id> to=<id>") }
    with(try position(String(from), directive)) { $0.transferLeadership(to: to) }
  }

  /// Sets a node's randomized election timeout.
  mutating func setTimeout(_ directive: Directive) throws {
    let timeout: Int? = try directive.number(for: "timeout")
    guard let timeout, timeout != 0 else { throw directive.fault("expected timeout=<n>") }
    with(try onePosition(directive)) { $0.setRandomizedElectionTimeout(timeout) }
  }

  /// Sends a node's latest snapshot to another node, without raft's involvement.
  mutating func sendSnapshot(_ directive: Directive) throws {
    let named = try positions(directive)
    guard named.count == 2 else { throw directive.fault("expected two nodes") }
    let sender = nodes[named[0]]
    var message = Message(
      .snap,
      to: UInt64(named[1]) + 1,
      from: sender.raw.id,
      term: sender.raw.basicStatus.hardState.term
    )
    message.snapshot = sender.latest
    messages.append(message)
    output.write(describe(message))
  }

  /// Sets the lowest level of events that are printed.
  mutating func setLevel(_ name: String) throws(CommandError) {
    guard let position = CommandOutput.levelNames.firstIndex(of: name.uppercased()) else {
      let names = CommandOutput.levelNames.joined(separator: " ")
      throw CommandError("log levels must be either of [\(names)]")
    }
    output.level = LogLevel(rawValue: UInt8(position))
  }

  // MARK: Storage

  /// Compacts a node's log and prints the remaining entries.
  mutating func compact(_ directive: Directive) throws {
    guard directive.arguments.count == 2 else { throw directive.fault("expected a node, an index") }
    let position = try onePosition(directive)
    let index: UInt64 = try directive.number(directive.arguments[1].key)
    guard index <= nodes[position].raw.basicStatus.applied else {
      throw directive.fault("entry \(index) is not applied yet")
    }
    do throws(StorageError) {
      try nodes[position].raw.compact(to: index)
    } catch {
      throw CommandError(error.description)
    }
    printLog(position)
  }

  /// Prints the entries in a node's storage.
  mutating func printLog(_ position: Int) {
    let storage = nodes[position].raw.storage
    if storage.entries.isEmpty {
      output.write(
        "log is empty: first index=\(storage.firstIndex), last index=\(storage.lastIndex)"
      )
    } else {
      output.write(describe(storage.entries))
    }
  }

  /// Prints one line for each node.
  mutating func printState() {
    for node in nodes {
      let status = node.raw.basicStatus
      let kind = status.config.voters.contains(status.id) ? "Voter" : "Non-Voter"
      output.write(
        "\(status.id): \(status.softState.state) (\(kind)) Term:\(status.hardState.term) "
          + "Lead:\(status.softState.lead)\n"
      )
    }
  }
}
