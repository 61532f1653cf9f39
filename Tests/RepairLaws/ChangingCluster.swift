internal import ClusterState
internal import Environment
internal import EtcdMember
internal import EtcdMessages
internal import MemberDriver
internal import PropertyTesting
internal import ProtoWire
internal import SchemaFormat

/// A cluster whose members are added, promoted, removed and stopped, and in the end all killed.
struct ChangingCluster {
  private enum Change: CaseIterable { case addVoter, addLearner, promote, remove, stopOrStart }

  private static let memberCountMax = 6

  /// The members, which are all stopped in the end.
  let group: MemberGroup
  /// The files of all members after the kill, as `m1/member/…` and so on.
  private(set) var files: [String: [UInt8]] = [:]
  /// The same before each change.
  private(set) var earlierFiles: [[String: [UInt8]]] = []
  /// Every acknowledged write.
  private(set) var state: Ledger.State = [:]
  /// The member ids, in the order `m1`, `m2` and so on.
  private(set) var ids: [UInt64]
  /// The newest member list that any member has applied.
  private(set) var members: [MemberRecord]
  /// Position of the last leader, which has every write.
  private(set) var leader = 0
  /// Whether the kill came during a membership change.
  private(set) var isInterrupted = false
  /// The member whose removal the kill has interrupted; nil for none.
  private(set) var leaving: UInt64?
  let clusterID: UInt64
  private let choices: Choices

  /// Runs random writes and membership changes, and then kills all members.
  init(_ choices: Choices) throws {
    let (count, isPurged) = (choices.int(in: 1...3), choices.chance(1, in: 3))
    choices.note("\(count) members, \(isPurged ? "purged" : "whole") log")
    group = try MemberGroup(count) { options in
      options.checksReconfiguration = false
      options.segmentByteCount = isPurged ? 4 << 10 : 1 << 20
      if isPurged { (options.snapshotCount, options.keptSegmentCount) = (10, 2) }
    }
    ids = group.members.compactMap { $0?.id }
    (members, clusterID) = (
      group.members[0]?.cluster.members ?? [], group.members[0]?.clusterID ?? 0
    )
    self.choices = choices
    try choices.steps(1...6) { _ in
      try write()
      group.pass(isPurged ? 31_000 : 200)
      earlierFiles.append(try filesOfMembers())
      try change(choices.element(of: Change.allCases))
    }
    try write()
    if choices.bool() { group.pass(200) }
    if choices.chance(1, in: 3) { try interruptChange() }
    files = try filesOfMembers()
    for place in ids.indices { group.crash(place, losingPower: false) }
  }

  /// Appends to the WAL of a member what `--force-new-cluster` does before etcd fails to start.
  mutating func failToForce(_ place: Int) throws {
    try group.appendRemovals(of: ids.filter { $0 != ids[place] }, at: place)
    files = try filesOfMembers()
  }

  /// Returns the name of a member, which is that of its directory.
  static func name(_ place: Int) -> String { "m\(place + 1)" }

  private func filesOfMembers() throws -> [String: [UInt8]] {
    try ids.indices.reduce(into: [:]) { found, place in
      found.merge(
        try group.disks[place].leftByKill(
          as: Self.name(place),
          fullByteCount: group.options[place].segmentByteCount
        )
      ) { $1 }
    }
  }

  private mutating func write() throws {
    for _ in 0..<choices.int(in: 1...12) {
      let (key, value) = (
        "/k/\(state.count)", String(repeating: "value \(state.count) ", count: 40)
      )
      try group.put(key, value)
      state[.init(.key, key.utf8)] = Ledger.Value(value.utf8, revision: Int64(state.count) + 2)
    }
  }

  private func isRunning(_ member: MemberRecord) -> Bool {
    group.members.contains { $0?.id == member.id }
  }

  /// Whether the cluster keeps its quorum if a member is stopped, or removed.
  private func canSpare(_ member: MemberRecord, removing: Bool) -> Bool {
    let voters = members.filter { !$0.isLearner && (!removing || $0.id != member.id) }
    return voters.count { isRunning($0) && $0.id != member.id } > voters.count / 2
  }

  /// Returns the request for a change; nil if it is not possible, or would break the quorum.
  private func request(for change: Change) -> ClientRequest? {
    let learner = members.first(where: \.isLearner)
    switch change {
    case .addVoter, .addLearner:
      guard ids.count < Self.memberCountMax, change == .addVoter || learner == nil else {
        return nil
      }
      let url = "http://\(Self.name(ids.count)):2380"
      choices.note("\(change): \(Self.name(ids.count))")
      return .addMember(.with { ($0.peerURLs, $0.isLearner) = ([url], change == .addLearner) })
    case .promote:
      guard let learner, isRunning(learner) else { return nil }
      choices.note("promote \(learner.name)")
      return .promoteMember(learner.id)
    case .remove:
      let member = choices.element(of: members)
      guard canSpare(member, removing: true) else { return nil }
      choices.note("remove \(member.name)")
      return .removeMember(member.id)
    case .stopOrStart: return nil
    }
  }

  private mutating func change(_ change: Change) throws {
    let member = choices.element(of: members)
    if change == .stopOrStart, let place = ids.firstIndex(of: member.id) {
      guard !isRunning(member) || canSpare(member, removing: false) else { return }
      choices.note("\(isRunning(member) ? "stop" : "start") \(member.name)")
      if isRunning(member) {
        group.crash(place, losingPower: false)
      } else {
        try group.start(place)
      }
    } else if let request = request(for: change) {
      // A leader that removes itself may not answer.
      _ = Result { try group.ask(leader, request) }
      try startAddedMember()
    }
    group.pass(10_000)
    guard let place = group.leader else { throw Falsified("the cluster has lost its leader") }
    (leader, members) = (place, group.members[place]?.cluster.members ?? [])
  }

  /// Requests a membership change, and drops all but its first few raft messages.
  private mutating func interruptChange() throws {
    guard let request = request(for: choices.element(of: Change.allCases)) else { return }
    let count = choices.int(in: 0...8)
    choices.note("the kill comes after \(count) messages")
    (group.deliveryCountMax, isInterrupted) = (count, true)
    if case .removeMember(let id) = request { leaving = id }
    _ = group.send(leader, request)
    // A leader that has applied its own removal has stopped.
    members = group.members[leader]?.cluster.members ?? members.filter { $0.id != ids[leader] }
    try startAddedMember()
    group.deliveryCountMax = nil
  }

  private mutating func startAddedMember() throws {
    let all = group.members[leader]?.cluster.members ?? []
    guard let new = all.first(where: { !ids.contains($0.id) }) else { return }
    var options = group.options[0]
    (options.name, options.electionSeed) = (Self.name(ids.count), UInt64(ids.count + 1))
    options.start = .join(memberID: new.id, members: all, clusterID: clusterID)
    ids.append(new.id)
    try group.add(options)
  }
}
