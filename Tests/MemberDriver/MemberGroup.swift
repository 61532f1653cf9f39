internal import BackendStore
internal import ByteCoding
internal import ClusterState
package import Environment
package import EtcdMember
internal import EtcdMessages
package import LeaseCore
internal import ProtoWire
internal import RaftCore
internal import SnapStore
internal import WALStore

/// The members of a cluster in one process, with disks and a network that answer at once.
package final class MemberGroup {
  /// The members, in the order of their names `m1`, `m2` and so on; nil for one that is stopped.
  package private(set) var members: [Member?] = []
  /// The disks of the members.
  package private(set) var disks: [InMemoryFileSystem] = []
  /// Whether appends are lost, so that nothing is committed although there is a leader.
  package var losesAppends = false
  /// How many more messages arrive; nil for all.
  package var deliveryCountMax: Int?
  /// Positions of members whose apply thread does not finish its work.
  package var slowAppliers: Set<Int> = []
  /// Whether passwords are computed only by ``computeNextPassword()``.
  package var holdsPasswords = false
  /// Whether members are asked for their hashes only by ``answerInquiries()``.
  package var holdsInquiries = false
  private var passwords: [(work: PasswordWork, position: Int)] = []
  private var inquiries: [(inquiry: HashInquiry, position: Int)] = []
  private var heldWork: [Int: BackgroundWork] = [:]
  /// Size of the data of all entries that were sent, including the lost ones.
  package private(set) var sentByteCount: UInt64 = 0
  /// The settings of the members.
  package private(set) var options: [MemberOptions] = []
  /// Positions of members whom no message reaches or leaves.
  private var cut: Set<Int> = []
  /// Positions of members for whom no time passes.
  private var paused: Set<Int> = []
  /// When the connection between two members came up.
  private var connections: [Set<Int>: Instant] = [:]
  private var messages: [(message: Message, sender: Int)] = []
  /// The current time.
  package private(set) var now = Instant(milliseconds: 1_700_000_000_000)
  private var answers: [CallID: Result<ClientAnswer, ClientError>] = [:]
  private var lastCall: UInt64 = 0
  /// The data directory on each disk.
  private let directory: String

  /// Founds a cluster, and waits until it has a leader; without `starts`, no member runs yet.
  package init(
    _ count: Int,
    in directory: String = "",
    starts: Bool = true,
    _ change: (inout MemberOptions) -> Void = { _ in }
  ) throws {
    self.directory = directory
    let urls = (1...count).map { "m\($0)=http://m\($0):2380" }
    let cluster = try InitialCluster(parsing: urls.joined(separator: ","))
    for number in 1...count {
      try add(
        MemberOptions(.found(cluster)) {
          $0.name = "m\(number)"
          $0.electionSeed = UInt64(number)
          change(&$0)
        },
        starts: starts
      )
    }
    pass(10_000)
  }

  /// Starts a further member on an empty disk.
  package func add(_ options: MemberOptions, starts: Bool = true) throws {
    self.options.append(options)
    let disk = InMemoryFileSystem()
    if !directory.isEmpty {
      try disk.createDirectory(directory)
      try disk.syncDirectory("/")
    }
    disks.append(disk)
    members.append(nil)
    if starts { try start(members.count - 1) }
  }

  /// Starts a member that is stopped, perhaps with other settings.
  package func start(_ position: Int, _ change: (inout MemberOptions) -> Void = { _ in }) throws {
    change(&options[position])
    members[position] = try Member(in: disks[position], directory, options[position], now: now)
    connect()
    settle()
  }

  /// Stops a member.
  package func stop(_ position: Int) throws {
    try members[position]?.stop()
    members[position] = nil
    connect()
  }

  /// Kills a member; with `losingPower`, its unsynced data are lost too.
  package func crash(_ position: Int, losingPower: Bool) {
    let disk = disks[position]
    disks[position] = losingPower ? disk.crashed { $0.answerCount - 1 } : disk.afterKill()
    (members[position], heldWork[position]) = (nil, nil)
    connect()
  }

  /// Computes the oldest password that is held; returns false if there is none.
  package func computeNextPassword() -> Bool {
    guard !passwords.isEmpty else { return false }
    let (work, position) = passwords.removeFirst()
    members[position]?.passwordComputed(work.run())
    settle()
    return true
  }

  /// Lets the members answer the inquiries that are held.
  package func answerInquiries() {
    for (inquiry, position) in exchange(&inquiries, with: []) {
      members[position]?.hashesReceived(hashes(inquiry, from: position), to: inquiry)
    }
    settle()
  }

  /// Position of the leader; nil if no member leads.
  package var leader: Int? { members.firstIndex { $0?.isLeader ?? false } }

  /// Position of a member that does not lead; nil if there is none.
  package var follower: Int? { members.firstIndex { !($0?.isLeader ?? true) } }

  /// Separates a member from the others, or lets it reach them again.
  package func setCut(_ position: Int, _ isCut: Bool) {
    if isCut { cut.insert(position) } else { cut.remove(position) }
    connect()
  }

  /// Stops the time of a member, or lets it go on; messages to and from it are lost meanwhile.
  package func setPaused(_ position: Int, _ isPaused: Bool) {
    setCut(position, isPaused)
    if isPaused { paused.insert(position) } else { paused.remove(position) }
  }

  private var nextDeadline: Instant? {
    members.indices.filter { !paused.contains($0) }.compactMap { members[$0]?.nextDeadline }.min()
  }

  /// Tells the members which others they reach.
  private func connect() {
    for (position, member) in members.enumerated() {
      var since: [UInt64: Instant] = [:]
      for (other, peer) in members.enumerated() where other != position {
        let link: Set = [position, other]
        if let peer, member != nil, cut.isDisjoint(with: link) {
          since[peer.id] = connections[link, default: now]
          connections[link] = since[peer.id]
        } else {
          connections[link] = nil
        }
      }
      member?.connectionsChanged(since)
    }
  }

  // MARK: Time

  /// Lets time pass.
  package func pass(_ milliseconds: Int64) {
    let end = now.adding(milliseconds: milliseconds)
    settle()
    while let next = nextDeadline, next <= end {
      now = max(now, next)
      for (position, member) in members.enumerated() where !paused.contains(position) {
        member?.pass(to: now)
      }
      settle()
    }
    now = end
  }

  /// Carries out all effects, and delivers all messages.
  private func settle() {
    for position in members.indices where !slowAppliers.contains(position) {
      if let work = heldWork.removeValue(forKey: position) { members[position]?.workEnded(work) }
    }
    var isQuiet = false
    while !isQuiet {
      isQuiet = true
      for position in members.indices {
        guard let effects = members[position]?.takeEffects(), !effects.isEmpty else { continue }
        isQuiet = false
        for effect in effects { carryOut(effect, position) }
      }
      let batch = messages
      messages = []
      for (message, sender) in batch where !losesAppends || message.type != .app {
        let receiver = members.firstIndex { $0?.id == message.to }
        if let receiver, !cut.contains(receiver), !cut.contains(sender), deliveryCountMax != 0 {
          deliveryCountMax? -= 1
          members[receiver]?.receive(message)
        }
      }
    }
  }

  private func carryOut(_ effect: MemberEffect, _ position: Int) {
    guard let member = members[position] else { return }
    switch effect {
    case .sync(let sync): member.syncEnded(sync.run())
    case .send(let message):
      for entry in message.entries { sentByteCount += entry.payloadByteCount }
      messages.append((message, position))
    case .sendSnapshot(let message, let database):
      let isReceived = (try? transfer(database, with: message, from: position)) ?? false
      member.snapshotSent(to: message.to, isReceived: isReceived)
    case .password(let work) where holdsPasswords: passwords.append((work, position))
    case .askHashes(let inquiry) where holdsInquiries: inquiries.append((inquiry, position))
    case .password(let work): member.passwordComputed(work.run())
    case .apply:
      guard let work = member.beginApplyWork() else { return }
      if slowAppliers.contains(position) {
        heldWork[position] = work
      } else {
        member.workEnded(work)
      }
    case .read(let work): member.workEnded(work)
    case .askHashes(let inquiry):
      member.hashesReceived(hashes(inquiry, from: position), to: inquiry)
    case .answer(let call, let result): answers[call] = result
    case .happened, .membersChanged: break
    case .stopped: members[position] = nil
    }
  }

  /// Sends a snapshot with its database; returns false if the receiver cannot be reached.
  private func transfer(_ database: BackendSnapshot, with message: Message, from sender: Int) throws
    -> Bool
  {
    defer { try? database.end() }
    guard let position = members.firstIndex(where: { $0?.id == message.to }),
      cut.isDisjoint(with: [sender, position]), let receiver = members[position],
      let index = message.snapshot?.index
    else { return false }
    var file = try receiver.receiveDatabase(index: index)
    while case let piece = try database.next(byteCountMax: 1 << 20), !piece.isEmpty {
      try file.append(piece.rawSpan)
    }
    try file.finish()
    messages.append((message, sender))
    return true
  }

  /// What the members answer that a member can reach.
  private func hashes(_ inquiry: HashInquiry, from position: Int) -> [HashAnswer] {
    guard !cut.contains(position) else { return [] }
    var found: [HashAnswer] = []
    for (other, member) in members.enumerated() where !cut.contains(other) {
      guard let member, inquiry.members.contains(member.id) else { continue }
      let call = CallID(.max)
      member.handle(.hashKV(revision: inquiry.revision), call, .server)
      while member.hasEffects { for effect in member.takeEffects() { carryOut(effect, other) } }
      if case .success(let answer) = answer(to: call), case .hashKV(let response) = answer.body {
        found.append(HashAnswer(member: member.id, response: response))
      }
    }
    return found
  }

  // MARK: Clients

  /// Asks a member and returns its answer.
  package func ask(
    _ position: Int,
    _ request: ClientRequest,
    _ credentials: Credentials = .none
  ) throws -> ClientAnswer.Body {
    let call = send(position, request, credentials)
    if answers[call] == nil { pass(10_000) }
    guard let answer = answer(to: call) else { throw ClientError.timeout }
    return try answer.get().body
  }

  /// Asks a member without waiting for the answer.
  package func send(
    _ position: Int,
    _ request: ClientRequest,
    _ credentials: Credentials = .none
  ) -> CallID {
    lastCall += 1
    let call = CallID(lastCall)
    if !paused.contains(position) { members[position]?.pass(to: now) }
    members[position]?.handle(request, call, credentials)
    settle()
    return call
  }

  /// Returns the answer to a request; nil if there is none yet.
  package func answer(to call: CallID) -> Result<ClientAnswer, ClientError>? {
    answers.removeValue(forKey: call)
  }

  /// Puts a key.
  package func put(_ key: String, _ value: String) throws {
    let put = PutRequest.with { ($0.key, $0.value) = (Array(key.utf8), Array(value.utf8)) }
    _ = try ask(leader ?? 0, .request(.put(put)))
  }
}
