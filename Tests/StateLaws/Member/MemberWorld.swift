import Applying
import BackendStore
import BoltStore
import ByteCoding
import EtcdMember
import EtcdMessages
import LeaseCore
import MemberDriver
import PropertyTesting
import ProtoWire
import RaftCore
import SchemaFormat

/// Laws of whole members whose clients wait for each answer.
///
/// In the simulator, requests and faults overlap, so many outcomes are valid. Here the cluster recovers
/// before the next request, so the expected answer is known.
package enum MemberLaws {}

/// A small cluster for these laws.
final class MemberWorld {
  typealias Answer = Result<ClientAnswer.Body, ClientError>

  let choices: Choices
  let group: MemberGroup
  /// The follower that is cut off, and misses what happens; nil for none.
  private(set) var laggard: Int?

  static let release35 = SemanticVersion(major: 3, minor: 5, patch: 30)
  static let release36 = SemanticVersion(major: 3, minor: 6, patch: 11)
  static let release37 = SemanticVersion(major: 3, minor: 7, patch: 1)

  /// Founds a cluster of some release, whose limits are so small that a few requests reach them.
  init(_ choices: Choices, count: Int? = nil, _ change: (inout MemberOptions) -> Void = { _ in })
    throws
  {
    self.choices = choices
    let release = choices.element(of: [Self.release36, Self.release35, Self.release37])
    let snapshotCount: UInt64 = choices.element(of: [1_000, 4])
    let rowCount = choices.element(of: [1_000, 0])
    group = try MemberGroup(count ?? choices.element(of: [1, 3, 3])) {
      ($0.release, $0.hasher, $0.segmentByteCount) = (release, PlainHasher(), 4 << 10)
      ($0.snapshotCount, $0.catchUpEntryCount, $0.logHoldMilliseconds) = (snapshotCount, 1, 50)
      ($0.foregroundRowCountMax, $0.compactionRowCount) = (rowCount, 2)
      ($0.backend.storage.pageByteCount, $0.backend.storage.growthByteCount) = (1 << 10, 1 << 13)
      change(&$0)
    }
    choices.note(
      "\(group.members.count) members of \(group.options[0].release), a snapshot every "
        + "\(snapshotCount) entries, other threads from \(rowCount + 1) rows on"
    )
  }

  /// The time in milliseconds.
  var now: Int64 { group.now.milliseconds }

  /// Positions of the members that run and are connected.
  var reachable: [Int] {
    group.members.indices.filter { group.members[$0] != nil && $0 != laggard }
  }

  func anyone() -> Int { choices.element(of: reachable) }

  func member(_ position: Int) throws -> Member {
    guard let member = group.members[position] else {
      throw Falsified("m\(position + 1) has stopped")
    }
    return member
  }

  /// Position of the leader.
  var leader: Int {
    get throws {
      guard let leader = reachable.first(where: { group.members[$0]?.isLeader == true }) else {
        throw Falsified("no member leads")
      }
      return leader
    }
  }

  func pass(_ milliseconds: Int64) {
    choices.note("\(milliseconds) ms pass")
    group.pass(milliseconds)
  }

  // MARK: Requests

  /// Asks a member, which must answer within a second.
  func ask(_ position: Int, _ request: ClientRequest, as user: Credentials = .server) throws
    -> Answer
  {
    let call = group.send(position, request, user)
    for _ in 0..<50 {
      if let answer = group.answer(to: call) {
        choices.note("m\(position + 1): \(request.text) → \(answer.map(\.body).text)")
        return answer.map(\.body)
      }
      group.pass(20)
    }
    throw Falsified("m\(position + 1) does not answer \(request.text)")
  }

  /// Sends a request that must succeed.
  @discardableResult
  func serve(_ request: ClientRequest, at position: Int? = nil) throws -> ClientAnswer.Body {
    switch try ask(position ?? anyone(), request) {
    case .success(let body): return body
    case .failure(let error): throw Falsified("\(request.text) is refused: \(error.message)")
    }
  }

  // MARK: Faults

  /// Restarts members, moves the leader or cuts off a follower; waits until the cluster serves.
  func disturb() throws {
    guard laggard == nil else { return try heal() }
    switch choices.int(in: 0...3) {
    case 0: try restart([anyone()])
    case 1: try restart(reachable)
    case 2: try serve(.moveLeader(try member(anyone()).id), at: try leader)
    default:
      guard reachable.count > 2, let follower = group.follower else { return }
      choices.note("m\(follower + 1) is cut off")
      group.setCut(follower, true)
      laggard = follower
    }
    try settle()
  }

  /// Connects the member that lags, and lets it catch up.
  func heal() throws {
    guard let position = laggard.take() else { return }
    choices.note("m\(position + 1) is connected again")
    group.setCut(position, false)
    try settle()
  }

  /// Stops a member, kills it, or cuts its power.
  func end(_ position: Int) throws {
    let way = choices.int(in: 0...2)
    choices.note("m\(position + 1) \(["is stopped", "is killed", "loses power"][way])")
    if way == 0 { return try group.stop(position) }
    group.crash(position, losingPower: way == 2)
  }

  private func restart(_ positions: [Int]) throws {
    for position in positions { try end(position) }
    for position in positions { try group.start(position) }
    try settle()
    for position in positions { _ = try member(position) }
  }

  /// Lets time pass until the reachable members follow one leader, and have applied its whole log.
  func settle() throws {
    for _ in 0..<200 {
      let members = reachable.compactMap { group.members[$0] }
      if let leader = members.first(where: \.isLeader),
        members.allSatisfy({
          $0.isPublished && $0.leader == leader.id
            && $0.machine.appliedIndex == leader.summary.lastIndex
        })
      {
        return
      }
      group.pass(100)
    }
    throw Falsified("after 20 s without a fault, the members have no leader or lag behind")
  }
}

extension ClientRequest {
  static func put(_ key: String, _ value: String = "v", lease: Int64 = 0) -> Self {
    .request(
      .put(.with { ($0.key, $0.value, $0.lease) = (Array(key.utf8), Array(value.utf8), lease) })
    )
  }

  static func range(_ key: String, to end: String = "", isSerializable: Bool = false) -> Self {
    let (key, end) = (Array(key.utf8), Array(end.utf8))
    return .request(
      .range(.with { ($0.key, $0.rangeEnd, $0.serializable) = (key, end, isSerializable) })
    )
  }

  static func delete(_ key: String, to end: String = "") -> Self {
    .request(.deleteRange(.with { ($0.key, $0.rangeEnd) = (Array(key.utf8), Array(end.utf8)) }))
  }

  static func compact(at revision: Int64, isPhysical: Bool = true) -> Self {
    .request(.compaction(.with { ($0.revision, $0.physical) = (revision, isPhysical) }))
  }

  /// The request in a few words.
  var text: String {
    switch self {
    case .request(let request): InternalRaftRequest(request, header: nil).describe()
    case .keepAlive(let lease): "renew lease \(lease.rawValue)"
    case .timeToLive(let request): "time to live of lease \(request.id)"
    case .addMember(let new): "add \(new.isLearner ? "learner" : "voter") \(new.peerURLs[0])"
    case .removeMember(let id): "remove \(hexadecimal(id))"
    case .promoteMember(let id): "promote \(hexadecimal(id))"
    case .moveLeader(let id): "move the leader to \(hexadecimal(id))"
    default: String("\(self)".prefix { $0 != "(" })
    }
  }
}

extension MemberWorld.Answer {
  /// Why the request has failed; nil if it has not.
  var error: ClientError? { if case .failure(let error) = self { error } else { nil } }

  /// The outcome in a few words.
  var text: String { error?.message ?? "ok" }
}
