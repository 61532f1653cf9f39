import BoltFormat
import DataDirReading
import DataDirRepair
import Environment
import EtcdMessages
import Foundation
import FuzzEngine
import ProtoWire
import SystemIO
import TestRunning
import Testing
import ToolDriver

/// Members that `assay repair` has made from damaged ones, with a real server started on each.
@Suite(.deadline, .serialized, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct RepairedMemberTests {
  /// Damage after which nothing proves what the member held.
  private static let helpless: Set<String> = ["only snapshot files are left"]

  @Test(arguments: Lab.releases(turn: 0))
  func `a server has what the plan promised, whatever was damaged`(release: Release) throws {
    let kinds: [[StartDamage]] = [
      StartDamage.remedied, StartDamage.files, StartDamage.log, StartDamage.database,
      StartDamage.tails,
    ]
    let damages = kinds.flatMap { Lab.sample(2, of: $0) }
    let ends = try check(damages, release)
    #expect(Set(ends.refused) == Self.helpless.intersection(damages.map(\.name)))
    #expect(ends.repairedCount > 0)
  }

  @Test(arguments: Lab.releases(turn: 1))
  func `a server has what the plan promised after random damage`(release: Release) throws {
    let damages = (0..<(Lab.isWhole ? 60 : 6)).map {
      StartDamage.random(seed: Lab.seed, number: $0)
    }
    let ends = try check(damages, release)
    // One file is damaged, so the log or the database is left to make a member from.
    #expect(ends.refused == [])
    #expect(ends.repairedCount > 0, "seed \(Lab.seed)")
  }

  @Test(arguments: Lab.releases(turn: 0))
  func `a member of a cluster continues after a repair with the others as proof`(
    release: Release
  ) throws {
    var repairedCount = 0
    // Damage may fall on bytes that nothing reads. A sample goes on until one needs a repair.
    for number in 0..<10 where Lab.isWhole || repairedCount == 0 {
      let scratch = try Scratch()
      let cluster = PeerCluster(release, in: scratch.path)
      try cluster.start(0, 1, 2)
      let clients = try cluster.putUntilKilled()
      Thread.sleep(forTimeInterval: 1.5)
      cluster.kill()
      for client in clients { client.waitUntilExit() }
      let paths = cluster.members.map { "\(cluster.folder)/\($0.name)" }
      let damage = StartDamage.random(seed: Lab.seed, number: number)
      try damage.damage(DamagedMember(path: paths[1]))

      let plan = try RepairPlanner(DiskFileSystem(), runner: SerialRunner())
        .plan(paths[1], others: [paths[0], paths[2]])
      switch plan.verdict {
      case .sound: break
      case .refused(let refusal):
        Issue.record("\(damage.name): not repaired: \(refusal.reason)")
        continue
      case .repair(let steps, _):
        repairedCount += 1
        #expect(!plan.losesData, "\(damage.name): \(steps.map(\.action))")
        try Repair(plan, on: DiskFileSystem(), runner: SerialRunner()).write(to: paths[1] + ".new")
        try FileManager.default.removeItem(atPath: paths[1])
        try FileManager.default.moveItem(atPath: paths[1] + ".new", toPath: paths[1])
      }
      // First without one of the others, so that what the repaired member knows counts.
      try cluster.start(0, 1)
      try cluster.control(1, "put", "after", "repair")
      #expect(try cluster.confirmedKeys().isSubset(of: cluster.keys(1)), "\(damage.name)")
      try cluster.start(2)
      try cluster.waitForLeader(2)
      let answer = try cluster.control(2, "put", "after", "all", "-w", "json")
      // The others may not have applied this put yet.
      let last = answer.firstMatch(of: /"revision":([0-9]+)/).flatMap { Int($0.output.1) } ?? 0
      let hashes = try (0..<3).map { place in
        try cluster.control(place, "endpoint", "hashkv", "--rev", "\(last - 1)", "-w", "json")
          .firstMatch(of: /"hash":([0-9]+)/)?.output.1
      }
      #expect(hashes[0] != nil && Set(hashes).count == 1, "\(damage.name): \(hashes)")
    }
    #expect(repairedCount > 0, "seed \(Lab.seed)")
  }

  @Test(arguments: Lab.releases(turn: 1))
  func `users can log in to a database that was written anew from the log`(
    release: Release
  ) throws {
    let scratch = try Scratch()
    let path = scratch.path("data")
    let peer = try Peer(release, data: path)
    try peer.control("user", "add", "root:secret")
    try peer.control("user", "grant-role", "root", "root")
    try peer.control("auth", "enable")
    for number in 0..<200 { try peer.control("put", "k\(number)", "v", user: "root:secret") }
    Thread.sleep(forTimeInterval: 0.5)
    peer.kill()
    let member = DamagedMember(path: path)
    let leaves = try BoltBrowser(opening: member.database, in: DiskFileSystem())
      .leafRanges(of: "key")
    try member.edit(member.database) { bytes in
      for leaf in leaves {
        bytes.replaceSubrange(leaf, with: [UInt8](repeating: 0xee, count: leaf.count))
      }
    }
    let disk = DiskFileSystem()
    let plan = try RepairPlanner(disk, runner: SerialRunner()).plan(path)
    guard case .repair(let steps, _) = plan.verdict else {
      throw PeerError(description: "no repair: \(plan.verdict)")
    }
    #expect(steps.contains { $0.action.contains("anew from the WAL") } && !plan.losesData)
    try Repair(plan, on: disk, runner: SerialRunner()).write(to: path + ".new")
    let again = try Peer(release, data: path + ".new")
    #expect(try again.control("get", "k199", user: "root:secret").contains("v"))
  }

  @Test(arguments: Lab.releases(turn: 0))
  func `a server runs on the rest of a database that no log can replace`(
    release: Release
  ) throws {
    let scratch = try Scratch()
    let server = ServerRelease(version: release.rawValue, program: release.program("etcd"))
    let first = try StartTrial.member(server, scratch.path("first"), hasSnapshots: true)
    // Without its log, the member gets one that begins after the database.
    try DamagedMember(path: first).remove("member/wal")
    let second = try repaired(first, scratch.path("second"))
    var trial = StartTrial(release: server, path: second.path)
    (trial.writeCount, trial.stopsAtAnswer, trial.patience) = (250, false, 60)
    guard case .serves(_, 7, 1) = try trial.run() else { throw PeerError(description: "no server") }

    let member = DamagedMember(path: second.path)
    let leaves = try BoltBrowser(opening: member.database, in: DiskFileSystem())
      .leafRanges(of: "key")
    try #require(leaves.count > 3)
    try member.edit(member.database) { bytes in
      for leaf in leaves.dropLast(2) {
        bytes.replaceSubrange(leaf, with: [UInt8](repeating: 0xee, count: leaf.count))
      }
    }
    let third = try repaired(second.path, scratch.path("third"))
    #expect(third.actions.contains { $0.contains("from what can be read") }, "\(third.actions)")
    // Each key was written in every page.
    let end = try StartTrial(release: server, path: third.path).run()
    guard case .serves(let revision, 7, 1) = end else {
      Issue.record("\(third.actions): \(end)")
      return
    }
    #expect(revision >= third.revision && third.revision > 250)
  }

  /// Repairs a member that has lost data.
  ///
  /// - Returns: The new directory, with the steps and the revision of the plan.
  private func repaired(
    _ source: String,
    _ target: String
  ) throws -> (path: String, actions: [String], revision: Int64) {
    let disk = DiskFileSystem()
    let plan = try RepairPlanner(disk, runner: SerialRunner()).plan(source)
    guard case .repair(let steps, let promise) = plan.verdict else {
      throw PeerError(description: "no repair: \(plan.verdict)")
    }
    #expect(plan.losesData)
    try Repair(plan, on: disk, runner: SerialRunner()).write(to: target)
    return (
      target, steps.map(\.action), promise.revision
    )
  }

  /// Repairs a member after each damage, and starts a server on it.
  ///
  /// - Returns: The damages after which a repair was refused, and the number of repairs.
  private func check(
    _ damages: [StartDamage],
    _ release: Release
  ) throws -> (refused: [String], repairedCount: Int) {
    let scratch = try Scratch()
    let server = ServerRelease(version: release.rawValue, program: release.program("etcd"))
    let members = try [true, false].map { hasSnapshots in
      try StartTrial.member(server, scratch.path("b\(hasSnapshots)"), hasSnapshots: hasSnapshots)
    }
    var failures: [String] = []
    var refused: [String] = []
    var repairedCount = 0
    ThreadRunner(workerCount: 8).inOrder(damages.count) { place in
      let damage = damages[place]
      let path = scratch.path("damaged-\(place)")
      do {
        let source = damage.hasSnapshots ? members[0] : members[1]
        try FileManager.default.copyItem(atPath: source, toPath: path)
        try damage.damage(DamagedMember(path: path))
        return (damage.name, try RepairTrial(server: server, path: path).run())
      } catch { return (damage.name, .failed("\(error)")) }
    } consume: { (name: String, end: RepairTrial.End) in
      switch end {
      case .kept(let isRepaired): repairedCount += isRepaired ? 1 : 0
      case .refused(let reason):
        print("\(name): not repaired: \(reason)")
        refused.append(name)
      case .failed(let reason): failures.append("\(name): \(reason)")
      }
      return true
    }
    #expect(failures == [])
    return (refused, repairedCount)
  }
}

extension BoltBrowser {
  /// Places of the leaf pages of a bucket in the file, in key order.
  func leafRanges(of bucket: String) throws -> [Range<Int>] {
    var damage: [BoltDamage] = []
    guard let tree = try findBucket([Array(bucket.utf8)], damage: &damage).tree else { return [] }
    var seen = freshPageSet()
    var ranges: [Range<Int>] = []
    try walk(tree, bucket: bucket, seen: &seen) { event in
      if case .page(let page, _) = event, page.header.flags == .leaf, !page.isInline {
        let start = Int(page.id.rawValue) * pageByteCount
        ranges.append(start..<start + page.bytes.count)
      }
      return true
    }
    return ranges
  }
}

extension StartDamage {
  /// Changes some bytes of a database, a segment or a snapshot.
  fileprivate static func random(seed: UInt64, number: Int) -> StartDamage {
    StartDamage("case \(number) of seed \(seed)", hasSnapshots: number % 2 == 0) { member in
      var mutator = Mutator(seed: seed, number: number)
      let segments = try member.segments()
      let snapshots = try member.snapshots()
      switch mutator.below(snapshots.isEmpty ? 4 : 5) {
      case 0...1: try member.edit(member.database) { mutator.mutate(&$0) }
      case 2...3:
        try member.editRecords(segments[mutator.below(segments.count)]) { mutator.mutate(&$0) }
      default: try member.edit(snapshots[mutator.below(snapshots.count)]) { mutator.mutate(&$0) }
      }
    }
  }
}

/// The repair of one directory, and the start of a server on the result.
private struct RepairTrial {
  enum End {
    /// The server has what was promised, after a repair or without the need for one.
    case kept(isRepaired: Bool)
    /// The directory was not repaired, and why.
    case refused(String)
    /// Something is wrong with the result.
    case failed(String)
  }

  let server: ServerRelease
  let path: String
  private let disk = DiskFileSystem()

  init(server: ServerRelease, path: String) {
    self.server = server
    self.path = path
  }

  func run() throws -> End {
    let plan = try RepairPlanner(disk, runner: SerialRunner()).plan(path)
    switch plan.verdict {
    case .refused(let refusal): return .refused(refusal.reason)
    case .sound: return try start(path, promise: nil, losesData: false, "found sound")
    case .repair(let steps, let promise):
      let result = path + ".repaired"
      try Repair(plan, on: disk, runner: SerialRunner()).write(to: result)
      let second = try RepairPlanner(disk, runner: SerialRunner()).plan(result)
      guard case .sound = second.verdict else { return .failed("the result needs a repair") }
      let done = steps.map(\.action)
      return try start(
        result,
        promise: promise,
        losesData: plan.losesData,
        done.joined(separator: "; ")
      )
    }
  }

  private func start(
    _ path: String,
    promise: RepairPromise?,
    losesData: Bool,
    _ done: String
  ) throws -> End {
    var trial = StartTrial(release: server, path: path)
    trial.hashRevision = promise?.revision
    let end = try trial.run()
    guard case .serves(let revision, let count, 1) = end else {
      return .failed("\(done): \(end)".suffix(700).description)
    }
    guard losesData || revision >= 41 && count == 7 else {
      return .failed("\(done): revision \(revision) with \(count) keys, and no loss was told")
    }
    guard let promise else { return .kept(isRepaired: false) }
    guard revision >= promise.revision else {
      return .failed("\(done): revision \(revision), not \(promise.revision)")
    }
    let hash = try String(contentsOfFile: path + ".hash", encoding: .utf8)
    guard promise.hashKV == nil || hash == "\(promise.hashKV ?? 0)" else {
      return .failed("\(done): hash \(hash), not \(promise.hashKV ?? 0)")
    }
    return .kept(isRepaired: true)
  }
}
