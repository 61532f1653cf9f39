internal import RaftCore
internal import Simulation

/// Nodes of any implementation, with the network between them; the caller decides what happens.
final class NodeGroup {
  typealias Letter = NodeNetwork.Letter

  let settings: NodeSettings
  private(set) var referee: NodeReferee
  private(set) var nodes: [(any RaftNode)?]
  var network: NodeNetwork
  /// The node that takes inputs without being asked for its ready; nil for none.
  private(set) var busy: Int?
  /// Whether each node gets all messages of a round before one `ready`.
  var batchesRounds = false
  /// Number of times that a node has got several messages before one `ready`.
  private(set) var batchedRoundCount = 0
  private var isInBatchedRound = false
  private(set) var trace = Trace()

  private let start: RaftNodeLaws.Start
  private var inputCounts: [Int]
  private(set) var sentCount = 0
  /// Size of the bodies of all messages so far.
  private(set) var sentByteCount = 0
  /// Number of the requests that came in bursts; 0 unless the case is a long one.
  private(set) var burstRequestCount = 0
  /// Number of the last request or read.
  private(set) var requestCount: UInt64 = 0
  private var isDrawn: Bool
  private var hasStarted = false

  init(
    _ settings: NodeSettings,
    nodeCount: Int,
    voterCount: Int,
    _ session: RaftNodeLaws.Session,
    isDrawn: Bool
  ) {
    (self.settings, start, self.isDrawn) = (settings, session.start, isDrawn)
    network = NodeNetwork(nodeCount: nodeCount, isOrdered: session.hasOrderedLinks)
    referee = NodeReferee(nodeCount: nodeCount, voterCount: voterCount)
    nodes = Array(repeating: nil, count: nodeCount)
    inputCounts = Array(repeating: 0, count: nodeCount)
    if !isDrawn { trace.pause() }
  }

  /// The running leader with the highest term.
  var leader: Int? {
    nodes.indices.filter { referee.records[$0].isLeader }
      .max { referee.records[$0].disk.term < referee.records[$1].disk.term }
  }

  func beginStep() { trace.beginStep() }

  /// Leaves what follows out of the picture.
  func stopDrawing() {
    trace.pause()
    isDrawn = false
  }

  // MARK: Nodes

  /// Starts the nodes that are not running.
  func startAll() throws {
    for position in nodes.indices { try restart(position) }
    hasStarted = true
  }

  func restart(_ position: Int) throws {
    guard nodes[position] == nil else { return }
    var own = settings
    own.id = UInt64(position) + 1
    own.seed += own.id + 8 * UInt64(sentCount)
    if hasStarted { trace.note(.restarted(own.id)) }
    network.connect(position, after: sentCount)
    nodes[position] = try start(own, referee.records[position].disk)
    try collect(position)
  }

  /// Ends a node; what it has not handed over is lost.
  func crash(_ position: Int) {
    guard nodes[position].take() != nil else { return }
    trace.note(.crashed(UInt64(position) + 1, lost: exchange(&inputCounts[position], with: 0)))
    referee.crash(position)
    if busy == position { busy = nil }
  }

  /// Chooses the node that batches its inputs, and processes the pending `Ready` of the previous one.
  func keepBusy(_ position: Int?) throws {
    if let old = exchange(&busy, with: position), old != position { try collect(old) }
  }

  private func give(
    _ input: NodeInput,
    to position: Int,
    _ event: @escaping (UInt64) -> Trace.Event
  ) throws {
    try prepare(input, for: position, event)()
  }

  /// Returns a function that gives a node an input; call such functions in the order they were made.
  private func prepare(
    _ input: NodeInput,
    for position: Int,
    _ event: @escaping (UInt64) -> Trace.Event
  ) -> () throws -> Void {
    let wantsReady = busy != position && !isInBatchedRound
    guard let answer = nodes[position]?.prepare(input, wantsReady: wantsReady) else { return {} }
    return { [self] in
      trace.note(event(UInt64(position) + 1))
      inputCounts[position] += 1
      if let ready = try answer() { try carryOut(ready, of: position) }
    }
  }

  private func collect(_ position: Int) throws {
    if let ready = try nodes[position]?.ready() { try carryOut(ready, of: position) }
  }

  private func carryOut(_ ready: NodeReady, of position: Int) throws {
    let id = UInt64(position) + 1
    inputCounts[position] = 0
    defer { if isDrawn { draw(position) } }
    try referee.take(ready, of: position)
    for (_, index) in ready.reads.sorted(by: { $0.key < $1.key }) {
      trace.note(.answered(id, index))
    }
    for message in ready.messages {
      try checkLaw(
        .validMessages,
        (1...UInt64(nodes.count)).contains(message.to),
        "node \(id) sends to \(message.to), which does not exist"
      )
      sentCount += 1
      sentByteCount += message.body.utf8.count
      let parcel = Trace.Parcel(
        number: sentCount,
        from: id,
        to: message.to,
        term: ready.term,
        text: message.label
      )
      trace.note(.posted(parcel))
      let letter = Letter(
        message: message,
        parcel: parcel,
        number: sentCount,
        term: ready.term,
        from: position,
        to: Int(message.to) - 1
      )
      if network.transit.count < NodeNetwork.transitCountMax {
        network.transit.append(letter)
      } else {
        lose(letter)
      }
    }
  }

  private func draw(_ position: Int) {
    let (id, record) = (UInt64(position) + 1, referee.records[position])
    let disk = record.disk
    let role: StateType =
      record.isLeader
      ? .leader : disk.vote == id && !referee.hasLeader(in: disk.term) ? .candidate : .follower
    let summary = RaftSummary(
      term: disk.term,
      vote: disk.vote,
      lead: record.isLeader ? id : 0,
      state: role,
      committed: disk.commit,
      applied: record.applied,
      lastIndex: disk.last.index
    )
    trace.note(summary, of: id)
  }

  // MARK: Inputs

  func tick(_ position: Int) throws { try give(.tick, to: position) { .ticked($0) } }

  func campaign(_ position: Int) throws { try give(.campaign, to: position) { .campaigned($0) } }

  /// Proposes a new request.
  func propose(_ position: Int) throws {
    requestCount += 1
    try give(.propose(.request(requestCount)), to: position) { .proposed($0, self.requestCount) }
  }

  /// Proposes new requests of a burst, with one `ready` after all of them.
  func propose(count: Int, at position: Int) throws {
    burstRequestCount += count
    guard count > 1 else { return try propose(position) }
    let numbers = requestCount + 1...requestCount + UInt64(count)
    requestCount = numbers.upperBound
    trace.note(.proposedMany(UInt64(position) + 1, numbers))
    for number in numbers { try nodes[position]?.handle(.propose(.request(number))) }
    try collect(position)
  }

  func propose(_ change: NodeEntry.Content, at position: Int) throws {
    referee.hasProposedChange = true
    try give(.propose(change), to: position) { .proposedChange($0, change.text) }
  }

  /// Asks for a new read.
  func read(_ position: Int) throws {
    requestCount += 1
    let floor = referee.ask(read: requestCount)
    try give(.read(requestCount), to: position) { .asked($0, floor) }
  }

  func transfer(by position: Int, to other: Int) throws {
    let heir = UInt64(other) + 1
    try give(.transfer(to: heir), to: position) { .transferred($0, to: heir) }
  }

  /// Compacts a node's log up to its applied index; returns false if there is nothing to compact.
  @discardableResult
  func compact(_ position: Int) throws -> Bool {
    let record = referee.records[position]
    guard nodes[position] != nil, busy != position, record.applied > record.disk.snapshot.index
    else { return false }
    let snapshot = referee.snapshot(at: record.applied)
    referee.compact(position, to: snapshot)
    try give(.compact(snapshot), to: position) { .compacted($0, snapshot.index) }
    return true
  }

  // MARK: Network

  /// Cuts the nodes whose bits are set off from the others.
  func split(_ bits: UInt64) {
    let ids = nodes.indices.filter { bits >> $0 & 1 == 1 }.map { UInt64($0) + 1 }
    let new = ids.count == nodes.count ? 0 : bits
    let others = new == 0 ? 0 : ~new & (1 << nodes.count - 1)
    guard new != network.side, others != network.side else { return }
    if network.side != 0 { trace.note(.healed) }
    network.side = new
    if new != 0 { trace.note(.split(ids)) }
  }

  /// Delivers a message in transit, unless the partition or the end of its receiver stops it.
  func deliver(_ letter: Letter) throws { try prepareDelivery(of: letter)() }

  /// Delivers the late messages of a link; they have passed any partition before it began.
  func release(from: Int, to: Int, newestFirst: Bool = false) throws {
    guard nodes[to] != nil else { return }
    let late = network.release(from: from, to: to)
    for arrive in (newestFirst ? late.reversed() : late).map(prepareArrival) { try arrive() }
  }

  private func prepareDelivery(of letter: Letter) -> () throws -> Void {
    guard nodes[letter.to] != nil, !network.separates(letter.from, letter.to) else {
      guard network.delaysAtPartitions else { return { self.lose(letter) } }
      network.delay(letter)
      return {}
    }
    if network.repeats { network.delay(letter) }
    return prepareArrival(of: letter)
  }

  private func prepareArrival(of letter: Letter) -> () throws -> Void {
    guard network.admit(letter) else { return { self.lose(letter) } }
    return prepare(.step(letter.message), for: letter.to) { _ in
      .carried(letter.parcel, isLost: false)
    }
  }

  private func lose(_ letter: Letter) { trace.note(.carried(letter.parcel, isLost: true)) }

  /// Takes the messages that get a fate out of transit; returns those that are to stay in it.
  @discardableResult
  func withhold(_ fate: () -> NodeStep.Fate?) -> [Letter] {
    var staying: [Letter] = []
    for letter in exchange(&network.transit, with: []) {
      switch fate() {
      case nil: network.transit.append(letter)
      case .stay: staying.append(letter)
      case .lost: lose(letter)
      case .late: network.delay(letter)
      }
    }
    return staying
  }

  /// Delivers the messages in transit, then their answers, and so on for some rounds.
  func exchangeMessages(rounds: Int) throws {
    for _ in 0..<rounds where !network.transit.isEmpty {
      // The one answer of a leader to hundreds of messages could be too long for the pipe.
      isInBatchedRound = batchesRounds && burstRequestCount == 0
      for deliver in exchange(&network.transit, with: []).map(prepareDelivery) { try deliver() }
      guard exchange(&isInBatchedRound, with: false) else { continue }
      for position in nodes.indices where position != busy && inputCounts[position] > 0 {
        if inputCounts[position] > 1 { batchedRoundCount += 1 }
        try collect(position)
      }
    }
  }

  /// Lets all clocks tick, and delivers what follows.
  func pass(ticks: Int = 1) throws {
    for _ in 0..<ticks {
      let ticks = nodes.indices.map { position in prepare(.tick, for: position) { .ticked($0) } }
      for tick in ticks { try tick() }
      try exchangeMessages(rounds: 8)
    }
  }
}
