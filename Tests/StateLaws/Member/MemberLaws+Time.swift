import Applying
import EtcdMember
import EtcdMessages
import KeyIndexing
import LeaseCore
import MVCCStore
import MemberDriver
package import PropertyTesting
import ProtoWire
import RaftCore

extension MemberLaws {
  /// Returns the law that leases end neither early nor late.
  package static func leases() -> Law {
    Law(
      "a lease and its key live for the TTL after the last renewal or election, and no longer",
      cases: 10,
      reaching: ["a lease expired", "a lease was renewed"]
    ) { choices in
      var run = try LeaseRun(choices)
      try choices.steps(planned: 24) { _ in try run.step() }
    }
  }

  /// Returns the law that no client waits for ever.
  package static func deadlines() -> Law {
    Law(
      "requests fail in time without a quorum, and a member that stops answers all of them",
      cases: 10,
      reaching: ["a request timed out", "a member stopped while clients waited"]
    ) { choices in
      let world = try MemberWorld(choices, count: 3)
      let (group, position) = (world.group, world.anyone())
      let other = try world.member((position + 1) % 3).id
      for _ in 0..<8 { try world.serve(.put("k")) }
      let requests: [ClientRequest] = [
        .range("k"), .put("k"), .members(linearizable: true), .moveLeader(other),
        .compact(at: 9), .removeMember(other), .downgrade(.with { $0.action = .cancel }),
        .request(.authUserAdd(.with { ($0.name, $0.password) = ("ann", "p") })),
        .request(.leaseGrant(.with { $0.ttl = 5 })), .delete("k", to: "l"),
      ]
      // These wait for the apply thread.
      let local: [ClientRequest] = [.defragment, .hash, .hashKV(revision: 0), .compact(at: 9)]
      let isStuck = choices.chance(1, in: 3)
      choices.note("m\(position + 1) \(isStuck ? "does not finish its work" : "is cut off")")
      if isStuck { group.slowAppliers = [position] } else { group.setCut(position, true) }
      var calls: [(id: CallID, request: ClientRequest)] = []
      choices.steps(1...6) { _ in
        let request = choices.element(of: isStuck ? local + requests.prefix(3) : requests)
        choices.note("m\(position + 1): \(request.text)")
        calls.append((group.send(position, request, .server), request))
        world.pass(choices.element(of: [0, 300, 2_000]))
      }
      let member = try world.member(position)
      var answers: [CallID: Result<ClientAnswer, ClientError>] = [:]
      if isStuck || choices.chance(1, in: 3) {
        choices.sometimes("a member stopped while clients waited")
        try member.stop()
        for case .answer(let call, let result) in member.takeEffects() { answers[call] = result }
      } else {
        // A read may wait for the round before its own.
        world.pass(2 * member.options.requestMilliseconds + 200)
      }
      for (id, request) in calls {
        guard let answer = (group.answer(to: id) ?? answers[id])?.map(\.body) else {
          throw Falsified("\(request.text) has no answer")
        }
        choices.sometimes("a request timed out", if: answer.error == .timeout)
        try choices.hold(
          isStuck || answer.error != nil,
          "\(request.text) succeeds without a quorum"
        )
      }
    }
  }
}

/// A cluster with leases, and the times between which each must end.
private struct LeaseRun {
  private struct Life {
    var id: Int64
    var ttl: Int64
    var earliest: Int64 = 0
    var latest: Int64 = 0

    mutating func renew(at now: Int64) {
      (earliest, latest) = (now + ttl * 1_000, now + ttl * 1_000)
    }
  }

  private let choices: Choices
  private let world: MemberWorld
  private var lives: [Life] = []
  private var lastID: Int64 = 0

  init(_ choices: Choices) throws {
    self.choices = choices
    world = try MemberWorld(choices)
  }

  mutating func step() throws {
    let place = lives.isEmpty ? nil : choices.element(of: lives.indices)
    switch (
      choices.weighted([(5, 0), (2, 1), (4, 2), (2, 3), (1, 4), (2, 5), (1, 6), (1, 7)]), place
    ) {
    case (0, _): world.pass(choices.element(of: [700, 1_900, 4_000]))
    case (1, _), (_, nil): try grant()
    case (2, let place?): try renew(place)
    case (3, let place?): try inspect(lives[place])
    case (4, let place?): try revoke(place)
    case (5, _):
      let term = try world.member(world.leader).summary.term
      try world.disturb()
      if try world.member(world.leader).summary.term > term { extendAll() }
    case (6, let place?): try renewAtDeposedLeader(place)
    default: try delayApplying()
    }
    try check()
  }

  /// Notes a new leader, which restarts each TTL and adds an election timeout.
  private mutating func extendAll() {
    for place in lives.indices {
      lives[place].latest = world.now + lives[place].ttl * 1_000 + 1_000
    }
  }

  /// Compares each lease and its key at all members with its times; forgets it once it has ended.
  private mutating func check() throws {
    for life in lives {
      let found = try world.reachable.flatMap { position in
        let machine = try world.member(position).machine
        let key = KeyInterval(key: Array("k\(life.id)".utf8), rangeEnd: [])
        return [
          machine.leases.lessor.contains(LeaseID(life.id)),
          try machine.store.view.range(key).count == 1,
        ]
      }
      try choices.hold(Set(found).count == 1, "members or keys disagree about lease \(life.id)")
      if found[0] {
        let late = world.now - life.latest
        try choices.hold(
          late <= LeaseOptions.checkMilliseconds,
          "lease \(life.id) lives \(late) ms too long"
        )
        continue
      }
      try choices.hold(
        world.now >= life.earliest,
        "lease \(life.id) ends \(life.earliest - world.now) ms early"
      )
      choices.sometimes("a lease expired")
      lives.removeAll { $0.id == life.id }
      let answer = try world.serve(.keepAlive(LeaseID(life.id)), at: world.leader)
      try choices.equal(answer, .renewed(ttl: 0), "the renewal of a lease that has ended")
    }
  }

  private mutating func grant() throws {
    lastID += 1
    var life = Life(id: lastID, ttl: choices.element(of: [3, 2, 8]))
    // A member learns the time only with an event.
    for position in world.reachable { try world.member(position).pass(to: world.group.now) }
    life.renew(at: world.now)
    try world.serve(.request(.leaseGrant(.with { ($0.id, $0.ttl) = (life.id, life.ttl) })))
    try world.serve(.put("k\(life.id)", lease: life.id))
    lives.append(life)
  }

  private mutating func revoke(_ place: Int) throws {
    let id = lives[place].id
    try world.serve(.request(.leaseRevoke(.with { $0.id = id })))
    (lives[place].earliest, lives[place].latest) = (0, 0)
  }

  private mutating func renew(_ place: Int) throws {
    let (life, position) = (lives[place], choices.bool() ? try world.leader : world.anyone())
    let (member, start) = (try world.member(position), world.now)
    member.pass(to: world.group.now)
    let quick = choices.bool() ? member.renewAtOnce(LeaseID(life.id)) : nil
    if quick != nil { choices.note("m\(position + 1) renews lease \(life.id) at once") }
    let answer =
      try quick.map { .success(.renewed(ttl: $0)) }
      ?? world.ask(position, .keepAlive(LeaseID(life.id)))
    guard member.isLeader else {
      return try choices.equal(
        answer.error,
        .notLeader(leader: member.leader),
        "the error of a follower"
      )
    }
    guard answer != .success(.renewed(ttl: 0)) || start < life.earliest else {
      return lives[place].latest = 0
    }
    try choices.equal(answer, .success(.renewed(ttl: life.ttl)), "the renewal")
    choices.sometimes("a lease was renewed")
    lives[place].renew(at: start)
  }

  private func inspect(_ life: Life) throws {
    let request = ClientRequest.timeToLive(.with { ($0.id, $0.keys) = (life.id, true) })
    guard case .timeToLive(let found?, let keys) = try world.serve(request, at: world.leader) else {
      return try choices.hold(world.now >= life.earliest, "lease \(life.id) is not found")
    }
    let seconds = (life.earliest - world.now) / 1_000...(life.latest - world.now) / 1_000
    try choices.hold(
      seconds.contains(found.remaining ?? .max) && found.grantedTTL == life.ttl,
      "\(found.remaining ?? 0) of \(found.grantedTTL) s remain, expected \(seconds) of \(life.ttl)"
    )
    try choices.equal(keys, [Array("k\(life.id)".utf8)], "the keys of the lease")
  }

  /// Pauses the leader until another one leads; it then gets a renewal before any message.
  private mutating func renewAtDeposedLeader(_ place: Int) throws {
    guard world.reachable.count == 3 else { return }
    let (group, position, lease) = (world.group, try world.leader, LeaseID(lives[place].id))
    let member = try world.member(position)
    choices.note("m\(position + 1) is paused, and then asked to renew lease \(lease.rawValue)")
    group.setPaused(position, true)
    for _ in 0..<100 where group.members.count(where: { $0?.isLeader == true }) < 2 {
      group.pass(100)
    }
    extendAll()
    group.setPaused(position, false)
    group.setCut(position, true)
    member.pass(to: group.now)
    try choices.hold(member.renewAtOnce(lease) == nil, "a deposed leader renews a lease at once")
    let call = group.send(position, .keepAlive(lease))
    group.setCut(position, false)
    group.pass(300)
    try world.settle()
    let answer = group.answer(to: call)?.map(\.body)
    try choices.hold(
      answer?.error != nil,
      "a deposed leader answers a renewal with \(answer?.text ?? "nothing")"
    )
  }

  /// Blocks the apply thread of the leader; leases are extended by that time.
  private mutating func delayApplying() throws {
    let (group, position) = (world.group, try world.leader)
    choices.note("m\(position + 1) does not apply entries for 3 s")
    group.slowAppliers = [position]
    _ = group.send(position, .defragment, .server)
    _ = group.send(position, .put("other"))
    let start = world.now
    group.pass(3_000)
    group.slowAppliers = []
    group.pass(0)
    for place in lives.indices where lives[place].latest > start {
      if lives[place].earliest > start { lives[place].earliest += 3_000 }
      lives[place].latest += 3_000
    }
    for place in lives.indices { lives[place].latest = max(lives[place].latest, world.now) }
  }
}
