import Applying
import ClusterState
import EtcdMember
import EtcdMessages
import LeaseCore
import MemberDriver
package import PropertyTesting
import ProtoWire
import SchemaFormat

extension MemberLaws {
  /// Returns the law about adding, promoting, updating and removing members.
  package static func membership() -> Law {
    Law(
      "a change of members never costs the quorum, and a healthy cluster refuses no valid one",
      cases: 8,
      reaching: ["a change was refused to save the quorum", "a member joined"]
    ) { choices in
      var run = try MembershipRun(choices)
      try choices.steps(planned: 14) { _ in try run.step() }
    }
  }

  /// Returns the law about `--force-new-cluster`.
  package static func survivor() -> Law {
    Law("a member that is forced to go on alone keeps what it had stored", cases: 10) {
      choices in
      let world = try MemberWorld(choices)
      try choices.steps(0...8) { number in
        if choices.chance(1, in: 5) { try world.disturb() }
        try world.serve(.put("k", "\(number)"))
      }
      let (position, isAlone) = (world.anyone(), world.group.members.count == 1)
      let (id, applied) = (
        try world.member(position).id, try world.member(position).machine.revision
      )
      let isStored = choices.chance(2, in: 3)
      if isStored { world.pass(200) }
      for other in world.group.members.indices { try world.end(other) }
      var revisions = (isStored || isAlone ? applied : 1)...applied
      for isForced in [true, choices.bool()] {
        choices.note("m\(position + 1) starts\(isForced ? " a new cluster" : "")")
        try world.group.start(position) { $0.forcesNewCluster = isForced }
        try world.settle()
        let member = try world.member(position)
        try choices.equal(member.cluster.members.map(\.id), [id], "the members")
        let revision = member.machine.revision
        try choices.hold(
          revisions.contains(revision),
          "revision \(revision), expected \(revisions)"
        )
        try world.serve(.put("k"), at: position)
        revisions = revision + 1...revision + 1
        try world.end(position)
      }
    }
  }
}

/// A cluster whose members change, with a list of them.
private struct MembershipRun {
  private struct Peer {
    var id: UInt64
    var url: String
    var isLearner = false
    /// Its position in the group; nil until it has started.
    var position: Int?
  }

  private let choices: Choices
  private let world: MemberWorld
  private var peers: [Peer] = []
  private var urlCount = 0
  /// Time of the last start or stop of any member.
  private var changed: Int64 = 0

  init(_ choices: Choices) throws {
    self.choices = choices
    world = try MemberWorld(choices, count: choices.element(of: [3, 1, 2, 4, 5]))
    peers = try world.reachable.map {
      Peer(id: try world.member($0).id, url: "http://m\($0 + 1):2380", position: $0)
    }
  }

  private func runs(_ peer: Peer) -> Bool { peer.position.map(world.reachable.contains) ?? false }
  private var voters: [Peer] { peers.filter { !$0.isLearner } }
  private var hasQuorum: Bool { 2 * voters.count(where: runs) > voters.count }
  private var isHealthy: Bool { voters.allSatisfy(runs) && world.now - changed > 5_100 }
  private func someVoter() -> Int {
    choices.element(of: voters.filter(runs).compactMap(\.position))
  }

  mutating func step() throws {
    if choices.chance(2, in: 3) { world.pass(5_200) }
    let place = choices.element(of: peers.indices)
    switch choices.weighted([(3, 0), (3, 1), (2, 2), (1, 3), (4, 4), (1, 5)]) {
    case 0: try add()
    case 1: try remove(place)
    case 2: try promote(peers.firstIndex(where: \.isLearner) ?? place)
    case 3: try update(place)
    case 4: try runs(peers[place]) ? stop(place) : start(place)
    default: try moveLeader(to: peers[place])
    }
    try choices.hold(hasQuorum, "only \(voters.count(where: runs)) of \(voters.count) voters run")
    try world.settle()
    try world.serve(.put("k"), at: someVoter())
    for peer in peers where runs(peer) { try check(peer) }
  }

  private func check(_ peer: Peer) throws {
    guard let position = peer.position else { return }
    let listed = try world.member(position).cluster.members.map {
      "\($0.id) \($0.peerURLs ?? []) \($0.isLearner)"
    }
    let expected = peers.map { "\($0.id) \([$0.url]) \($0.isLearner)" }
    try choices.equal(listed.sorted(), expected.sorted(), "the members of m\(position + 1)")
    guard peer.isLearner else { return }
    for request in [ClientRequest.put("k"), .range("k")] {
      let error = try world.ask(position, request, as: .none).error
      try choices.equal(error, .notSupportedForLearner, "the error")
    }
    try world.serve(.range("k", isSerializable: true), at: position)
  }

  /// Requests a valid membership change; a healthy cluster must accept it.
  private func change(_ request: ClientRequest, at position: Int) throws -> ClientAnswer.Body? {
    let answer = try world.ask(position, request)
    guard let error = answer.error else { return try answer.get() }
    try choices.hold(
      !isHealthy && [.unhealthy, .notEnoughStartedMembers].contains(error),
      "\(request.text) is refused: \(error.message)"
    )
    choices.sometimes("a change was refused to save the quorum")
    return nil
  }

  private mutating func newURL() -> String {
    urlCount += 1
    return "http://new\(urlCount):2380"
  }

  private mutating func add() throws {
    guard peers.count < 6 else { return }
    let (url, isLearner) = (newURL(), !peers.contains(where: \.isLearner) && choices.bool())
    let request = ClientRequest.addMember(
      .with { ($0.peerURLs, $0.isLearner) = ([url], isLearner) }
    )
    guard case .members(let all, let added?) = try change(request, at: someVoter()) else { return }
    peers.append(Peer(id: added.id, url: url, isLearner: isLearner))
    try choices.equal(Set(all.map(\.id)), Set(peers.map(\.id)), "the members in the answer")
    // A cluster of one accepts a second voter, and has no quorum until that one starts.
    if voters.count == 2 || choices.bool() { try start(peers.count - 1) }
  }

  private mutating func remove(_ place: Int) throws {
    let (peer, position) = (peers[place], someVoter())
    guard peer.isLearner || voters.count > 1 else {
      let error = try world.ask(position, .removeMember(peer.id)).error
      return try choices.equal(error, .notEnoughStartedMembers, "the error for the last voter")
    }
    let leader = try world.leader
    // A follower may never learn of its own removal, and would not answer.
    guard
      try change(.removeMember(peer.id), at: position == peer.position ? leader : position) != nil
    else { return }
    peers.remove(at: place)
    guard let removed = peer.position else { return }
    world.pass(1_200)
    try choices.hold(removed != leader || !runs(peer), "a leader goes on after its removal")
    try world.group.stop(removed)
  }

  private mutating func promote(_ place: Int) throws {
    let (peer, request) = (peers[place], ClientRequest.promoteMember(peers[place].id))
    guard peer.isLearner, peer.position != nil else {
      let expected: ClientError =
        peer.isLearner ? .learnerNotReady : .refused(.membership(.memberNotLearner))
      return try choices.equal(try world.ask(world.leader, request).error, expected, "the error")
    }
    guard runs(peer), try change(request, at: world.leader) != nil else { return }
    peers[place].isLearner = false
  }

  private mutating func update(_ place: Int) throws {
    guard !peers[place].isLearner else { return }
    let other = choices.element(of: peers)
    let isTaken = other.id != peers[place].id && choices.bool()
    let (id, url) = (peers[place].id, isTaken ? other.url : newURL())
    let answer = try world.ask(
      someVoter(),
      .updateMember(.with { ($0.id, $0.peerURLs) = (id, [url]) })
    )
    try choices.equal(
      answer.error,
      isTaken ? .refused(.membership(.peerURLExists)) : nil,
      "the error"
    )
    if !isTaken { peers[place].url = url }
  }

  private func moveLeader(to peer: Peer) throws {
    guard runs(peer) else { return }
    let answer = try world.ask(world.leader, .moveLeader(peer.id))
    try choices.equal(answer.error, peer.isLearner ? .badLeaderTransferee : nil, "the error")
    try choices.equal(try world.leader == peer.position, !peer.isLearner, "whether it leads")
  }

  private mutating func stop(_ place: Int) throws {
    guard peers[place].isLearner || 2 * (voters.count(where: runs) - 1) > voters.count,
      let position = peers[place].position
    else { return }
    try world.end(position)
    changed = world.now
  }

  private mutating func start(_ place: Int) throws {
    changed = world.now
    if let position = peers[place].position {
      choices.note("m\(position + 1) starts")
      return try world.group.start(position)
    }
    let (known, position) = (try world.member(someVoter()), world.group.members.count)
    var options = known.options
    (options.name, options.electionSeed) = ("m\(position + 1)", UInt64(position + 1))
    options.start = .join(
      memberID: peers[place].id,
      members: known.cluster.members,
      clusterID: known.clusterID
    )
    choices.note("\(options.name) joins")
    choices.sometimes("a member joined")
    try world.group.add(options)
    peers[place].position = position
  }
}
