import Applying
import ClientDriver
import ClientEngine
import ClusterState
import Deployments
import Environment
import EtcdMember
import EtcdMessages
import MemberDriver
import SchemaFormat
import TestRunning
import Testing

@testable import PropertyTesting
@testable import assay

/// One replacement of the first member, while a client writes and things go wrong.
private final class ReplacementTrial {
  enum Fault: CaseIterable {
    case killCommand, cutPower, cutPowerAtWrite, stopOther, crashOther, isolateOther, loseAnswer,
      heal
  }

  private let choices: Choices
  private let host: SimulatedHost
  private let writer: ClientCore
  private let (clusterID, oldID, otherIDs): (UInt64, UInt64, Set<UInt64>)
  /// The faults to come, each with the number of steps of the command before it.
  private var faults: [(steps: Int, fault: Fault)]
  private var (sentCount, acknowledged) = (0, Set<[UInt8]>())
  /// Whether the member has lost the log that it had under its old id.
  private var isOldLogGone = false
  /// Whether the command was killed, so that it can undo nothing.
  private var isKilled = false

  private var network: SimulatedNetwork { host.network }
  private var group: MemberGroup { host.group }

  init(_ choices: Choices) throws {
    self.choices = choices
    let count = choices.element(of: [3, 5])
    let network = try SimulatedNetwork(
      members: count,
      in: SimulatedHost.directory,
      seed: choices.below(100)
    ) { ($0.snapshotCount, $0.catchUpEntryCount) = (10, 5) }
    host = SimulatedHost(network, choices)
    let members = network.group.members.compactMap { $0 }
    (clusterID, oldID) = (members[0].clusterID, members[0].id)
    otherIDs = Set(members.dropFirst().map(\.id))
    writer = ClientCore((2...count).map { "m\($0)" }, on: network, ClientOptions())
    faults = choices.array(count: 1...6) { ($0.int(in: 0...40), $0.element(of: Fault.allCases)) }
  }

  func run() throws {
    for _ in 0..<5 { write() }
    network.pass(6_000)
    let oldLog = try damage()
    host.interrupt = { [unowned self] in try interrupt() }
    var runCount = 0
    while !faults.isEmpty, runCount < 8, try !replace() { runCount += 1 }
    choices.note("all faults end")
    faults = []
    try heal()
    group.disks[0].cancelFaults()
    network.pass(10_000)
    try choices.hold(try replace(), "the command does not come to its end")
    network.pass(10_000)
    try judge(oldLog)
  }

  /// Damages the member, or leaves it running; returns the beginning of its log.
  private func damage() throws -> [UInt8]? {
    let path = try #require(group.disks[0].files.keys.first { $0.hasSuffix(".wal") })
    if choices.bool() {
      choices.note("the database is destroyed")
      try network.stop(0)
      group.disks[0].set("data/member/snap/db", [UInt8](repeating: 0xAA, count: 32_768))
    }
    return group.disks[0].files[path].map { Array($0.prefix(500)) }
  }

  private func write() {
    let put = PutRequest("k\(sentCount)")
    sentCount += 1
    writer.call(put) { [weak self] in if case .success = $0 { self?.acknowledged.insert(put.key) } }
  }

  /// Runs the command once; returns whether it has come to its end.
  private func replace() throws -> Bool {
    choices.note("assay member replace --yes")
    isKilled = false
    let request = Replacement.Request(
      name: nil,
      endpoints: [],
      startsServer: true,
      acceptsLoss: false,
      proofSeconds: 5,
      waitSeconds: 30
    )
    do {
      let replacement = try Replacement(
        MemberDirectory(root: SimulatedHost.directory, log: nil, files: host.files),
        try Deployment(SimulatedHost.flagsPath, on: host.files),
        request,
        on: host
      )
      if try replacement.showPlan() { try replacement.carryOut() }
      return true
    } catch let refusal as Refusal {
      choices.note(refusal.reason)
      choices.tally("it gave up while another member was down")
      try heal()
    } catch is SimulatedHost.Killed {
      choices.sometimes("it was killed")
    } catch  where group.disks[0].hasLostPower {
      choices.tally("the power failed at one of its writes")
    }
    if group.disks[0].hasLostPower { host.reboot() }
    return false
  }

  /// Checks what must always hold, and brings the next fault if it is due.
  private func interrupt() throws {
    if let member = group.members[0] {
      try choices.hold(member.clusterID == clusterID, "the member has founded another cluster")
      try choices.hold(member.id != oldID || !isOldLogGone, "it has its old id, and no old log")
    }
    if !group.disks[0].files.keys.contains(where: { $0.hasPrefix("data/member/wal/") }),
      !group.disks[0].hasLostPower
    {
      isOldLogGone = true
    }
    if isKilled || group.disks[0].hasLostPower { throw SimulatedHost.Killed() }
    if sentCount < 60, network.dice.oneIn(6) { write() }
    guard !faults.isEmpty else { return }
    faults[0].steps -= 1
    guard faults[0].steps < 0 else { return }
    let (fault, other) = (faults.removeFirst().fault, choices.int(in: 1...otherIDs.count))
    choices.note("fault: \(fault), m\(other + 1)")
    isKilled = fault == .killCommand || fault == .cutPower
    switch fault {
    case .killCommand: throw SimulatedHost.Killed()
    case .cutPower:
      host.reboot()
      throw SimulatedHost.Killed()
    case .cutPowerAtWrite:
      group.disks[0].losePower(at: group.disks[0].changeCount + choices.int(in: 0...25))
    case .stopOther: try network.stop(other)
    case .crashOther:
      network.breakConnections(to: other)
      group.crash(other, losingPower: true)
      try group.start(other)
    case .isolateOther: group.setCut(other, true)
    case .loseAnswer:
      network.losesResponse = { [dice = network.dice] in
        ["MemberAdd", "MemberRemove", "MemberPromote"].contains($0) && dice.oneIn(2)
      }
    case .heal: try heal()
    }
  }

  private func heal() throws {
    network.losesResponse = { _ in false }
    for other in 1...otherIDs.count {
      group.setCut(other, false)
      if group.members[other] == nil { try group.start(other) }
    }
  }

  private func judge(_ oldLog: [UInt8]?) throws {
    let members = group.members.compactMap { $0 }
    try choices.equal(members.count, otherIDs.count + 1, "members that run")
    try choices.hold(members[0].id != oldID, "the member has its old id")
    for (position, member) in members.enumerated() {
      let (name, ids) = (member.options.name, otherIDs.union([members[0].id]).sorted())
      try choices.equal(member.cluster.members.map(\.id).sorted(), ids, "members at \(name)")
      try choices.equal(member.cluster.voters.count, ids.count, "voters at \(name)")
      let answer = try group.ask(position, .request(.range(.everything)))
      guard case .applied(.range(let all)) = answer else {
        throw Falsified("\(name) does not answer")
      }
      try choices.hold(acknowledged.isSubset(of: all.kvs.map(\.key)), "\(name) lacks a write")
    }
    let kept = group.disks[0].files.filter { $0.key.hasPrefix("data/member.") }.values
    try choices.hold(kept.contains { $0.starts(with: oldLog ?? [0xFF]) }, "the old log is gone")
    try choices.hold(acknowledged.count >= 5, "too few writes to lose")
  }
}

@Suite(.deadline)
struct ReplacementLawTests {
  @Test func `after any faults the same command replaces the member, and loses no write`() throws {
    // Cases are slow, so a run has few and always the same; `ASSAY_SEED` chooses others.
    try Law(
      "a replacement goes on after any faults",
      cases: triesAllCases ? 40 : 5,
      reaching: ["it was killed"]
    ) {
      try ReplacementTrial($0).run()
    }
    .checkSeeded()
  }
}
