import LeaseCore
package import PropertyTesting

/// Laws of the lessor.
///
/// The items of features.md, section 8, and the laws that check them:
///
/// | item | law |
/// |---|---|
/// | LS-1 grant, ids | ``clock()``; `LeaseTests` for ids and refusals |
/// | LS-2 shortest and longest life | ``clock()``; `LeaseTests` |
/// | LS-3 expiry is the primary's, rows | ``clock()``, ``log()`` |
/// | LS-4 start | ``clock()``, ``log()`` |
/// | LS-5 promote, demote, spread | ``clock()``, ``spread()`` |
/// | LS-6 LS-7 keep-alive | ``clock()``, ``keepAlive()`` |
/// | LS-8 revoke: keys in order, with the row | ``clock()``, ``log()`` |
/// | LS-9 attach, detach | ``clock()``, ``log()`` |
/// | LS-10 LS-12 rate, retry | ``clock()`` |
/// | LS-11 queue of deadlines | ``queue()`` |
/// | LS-13 checkpoints | ``clock()`` |
/// | LS-16 time to live, renewal of an expired lease | ``clock()`` |
package enum LeaseLaws {
  /// All laws.
  package static let all: [Law] = [clock(), log(), spread(), keepAlive(), queue()]

  /// Lease IDs for the tests; one is negative.
  static let ids: [LeaseID] = [1, 2, 3, 4, -5].map { LeaseID($0) }
  /// Keys for the tests.
  static let keys: [[UInt8]] = ["a", "b", "c", "d"].map { Array($0.utf8) }

  /// Returns the law that a lessor behaves like a table of leases with a clock.
  ///
  /// Covers LS-1 to LS-13 and LS-16.
  package static func clock() -> Law {
    Law(
      "a lessor names, renews and keeps leases as a clock and a table of them do",
      cases: 2_000,
      reaching: [
        "named again", "checkpoint due", "renewal waits", "renewal of a checkpointed lease",
        "pause during a revocation",
      ]
    ) { choices in
      var world = LeaseClock(choices)
      let actions = choices.swarm(LeaseClock.Action.allCases, atLeast: 8).map {
        (weight: $0.weight, value: $0)
      }
      try choices.steps(1...80) { _ in
        try world.step(choices.weighted(actions), choices)
        try world.check(choices)
      }
    }
  }

  /// Returns the law that leases and revocations are a function of the log (etcd#12535).
  ///
  /// They must not depend on clocks, roles or restarts.
  package static func log() -> Law {
    Law(
      "leases, their keys and every answer are a function of the log",
      cases: 400,
      reaching: ["restarted", "revoked with keys", "named as expired"]
    ) { choices in
      let persists = choices.bool()
      choices.note("checkpoints are \(persists ? "stored" : "kept in memory")")
      var members = (0..<2).map { _ in LeaseMember(persistsCheckpoints: persists) }
      var table = LeaseTable(persistsCheckpoints: persists)
      try choices.steps(1...30) { _ in
        if choices.chance(1, in: 2) {
          let number = choices.int(in: 0...1)
          choices.note("member \(number):")
          try members[number].act(choices)
        } else {
          let entry = LeaseEntry(choices)
          choices.note("\(entry)")
          let expected = table.apply(entry)
          if case .revoked(let keys) = expected, !keys.isEmpty {
            choices.sometimes("revoked with keys")
          }
          for number in members.indices {
            let outcome = try members[number].apply(entry)
            try choices.equal(outcome, expected, "answer of member \(number)")
          }
        }
        for (number, member) in members.enumerated() {
          try choices.equal(try member.table(), table, "state of member \(number)")
          try choices.hold(member.isStored, "member \(number) holds leases that its rows do not")
          try member.lessor.checkInvariants()
        }
      }
    }
  }

  /// Returns the law that a new leader spreads expiring leases to the rate of revocations (LS-5).
  package static func spread() -> Law {
    Law(
      "a new primary spreads leases that would expire together, and shortens none",
      cases: 100,
      reaching: ["spread"]
    ) { choices in
      var options = LeaseOptions(minTTL: 1)
      options.revokeRate = choices.int(in: 4...12)
      let target = 3 * options.revokeRate / 4
      var lessor = Lessor(options: options)
      let hasOneTTL = choices.bool()
      var due: [LeaseID: Int64] = [:]
      let ttls = choices.array(count: 1...40) { Int64($0.int(in: 1...6)) }
      for (number, ttl) in ttls.enumerated() {
        let id = LeaseID(Int64(number + 1))
        let granted = hasOneTTL ? ttls[0] : ttl
        _ = try lessor.grant(id, ttl: granted, now: Instant(milliseconds: 0))
        due[id] = 1_000 + granted * 1_000
      }
      let isSpread = ttls.count >= options.revokeRate
      choices.sometimes("spread", if: isSpread && ttls.count > target)
      choices.note("\(ttls.count) leases, one TTL: \(hasOneTTL), rate \(options.revokeRate)")
      _ = lessor.promote(extendMilliseconds: 1_000, now: Instant(milliseconds: 0))
      let patience = isSpread ? Int64(1_000 * ttls.count / target) : 0
      var perSecond: [Int64: Int] = [:]
      for step in Int64(0)...2_000 {
        let now = step * 50
        for id in lessor.expiredLeases(now: Instant(milliseconds: now), countMax: .max) {
          let earliest = due[id] ?? 0
          try choices.hold(now >= earliest, "\(id) expires at \(now), not after \(earliest)")
          try choices.hold(now <= earliest + patience + 50, "\(id) expires at \(now) only")
          _ = try lessor.revoke(id)
          perSecond[(now - earliest) / 1_000, default: 0] += 1
        }
        if lessor.count == 0 { break }
      }
      try choices.equal(lessor.count, 0, "leases that never expired")
      guard isSpread, hasOneTTL else { return }
      for (second, count) in perSecond.sorted(by: { $0.key < $1.key }) {
        try choices.hold(count <= target, "\(count) leases expire in second \(second)")
      }
    }
  }

  /// Returns the law that the queue of deadlines always has the earliest one first (LS-11).
  package static func queue() -> Law {
    Law("a queue of deadlines is sorted, wherever they move", cases: 300) { choices in
      var queue = ExpiryQueue()
      var table: [LeaseID: Instant] = [:]
      try choices.steps(1...120) { _ in
        let id = LeaseID(Int64(choices.int(in: 1...24)))
        if choices.chance(1, in: 4) {
          choices.note("remove \(id)")
          queue.remove(id)
          table[id] = nil
        } else {
          let time = Instant(milliseconds: Int64(choices.int(in: 0...20)))
          choices.note("\(id) at \(time.milliseconds)")
          queue.update(id, to: time)
          table[id] = time
        }
        try queue.checkInvariants()
        let first = table.min { $0.value != $1.value ? $0.value < $1.value : $0.key < $1.key }
        try choices.equal(queue.first?.id, first?.key, "the lease that is due first")
        try choices.equal(queue.count, table.count, "leases in the queue")
        try choices.equal(queue.time(of: id), table[id], "deadline of \(id)")
      }
      var order: [ExpiryQueue.Item] = []
      while let next = queue.first {
        order.append(next)
        queue.remove(next.id)
      }
      try choices.equal(order, order.sorted(), "order")
    }
  }
}
