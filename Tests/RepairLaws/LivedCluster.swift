internal import ByteCoding
internal import ClusterState
internal import DataDirAdvice
internal import DataDirCheck
internal import DataDirWriting
internal import Environment
internal import EtcdMember
internal import EtcdMessages
internal import MemberDriver
internal import PropertyTesting
internal import ProtoWire
internal import SchemaFormat

/// The files of real members after a random life, with a ledger of what clients were told.
struct LivedCluster {
  /// What has happened to a cluster before its last writes.
  enum Past: CaseIterable {
    case nothing
    /// It was restored from its newest backup.
    case restored
    /// It was restored from an older backup, and the writes since then were abandoned.
    case forked
    /// It is what `--force-new-cluster` has left of three, of which the others may have gone on.
    case forced
    /// Like ``forked``, beside backups with the same keys and other leases, users or roles.
    case restoredAmongRivals
    /// Like ``forced``, after a kill: the WAL has lost the last entry that the database has applied.
    case forcedAfterKill
    /// A cluster that was restored from its backup has gone on beside it, with the same ids.
    case branched
    /// Like ``branched``, so late that a purged WAL may still have entries from before the fork.
    case branchedLate
    /// The third of three members was down during the last writes.
    case thirdLags
    /// The first of three was cut off as the leader, and has entries that were never committed.
    case firstIsDeposed
  }

  /// A directory or backup that can be named beside member `m1`.
  struct Source {
    /// How it is related to the member.
    enum Relation {
      /// It has a state of the ledger, and is of the member's log.
      case own
      /// The member was restored from it.
      case origin
      /// It has the first writes of the ledger, and then perhaps others.
      case fork
      /// It has the same ids, and nothing else in common.
      case twin
    }

    let path: String
    let relation: Relation
    /// How many writes of the ledger it has.
    let count: Int
  }

  /// Files by path: `m1/member/…` for each member, and those of the sources.
  private(set) var files: [String: [UInt8]] = [:]
  /// The files of the members at earlier moments of their log.
  private(set) var earlierFiles: [[String: [UInt8]]] = []
  /// What lies around besides the members.
  private(set) var sources: [Source] = []
  /// The ledger of each source, which differs from that of the member after a fork.
  private(set) var ledgers: [String: Ledger] = [:]
  /// The consistent indexes that the database had before a restore, which free pages still show.
  private(set) var staleIndexes: Set<UInt64> = []
  /// Number of members.
  let memberCount: Int
  let past: Past
  /// The acknowledged writes.
  var ledger: Ledger { client.ledger }
  /// The revision of the last compaction; 0 for none.
  var compactRevision: Int64 { client.compacted }
  /// Whether the log has never had the first writes.
  var isRestored: Bool { [.restored, .forked, .restoredAmongRivals].contains(past) }
  /// Whether it was started with `--force-new-cluster`.
  var isForced: Bool { past == .forced || past == .forcedAfterKill }

  private let group: MemberGroup
  private let choices: Choices
  private var client: LedgerClient

  /// Lives a life: with a whole or a purged log, alone or as three, stopped or killed.
  ///
  /// - Parameters:
  ///   - choices: Decides all else.
  ///   - traffic: Which requests the clients send.
  ///   - memberCount: Number of members in the end.
  ///   - past: What happens on the way.
  ///   - isOld: Whether most of the log is purged, so that many rows are only in the database.
  ///   - hasTwin: Whether a cluster with the same ids has lived before, and was wiped.
  ///   - isKubernetes: Whether most writes are transactions that compare a revision.
  ///   - endsWithBackup: Whether `last.db` has all writes.
  ///   - keepsBackups: Whether a backup is always made after the first and the second third.
  ///   - isLong: Whether it has more than 1,000 writes.
  /// - Throws: `Falsified` if the sound member does not serve the ledger's state.
  init(
    _ choices: Choices,
    _ traffic: Traffic = .plain,
    memberCount: Int,
    past: Past = .nothing,
    isOld: Bool = false,
    hasTwin: Bool = false,
    isKubernetes: Bool = false,
    endsWithBackup: Bool = false,
    keepsBackups: Bool = false,
    isLong: Bool = false
  ) throws {
    (self.choices, self.memberCount, self.past) = (choices, memberCount, past)
    let isPurged = isOld || choices.bool()
    choices.note("\(memberCount) members, \(isPurged ? "purged" : "whole") log, past: \(past)")
    group = try MemberGroup([.forced, .forcedAfterKill].contains(past) ? 3 : memberCount) {
      options in
      options.checksReconfiguration = false
      options.segmentByteCount = isOld ? 2 << 10 : isPurged ? 12 << 10 : 1 << 20
      if isPurged { (options.snapshotCount, options.keptSegmentCount) = (isOld ? 5 : 15, 2) }
    }
    client = LedgerClient(group, choices)
    (client.isAPIServer, client.features) = (isKubernetes, traffic.features(choices))
    if hasTwin { try liveAsTwin() }
    for phase in 0..<3 {
      if phase == 2, past == .thirdLags {
        try group.stop(2)
        group.pass(10_000)
      }
      if phase == 2, past == .firstIsDeposed { try deposeFirst() }
      for _ in 0..<(isLong ? 10 : 1) { try client.write(isLong ? 35...40 : 12...40) }
      if phase == 2, past != .thirdLags, choices.bool() { break }
      // The database is committed, and old segments are purged.
      group.pass(isPurged && phase == 1 ? 31_000 : 200)
      if phase == 0, isRestored { try restore() }
      if phase == 0 && past == .branched || phase == 1 && past == .branchedLate { try branch() }
      if phase == 0, isForced { try force() }
      guard phase < 2 else { break }
      earlierFiles.append(try filesOfMembers())
      if keepsBackups || choices.chance(1, in: 3) {
        try keepBackup("backup\(phase).db", .own, ledger.count)
      }
      if choices.chance(1, in: 4) { try keepDirectory(0, "copy\(phase)", .own, ledger.count) }
    }
    files.merge(try filesOfMembers()) { $1 }
    if endsWithBackup { try keepBackup("last.db", .own, ledger.count) }
    let served = try Ledger.State { try group.ask(past == .firstIsDeposed ? 1 : 0, $0, $1) }
    try choices.hold(served == ledger.state, "the ledger is not what the sound member serves")
    try stopAll()
  }

  private func filesOfMembers() throws -> [String: [UInt8]] {
    try (0..<memberCount).reduce(into: [:]) { found, place in
      found.merge(
        try group.disks[place].leftByKill(
          as: "m\(place + 1)",
          fullByteCount: group.options[place].segmentByteCount
        )
      ) { $1 }
    }
  }

  private mutating func liveAsTwin() throws {
    try client.write(8...90)
    group.pass(200)
    try keepBackup("twin.db", .twin, 0)
    try keepDirectory(0, "twin", .twin, 0)
    try stopAll()
    for disk in group.disks { try disk.rename("member", to: "wiped") }
    group.pass(60_000)
    for place in group.members.indices { try group.start(place) }
    group.pass(10_000)
    client.goBack(to: 0)
  }

  /// Goes on with a new cluster from a backup, which has the same ids.
  private mutating func restore() throws {
    if past == .restoredAmongRivals {
      try keepBackup("early.db", .fork, ledger.count)
      try client.writeWithoutRevision()
    }
    let count = ledger.count
    try keepBackup("origin.db", .origin, count)
    if past == .restoredAmongRivals {
      try client.writeWithoutRevision()
      try keepBackup("late.db", .fork, count)
    }
    if past != .restored {
      try client.write(4...60)
      group.pass(200)
      try keepBackup("abandoned.db", .fork, count)
    }
    try keepDirectory(0, "abandoned", .fork, count)
    staleIndexes = Set(Traces.consistentIndexes(in: files["origin.db"] ?? []))
    try startRestored(after: count)
    client.ledger.beginLog()
  }

  /// Forks the history: writes to a restored copy, saves it as `branch.db`, and restarts the original.
  private mutating func branch() throws {
    let count = ledger.count
    try keepBackup("origin.db", .own, count)
    try startRestored(after: count)
    try client.write(20...140)
    group.pass(200)
    try keepBackup("branch.db", .fork, count)
    try stopAll()
    try group.disks[0].rename("member", to: "branch")
    try group.disks[0].rename("old", to: "member")
    try group.start(0)
    group.pass(10_000)
    client.goBack(to: count)
  }

  /// Renames `member` to `old`, restores `origin.db` in its place, and starts the members.
  private mutating func startRestored(after count: Int) throws {
    try stopAll()
    let urls = (1...memberCount).map { "m\($0)=http://m\($0):2380" }
    let cluster = try InitialCluster(parsing: urls.joined(separator: ","))
    for (disk, member) in zip(group.disks, cluster.members.sorted { $0.name < $1.name }) {
      disk.set("origin.db", files["origin.db"] ?? [])
      let source = try CheckedDatabase("origin.db", on: disk, runner: SerialRunner())
      defer { source.close() }
      try MemberRestore(source, as: cluster, on: disk, runner: SerialRunner())
        .write(member, to: "restored")
      try disk.rename("member", to: "old")
      try disk.rename("restored/member", to: "member")
    }
    for place in 0..<memberCount { try group.start(place) }
    group.pass(10_000)
    client.goBack(to: count)
    try client.dropLearners()
  }

  /// Lets the first member go on alone, perhaps after the others have written without it.
  private mutating func force() throws {
    let count = ledger.count
    if past == .forcedAfterKill { try group.killAndDropUncommitted(0) } else { try group.stop(0) }
    if choices.bool() {
      group.pass(5_000)
      try client.write(4...60)
      group.pass(200)
    }
    try keepDirectory(1, "stale", .fork, count)
    try stopAll()
    try group.start(0) { $0.forcesNewCluster = true }
    group.pass(10_000)
    client.goBack(to: count)
    try client.dropLearners()
  }

  /// Makes the first member the leader, lets it log puts without a quorum, and stops it.
  private func deposeFirst() throws {
    let root = Credentials(commonName: "root")
    if let leader = group.leader, leader != 0, let id = group.members[0]?.id {
      _ = try group.ask(leader, .moveLeader(id), root)
    }
    group.setCut(0, true)
    for number in 1...choices.int(in: 1...50) {
      let put = PutRequest.with { $0.key = Array("/k/uncommitted\(number)".utf8) }
      _ = group.send(0, .request(.put(put)), root)
    }
    try group.stop(0)
    group.pass(10_000)
  }

  private func stopAll() throws { for place in group.members.indices { try group.stop(place) } }

  private mutating func keepBackup(_ path: String, _ relation: Source.Relation, _ count: Int) throws
  {
    let disk = group.disks[0].afterKill()
    let source = try CheckedDatabase("", on: disk, runner: SerialRunner())
    defer { source.close() }
    _ = try DatabaseBackup(of: source, on: disk, runner: SerialRunner()).write(to: "backup.db")
    let bytes = try disk.contents(of: "backup.db", byteCountMax: .max)
    keep([path: bytes], Source(path: path, relation: relation, count: count))
  }

  private mutating func keepDirectory(
    _ place: Int,
    _ path: String,
    _ relation: Source.Relation,
    _ count: Int
  ) throws {
    keep(
      try group.disks[place].leftByKill(
        as: path,
        fullByteCount: group.options[place].segmentByteCount
      ),
      Source(path: path, relation: relation, count: count)
    )
  }

  private mutating func keep(_ found: [String: [UInt8]], _ source: Source) {
    choices.note("\(source.path): \(source.relation), at revision \(ledger.revision)")
    files.merge(found) { $1 }
    sources.append(source)
    ledgers[source.path] = ledger
  }
}
