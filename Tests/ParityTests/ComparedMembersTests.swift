import Foundation
import TestRunning
import Testing
import ToolDriver

/// Real clusters of three, stopped, damaged and brought back.
@Suite(.deadline, .serialized, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct ComparedMembersTests {
  /// A cluster that was killed under load, one member after another.
  private func killedCluster(_ release: Release, _ scratch: Scratch) throws -> PeerCluster {
    let cluster = PeerCluster(release, in: scratch.path)
    try cluster.start(0, 1, 2)
    // On a busy machine the clients below may write nothing, so fill each WAL and database first.
    let put = "etcdctl --endpoints \(cluster.members[0].clientURL) put"
    try cluster.run("for n in $(seq 20); do until \(put) first/$n value; do :; done; done")
    try cluster.putAndBackUp("first")
    let clients = try cluster.putUntilKilled()
    Thread.sleep(forTimeInterval: 2)
    for place in [2, 0, 1] {
      cluster.kill(place)
      Thread.sleep(forTimeInterval: 0.05)
    }
    for client in clients { client.waitUntilExit() }
    return cluster
  }

  /// Makes a database unreadable for etcd behind its meta pages.
  private func damageDatabase(_ cluster: PeerCluster, _ name: String) throws {
    let path = "\(cluster.folder)/\(name)/member/snap/db"
    let file = try FileHandle(forWritingTo: URL(fileURLWithPath: path))
    try file.seek(toOffset: 8192)
    try file.write(contentsOf: Data(repeating: 0x55, count: 20_000))
    try file.close()
  }

  @Test(arguments: Lab.releases(turn: 1))
  func `a healthy cluster stopped under load shows no difference, and keeps what it confirmed`(
    release: Release
  ) throws {
    let scratch = try Scratch()
    let cluster = try killedCluster(release, scratch)
    let comparison = try Comparison.of("m1", "m2", "m3", in: cluster.folder)
    #expect(comparison.findings.map(\.id) == [])
    #expect(comparison.firstDivergence == nil)
    #expect(comparison.recovery.steps.isEmpty)
    try cluster.start(0, 1, 2)
    #expect(try cluster.keys(0).isSuperset(of: cluster.confirmedKeys()))
  }

  @Test(arguments: Lab.releases(turn: 0))
  func `a value that changed on disk is found with its revision, key and entry`(
    release: Release
  ) throws {
    let scratch = try Scratch()
    let cluster = PeerCluster(release, in: scratch.path)
    try cluster.start(0, 1, 2)
    for number in 0..<9 { try cluster.control(0, "put", "k\(number % 4)", "a value \(number)") }
    let value = "the value that the disk will change"
    let answer = try cluster.control(0, "put", "planted", value, "-w", "json")
    let index = try raftIndex(cluster)
    for number in 0..<5 { try cluster.control(0, "put", "k\(number)", "later \(number)") }
    Thread.sleep(forTimeInterval: 0.5)
    cluster.kill()

    let url = URL(fileURLWithPath: "\(cluster.folder)/m2/member/snap/db")
    var bytes = try Data(contentsOf: url)
    while let place = bytes.range(of: Data(value.utf8)) { bytes[place.lowerBound] ^= 1 }
    try bytes.write(to: url)

    let comparison = try Comparison.of("m1", "m2", "m3", in: cluster.folder)
    let divergence = try #require(comparison.firstDivergence)
    #expect(answer.contains("\"revision\":\(divergence.revision.dropLast(2)),"))
    #expect(divergence.key == "planted")
    #expect(divergence.index == index)
    #expect(divergence.wrong == ["m2"])
    #expect(comparison.bestMember != "m2")
  }

  /// The highest index that is applied, in a cluster where nothing happens.
  private func raftIndex(_ cluster: PeerCluster) throws -> UInt64 {
    let status = try cluster.control(0, "endpoint", "status", "-w", "json")
    let digits = status.components(separatedBy: "\"raftIndex\":").last?.prefix { $0.isNumber }
    return try #require(digits.flatMap { UInt64($0) })
  }

  @Test(arguments: Lab.releases(turn: 1))
  func `a damaged member is replaced by the printed commands`(release: Release) throws {
    let scratch = try Scratch()
    let cluster = try killedCluster(release, scratch)
    try damageDatabase(cluster, "m2")
    let comparison = try Comparison.of("m1", "m2", "m3", "--no-replay", in: cluster.folder)
    #expect(comparison.recovery.summary.hasPrefix("Start m1 and m3"))
    try cluster.start(0, 2)
    try cluster.carryOut(comparison.recovery.steps.map(\.command))
    #expect(try cluster.keys(1).isSuperset(of: cluster.confirmedKeys()))
    #expect(try cluster.control(1, "member", "list").split(separator: "\n").count == 3)
  }

  /// Damages the first segment of a member's log in the middle, which no server repairs.
  private func damageLog(_ cluster: PeerCluster, _ name: String) throws {
    let member = DamagedMember(path: "\(cluster.folder)/\(name)")
    try member.edit(try member.segments()[0]) { bytes in
      bytes.replaceSubrange(2000..<2300, with: [UInt8](repeating: 0x55, count: 300))
    }
  }

  @Test(arguments: Lab.releases(turn: 0), Lab.sample(1, of: [1, 2, 3], caller: "databases"))
  func `damaged databases are made again from the logs, and nothing is lost`(
    release: Release,
    count: Int
  ) throws {
    let scratch = try Scratch()
    let cluster = try killedCluster(release, scratch)
    for member in cluster.members.prefix(count) { try damageDatabase(cluster, member.name) }
    let comparison = try Comparison.of("m1", "m2", "m3", in: cluster.folder)
    #expect(comparison.recovery.summary.hasSuffix(": nothing is lost."))
    try cluster.carryOut(comparison.recovery.steps.map(\.command))
    try cluster.start(0, 1, 2)
    for place in 0...2 {
      #expect(try cluster.keys(place).isSuperset(of: cluster.confirmedKeys()))
    }
    try cluster.control(0, "put", "after", "it")
  }

  @Test(arguments: Lab.releases(turn: 1))
  func `the database of a member that is behind serves those whose logs were purged`(
    release: Release
  ) throws {
    let scratch = try Scratch()
    let cluster = PeerCluster(release, in: scratch.path)
    try cluster.start(0, 1, 2)
    for number in 0..<230 { try cluster.control(0, "put", "key-\(number)", "value") }
    Thread.sleep(forTimeInterval: 0.5)
    cluster.kill(2)
    // If it was the leader, the others need an election.
    Thread.sleep(forTimeInterval: 3)
    for number in 230..<250 { try cluster.control(0, "put", "key-\(number)", "value") }
    cluster.kill()
    for name in ["m1", "m2"] {
      let member = DamagedMember(path: "\(cluster.folder)/\(name)")
      try member.split(into: 5)
      try member.remove([try member.segments()[0]])
      try damageDatabase(cluster, name)
    }
    let comparison = try Comparison.of("m1", "m2", "m3", in: cluster.folder)
    #expect(comparison.recovery.summary.hasSuffix(": nothing is lost."))
    try cluster.carryOut(comparison.recovery.steps.map(\.command))
    try cluster.start(0, 1, 2)
    for place in 0...2 { #expect(try cluster.keys(place).count == 250) }
    try cluster.control(0, "put", "after", "it")
  }

  @Test(arguments: Lab.releases(turn: 0))
  func `without a quorum one member goes on, the others join it, and no write is lost`(
    release: Release
  ) throws {
    let scratch = try Scratch()
    let cluster = try killedCluster(release, scratch)
    let before = try Comparison.of("m1", "m2", "m3", in: cluster.folder)
    let best = try #require(before.bestMember)
    for member in cluster.members where member.name != best {
      try damageDatabase(cluster, member.name)
      try cluster.run("truncate -s 1000 \(member.name)/member/wal/*.wal")
    }
    let comparison = try Comparison.of("m1", "m2", "m3", in: cluster.folder)
    #expect(comparison.bestMember == best)
    #expect(comparison.members.first { $0.path == best }?.source?.lostEntries == 0)
    let commands = comparison.recovery.steps.map(\.command)
    // If the steps are pasted before that member runs, they must stop before another one may start.
    let count = try #require(
      commands.firstIndex { $0.hasSuffix("--running") },
      "\(comparison.recovery)"
    )
    try cluster.carryOut(Array(commands[..<count]))
    #expect(throws: PeerError.self) { try cluster.run(commands[count] + " --timeout 1") }
    try cluster.carryOut(Array(commands[count...]))
    for place in 0...2 {
      #expect(try cluster.keys(place).isSuperset(of: cluster.confirmedKeys()))
    }
    try cluster.control(0, "put", "after", "it")
  }

  @Test(arguments: Lab.releases(turn: 1))
  func `with one database and no sound WAL, the printed commands lose at most what is said`(
    release: Release
  ) throws {
    let scratch = try Scratch()
    let cluster = try killedCluster(release, scratch)
    // Only one database is left; a page of the others could have later writes.
    for name in ["m1", "m2"] { try cluster.run("truncate -s 8192 \(name)/member/snap/db") }
    for name in ["m1", "m2", "m3"] { try damageLog(cluster, name) }

    let comparison = try Comparison.of("m1", "m2", "m3", in: cluster.folder)
    let lost = try #require(comparison.members[2].source?.lostEntries)
    try cluster.carryOut(comparison.recovery.steps.map(\.command))
    for place in 0...2 where !cluster.isRunning(place) { try cluster.start(place) }
    try cluster.waitForLeader(0)
    let missing = try cluster.confirmedKeys().subtracting(cluster.keys(0))
    #expect(missing.count <= lost)
    #expect(missing.isEmpty || !comparison.recovery.summary.contains("nothing is lost"))
  }
}
