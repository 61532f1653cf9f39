internal import EtcdSimulation
internal import PropertyTesting

/// An episode in which a member gets into trouble during a chore.
struct TroubledChore {
  private let chore: Chore
  private let trouble: Trouble
  private let starter: ChoreStarter

  /// How long to wait for a chore that trouble may keep from ending.
  private static let choreMilliseconds = 1_200

  private var member: LiveMember { starter.member }
  private var waiter: Waiter { starter.waiter }
  private var cluster: LiveCluster { waiter.cluster }

  init(_ chore: Chore, _ workload: Workload, _ waiter: Waiter, _ dice: Dice) {
    (self.chore, trouble) = (chore, Trouble(during: chore, dice))
    // A leader gets no snapshot.
    let members = waiter.cluster.members.filter {
      chore != .snapshot || $0.position != waiter.cluster.leader
    }
    starter = ChoreStarter(
      member: dice.element(of: members),
      workload: workload,
      waiter: waiter,
      dice: dice
    )
  }

  /// Runs it; if the member has no gate, the chore has no trouble.
  func run() throws {
    try starter.prepare(chore)
    defer { member.tripwire?.release() }
    switch trouble {
    case .blow(let fault, let moment, let skipCount):
      // Threads then queue for the database, and get it in other orders than usual.
      if chore == .requests, starter.dice.oneIn(2) { slowDown(.database, by: 5) }
      guard try begin(until: moment, skipping: skipCount) else { return }
      try strike(fault)
    case .stall(let moment, let skipCount, let other):
      guard try begin(until: moment, skipping: skipCount) else { return }
      try stall(at: moment, meanwhile: other)
    case .slowDisk(let file, let milliseconds):
      slowDown(file, by: milliseconds)
      try waiter.wait(milliseconds: Self.choreMilliseconds / 2, until: starter.begin(chore))
      try perform(chore)
    }
  }

  /// Sets off the chore; returns true as soon as a thread is held at a moment, or false at its end.
  private func begin(until moment: Moment, skipping skipCount: Int) throws -> Bool {
    var isHeld = false
    member.tripwire?.hold(at: moment, skipping: skipCount) { isHeld = true }
    let isDone = starter.begin(chore)
    try waiter.wait(milliseconds: 2 * Self.choreMilliseconds) { isHeld || isDone() }
    // Some of the work follows the answer.
    guard try waiter.wait(milliseconds: 50, until: { isHeld }) else { return false }
    cluster.trace.add(.event, .member(member.position), "is about to \(moment)", at: cluster.now)
    return true
  }

  /// Does a chore from its start; returns whether it has ended in time.
  @discardableResult
  private func perform(_ chore: Chore) throws -> Bool {
    try starter.prepare(chore)
    return try waiter.wait(milliseconds: Self.choreMilliseconds, until: starter.begin(chore))
  }

  private func strike(_ fault: LiveFault) throws {
    // The other threads may get ahead of the one that is held.
    if starter.dice.oneIn(chore == .requests ? 2 : 6) { try waiter.wait(milliseconds: 30) }
    cluster.faultCounts[.aimedFault, default: 0] += 1
    guard fault != .pause else {
      return cluster.pause(member, for: starter.dice.int(in: 200...1_200))
    }
    if chore == .compaction { cluster.circumstances.insert(.interruptedCompaction) }
    if fault == .kill { return cluster.kill(member, forMilliseconds: 0) }
    cluster.cutPower(of: member, forMilliseconds: 0)
  }

  private func stall(at moment: Moment, meanwhile other: Chore) throws {
    cluster.faultCounts[.stall, default: 0] += 1
    cluster.trace.add(.fault, .disk(member.position), "stalls that call", at: cluster.now)
    let isInstalling = chore == .snapshot && [.write(.database), .sync(.database)].contains(moment)
    if try perform(other), isInstalling, other == .defragmentation {
      cluster.circumstances.insert(.defragmentationDuringSnapshot)
    }
    member.tripwire?.release()
    cluster.trace.add(.event, .disk(member.position), "goes on", at: cluster.now)
    // A member can serve well from files with which it would not start.
    guard try waiter.isServed(.everything, by: member) else { return }
    cluster.kill(member, forMilliseconds: 0)
  }

  private func slowDown(_ file: Moment.File, by milliseconds: Int) {
    guard let tripwire = member.tripwire else { return }
    cluster.faultCounts[.slowDisk, default: 0] += 1
    let text = "takes up to \(milliseconds) ms to sync or rename \(file.rawValue)"
    cluster.trace.add(.fault, .disk(member.position), text, at: cluster.now)
    tripwire.delay(at: [.sync(file), .rename(file)]) { [cluster] pass in
      cluster.after(milliseconds, pass)
    }
  }
}
