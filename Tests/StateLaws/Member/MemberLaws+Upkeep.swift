import Applying
import BackendStore
import ByteCoding
import ClusterState
import Environment
import EtcdMember
import EtcdMessages
import MVCCStore
import MemberDriver
package import PropertyTesting
import ProtoWire
import SchemaFormat

extension MemberLaws {
  /// Returns the law about commits, automatic compaction, purges and snapshots for clients.
  package static func upkeep() -> Law {
    Law(
      "a member commits, compacts and purges in time, and keeps what its settings promise",
      cases: 8,
      reaching: ["a member compacted by itself", "a copy was taken"]
    ) { choices in
      var run = try UpkeepRun(choices)
      try choices.steps(planned: 20) { _ in try run.step() }
      try run.rest()
    }
  }

  /// Returns the law about the quota and the alarm NOSPACE.
  package static func quota() -> Law {
    Law("a full cluster takes no puts until it has room and its alarm is off", cases: 3) {
      choices in
      let world = try MemberWorld(choices) { $0.quota = Quota(quotaBackendBytes: 48 << 10) }
      let put = ClientRequest.put(
        "k",
        String(repeating: "x", count: choices.int(in: 3_000...9_000))
      )
      var count = 0
      while try world.ask(world.anyone(), put).error == nil {
        count += 1
        try choices.hold(count < 20, "the quota is not kept")
        world.pass(100)
      }
      try choices.steps(1...4) { _ in
        if choices.bool() { try world.disturb() }
        for request in [.put("small"), ClientRequest.request(.leaseGrant(.with { $0.ttl = 5 }))] {
          let error = try world.ask(world.anyone(), request).error
          try choices.equal(error, .refused(.noSpace), "the error under the alarm")
        }
        try world.serve(.range("k"))
      }
      try world.heal()
      try world.serve(.delete("k"))
      try world.serve(.compact(at: try world.member(0).machine.revision))
      world.pass(500)
      for position in world.reachable { try world.serve(.defragment, at: position) }
      for alarm in try world.member(0).machine.alarms.alarms {
        try world.serve(
          .request(
            .alarm(
              .with {
                ($0.action, $0.alarm, $0.memberID) = (.deactivate, alarm.alarm, alarm.memberID)
              }
            )
          )
        )
      }
      if choices.bool() { try world.disturb() }
      try world.serve(put)
    }
  }

  /// Returns the law about the periodic, compaction and initial corruption checks.
  package static func corruption() -> Law {
    Law(
      "the checks for corruption name a member whose keys differ, and never another",
      cases: 10,
      reaching: ["a member was damaged", "a compaction came during a check"]
    ) { choices in
      let check = choices.element(of: ["periodic", "compactions", "start"])
      choices.note("the check of: \(check)")
      let world = try MemberWorld(choices, count: 3) {
        $0.corruptionCheckMilliseconds = check == "periodic" ? 1_000 : 0
        $0.compactionCheckMilliseconds = check == "compactions" ? 1_000 : 0
      }
      let group = world.group
      // Without any key, HashKV depends on how far a compaction has got.
      try world.serve(.put("first"))
      func compact() throws {
        for _ in 0..<2 { try world.serve(.put("k")) }
        let revision = try world.member(world.leader).machine.revision
        try world.serve(
          .compact(at: choices.element(of: [revision - 1, revision]), isPhysical: choices.bool())
        )
      }
      func suspects() throws -> [UInt64] {
        try world.member(world.leader).machine.alarms.alarms.map(\.memberID)
      }
      try choices.steps(0...6) { _ in
        if choices.chance(1, in: 4) { try world.disturb() }
        for _ in 0..<choices.int(in: 0...3) { try world.serve(.put("k")) }
        let machine = try world.member(world.leader).machine
        group.holdsInquiries = true
        world.pass(1_100)
        if choices.bool(), machine.revision - 1 > max(1, machine.compactRevision) {
          choices.sometimes("a compaction came during a check")
          try world.serve(.compact(at: machine.revision - 1, isPhysical: choices.bool()))
        }
        if choices.bool() { try compact() }
        group.holdsInquiries = false
        group.answerInquiries()
        try choices.equal(try suspects(), [], "the members with an alarm")
      }
      try world.heal()
      // Move past the compact revision: HashKV at that revision returns a cached hash.
      try world.serve(.put("k"))
      world.pass(500)
      guard let position = group.follower else { return }
      let (member, isDamaged) = (try world.member(position), choices.chance(2, in: 3))
      if isDamaged { try damageFirstRow(of: member, choices) }
      if check == "start" {
        try group.stop(position)
        try group.start(position) { $0.checksCorruptionAtStart = true }
        return try choices.equal(
          group.members[position] == nil,
          isDamaged,
          "whether it has stopped"
        )
      }
      if check == "compactions" { try compact() }
      world.pass(3_000)
      let named = member.machine.rules.namesCorruptMember ? member.id : 0
      try choices.equal(try suspects(), isDamaged ? [named] : [], "the members with an alarm")
      let error = try world.ask(world.leader, .put("k")).error
      try choices.equal(error, isDamaged ? .refused(.corrupt) : nil, "the error of a put")
    }
  }

  private static func damageFirstRow(of member: Member, _ choices: Choices) throws {
    choices.note("a value of \(member.options.name) changes")
    choices.sometimes("a member was damaged")
    let row = try member.machine.backend.rows(in: .key)[0]
    var pair = try KeyValue(decoding: row.value.rawSpan)
    pair.value = Array("damaged".utf8)
    try member.machine.backend.write { batch throws(BackendError) in
      try batch.put(pair.encoded(as: .gogo), for: row.key, in: .key)
    }
  }
}

/// A cluster that compacts by itself, with the time of each revision.
private struct UpkeepRun {
  private let choices: Choices
  private let world: MemberWorld
  private let compaction: MemberOptions.AutoCompaction
  /// When each revision from 2 on was made.
  private var times: [Int64] = []

  private static let period: Int64 = 4_000
  private static let keptFileCount = 2

  init(_ choices: Choices) throws {
    self.choices = choices
    let compaction: MemberOptions.AutoCompaction = choices.weighted([
      (1, .off), (5, .periodic(milliseconds: Self.period)), (1, .revision(count: 3)),
    ])
    self.compaction = compaction
    choices.note("compaction: \(compaction)")
    // Revision mode compacts every five minutes; use one member, so that this is fast to simulate.
    world = try MemberWorld(choices, count: compaction == .revision(count: 3) ? 1 : nil) {
      $0.autoCompaction = compaction
      ($0.keptSnapshotCount, $0.keptSegmentCount) = (Self.keptFileCount, Self.keptFileCount)
    }
  }

  private var revision: Int64 { Int64(times.count) + 1 }

  mutating func step() throws {
    switch choices.weighted([(8, 0), (3, 1), (2, 2), (2, 3), (1, 4), (1, 5)]) {
    case 0:
      for _ in 0..<choices.int(in: 1...8) {
        times.append(world.now)
        try world.serve(.put("k", String(repeating: "x", count: 400)))
        world.group.pass(150)
        try checkRetention()
      }
    case 1: world.pass(choices.element(of: [300, 1_700, 5_000]))
    case 2: try world.disturb()
    case 3: try copy(from: world.anyone())
    case 4: try checkCommit(of: world.anyone())
    default:
      let position = world.anyone()
      try world.serve(.defragment, at: position)
      let status = try world.member(position).status
      let free = status.databaseByteCount - status.databaseByteCountInUse
      try choices.hold(free <= 8 << 10, "\(free) bytes are free after a defragmentation")
    }
    try checkRetention()
  }

  /// The newest revision at which a compaction is allowed now.
  private var compactable: Int64 {
    switch compaction {
    case .off: 0
    case .revision(let count): revision - count
    case .periodic(let period): Int64(times.count { $0 <= world.now - period }) + 1
    }
  }

  private func checkRetention() throws {
    let compacted = try world.member(world.leader).machine.compactRevision
    choices.sometimes("a member compacted by itself", if: compacted > 1)
    try choices.hold(
      compacted <= max(0, compactable),
      "compacted at \(compacted), but only \(compactable) is old enough"
    )
  }

  /// Takes a copy of a database as a client does, while another key is put.
  private mutating func copy(from position: Int) throws {
    let member = try world.member(position)
    let readCount = member.readTransactionCount
    try world.serve(.snapshot, at: position)
    let (snapshot, expected) = (
      try member.beginSnapshot(), [revision, Int64(member.machine.appliedIndex)]
    )
    times.append(world.now)
    try world.serve(.put("k"))
    world.pass(200)
    var bytes: [UInt8] = []
    while case let piece = try snapshot.next(), !piece.isEmpty { bytes += piece }
    member.endSnapshot(snapshot)
    choices.sometimes("a copy was taken")
    let found = try stored(in: InMemoryFileSystem(["member/snap/db": bytes]), of: member)
    try choices.equal(found, expected, "revision and consistent index of the copy")
    try choices.equal(member.readTransactionCount, readCount, "the open reads")
  }

  private func checkCommit(of position: Int) throws {
    world.pass(200)
    let disk = world.group.disks[position].crashed { $0.answerCount - 1 }
    let found = try stored(in: disk, of: world.member(position))
    try choices.equal(found[0], revision, "the revision that would survive a power failure")
  }

  /// Returns the revision and the consistent index of a database.
  private func stored(in files: InMemoryFileSystem, of member: Member) throws -> [Int64] {
    var options = ApplyOptions()
    (options.rules, options.backend) = (member.machine.rules, member.options.backend)
    let machine = try StateMachine(in: files, path: "member/snap/db", options)
    let found = [machine.revision, Int64(machine.consistentIndex.position.index)]
    try machine.close()
    return found
  }

  /// Lets so much time pass that everything is done, and checks that it is.
  func rest() throws {
    try world.heal()
    world.pass(compaction == .revision(count: 3) ? 306_000 : 4 * Self.period)
    try checkRetention()
    for position in world.reachable {
      let (member, disk) = (try world.member(position), world.group.disks[position])
      let compacted = member.machine.compactRevision
      try choices.hold(
        compactable <= max(0, compacted) && !member.machine.store.isCompacting,
        "m\(position + 1) has not finished a compaction at \(compactable)"
      )
      let names = try (disk.list("member/snap") + disk.list("member/wal")).map(\.name)
      // All segments since the last snapshot stay.
      let suffixes = member.options.snapshotCount < 10 ? [".snap", ".snap.db", ".wal"] : [".snap"]
      for suffix in suffixes {
        let count = names.count { $0.hasSuffix(suffix) }
        try choices.hold(
          count <= Self.keptFileCount,
          "m\(position + 1) keeps \(count) files \(suffix)"
        )
      }
    }
  }
}
