internal import ByteCoding
internal import ClusterState
internal import DataDirAdvice
internal import DataDirCheck
internal import DataDirWriting
internal import Environment
internal import EtcdMember
internal import EtcdMessages
internal import MemberDriver
package import PropertyTesting
internal import ProtoWire
internal import SchemaFormat

/// The files of real members after a random life, with a ledger of what clients were told.
package struct LivedCluster {
  /// The keys that exist, with their values.
  package typealias Ledger = [[UInt8]: [UInt8]]

  /// Files by path: `m1/member/…` for each member, and perhaps `backup.db`.
  package private(set) var files: [String: [UInt8]] = [:]
  /// Number of members.
  package let memberCount: Int
  /// The keys after the last acknowledged write.
  package private(set) var ledger = Ledger()
  /// Every value that was ever written, by key.
  package private(set) var written: [[UInt8]: Set<[UInt8]>] = [:]
  /// The keys at each revision, from 1.
  package private(set) var ledgers: [Ledger] = [[:]]
  /// The revision at which each key was last written or deleted.
  package private(set) var changes: [[UInt8]: Int64] = [:]
  /// The revision of the backup; nil if there is none, or if the member was restored since.
  package private(set) var backupRevision: Int64?
  /// Whether the member was restored, so that its log does not have the first rows.
  package private(set) var isRestored = false
  /// Whether there is a backup.
  package var hasBackup: Bool { files["backup.db"] != nil }

  private var leases: [Int64: Set<[UInt8]>] = [:]
  private var revisions: [[UInt8]: Int64] = [:]
  private var revision: Int64 = 1
  private var compacted: Int64 = 0
  private var count = 0

  /// Lives a life: young, restored or with a purged log, alone or as three, stopped or killed.
  ///
  /// An old member has purged most of its log, so that many rows are only in its database.
  package init(_ choices: Choices, memberCount: Int, isOld: Bool = false) throws {
    self.memberCount = memberCount
    let isPurged = isOld || choices.bool()
    choices.note("\(memberCount) members, \(isPurged ? "purged" : "whole") log")
    let group = try MemberGroup(memberCount) { options in
      options.segmentByteCount = isOld ? 2 << 10 : isPurged ? 12 << 10 : 1 << 20
      if isPurged { (options.snapshotCount, options.keptSegmentCount) = (isOld ? 5 : 15, 2) }
    }
    for phase in 0..<3 {
      try choices.steps(8...30) { _ in try write(choices, group) }
      if choices.chance(1, in: 3), revision - 3 > compacted {
        compacted = revision - 3
        choices.note("compact \(compacted)")
        _ = try ask(.compaction(.with { $0.revision = compacted }), group)
      }
      if phase == 2, choices.bool() { break }
      // The database is committed, and old segments are purged.
      group.pass(isPurged && phase == 1 ? 31_000 : 200)
      guard phase < 2, choices.chance(1, in: 3) else { continue }
      choices.note("backup at revision \(revision)")
      files["backup.db"] = try Self.backup(of: group.disks[0].afterKill())
      backupRevision = revision
      if memberCount == 1, phase == 0, choices.chance(1, in: 3) { try restore(group, choices) }
    }
    for (place, disk) in group.disks.enumerated() {
      for (path, bytes) in disk.afterKill().files
      where path.hasPrefix("member/") && !path.hasSuffix(".tmp") {
        files["m\(place + 1)/" + path] = Self.trimmed(bytes, path)
      }
    }
    for place in group.members.indices { try group.stop(place) }
    if isRestored, backupRevision == nil, try hardlyOverlapsLog() { files["backup.db"] = nil }
  }

  /// Whether the backup ends where the log begins: then nothing shows that its history is another.
  private func hardlyOverlapsLog() throws -> Bool {
    let verifier = Verifier(InMemoryFileSystem(files), runner: SerialRunner())
    let first = try verifier.verify("m1").facts.walFirstIndex ?? 1
    let index = try verifier.verify("backup.db").facts.consistentIndex ?? 0
    return first > 1 && (first - 1..<first + 8).contains(index)
  }

  /// Goes on with a new cluster from the backup.
  private mutating func restore(_ group: MemberGroup, _ choices: Choices) throws {
    choices.note("restore")
    try group.stop(0)
    let (disk, cluster) = (group.disks[0], try InitialCluster(parsing: "m1=http://m1:2380"))
    disk.set("backup.db", files["backup.db"] ?? [])
    let source = try CheckedDatabase("backup.db", on: disk, runner: SerialRunner())
    defer { source.close() }
    try MemberRestore(source, as: cluster, on: disk, runner: SerialRunner())
      .write(cluster.members[0], to: "restored")
    try disk.remove("backup.db")
    try disk.rename("member", to: "old")
    try disk.rename("restored/member", to: "member")
    try group.start(0)
    group.pass(10_000)
    (isRestored, backupRevision) = (true, nil)
  }

  /// Cuts off most of the zeros that a server has allocated ahead, which only take time.
  private static func trimmed(_ bytes: [UInt8], _ path: String) -> [UInt8] {
    var end = bytes.count
    while end > 8192, bytes.rawSpan.isZero(end - 8192..<end) { end -= 4096 }
    return Array(bytes[..<end])
  }

  private static func backup(of disk: InMemoryFileSystem) throws -> [UInt8]? {
    let source = try CheckedDatabase("", on: disk, runner: SerialRunner())
    defer { source.close() }
    _ = try DatabaseBackup(of: source, on: disk, runner: SerialRunner()).write(to: "backup.db")
    return disk.files["backup.db"]
  }

  private func ask(_ request: InternalRaftRequest.Request, _ group: MemberGroup) throws {
    _ = try group.ask(group.leader ?? 0, .request(request))
  }

  /// Makes one request, and notes in the ledger what it must do.
  private mutating func write(_ choices: Choices, _ group: MemberGroup) throws {
    count += 1
    let kind = choices.int(in: 0...11)
    let key = Array("/k/\(choices.bool() ? choices.int(in: 0...9) : 100 + count)".utf8)
    let value = Array(String(repeating: "value \(count) ", count: choices.bool() ? 25 : 70).utf8)
    var put = PutRequest.with { ($0.key, $0.value) = (key, value) }
    switch kind {
    case 6, 7, 8:
      // As Kubernetes writes; one in three has an outdated revision.
      let known = (revisions[key] ?? 0) + (kind == 8 ? 1 : 0)
      let compare = Compare.with {
        ($0.key, $0.target, $0.targetUnion) = (key, .mod, .modRevision(known))
      }
      try ask(.txn(.with { ($0.compare, $0.success) = ([compare], [RequestOp(.put(put))]) }), group)
      if kind != 8 { note(put) }
    case 9:
      try ask(.deleteRange(.with { $0.key = key }), group)
      noteDeletion([key])
    case 10:
      put.lease = Int64(count)
      try ask(.leaseGrant(.with { ($0.id, $0.ttl) = (put.lease, 3600) }), group)
      try ask(.put(put), group)
      note(put)
    case 11:
      guard let lease = leases.keys.min(), let keys = leases.removeValue(forKey: lease) else {
        return
      }
      try ask(.leaseRevoke(.with { $0.id = lease }), group)
      noteDeletion(Array(keys))
    case _:
      try ask(.put(put), group)
      note(put)
    }
  }

  private mutating func note(_ put: PutRequest) {
    revision += 1
    (ledger[put.key], revisions[put.key]) = (put.value, revision)
    written[put.key, default: []].insert(put.value)
    leases = leases.mapValues { $0.subtracting([put.key]) }
    if put.lease != 0 { leases[put.lease] = [put.key] }
    changes[put.key] = revision
    ledgers.append(ledger)
  }

  private mutating func noteDeletion(_ keys: [[UInt8]]) {
    let deleted = keys.filter { ledger[$0] != nil }
    guard !deleted.isEmpty else { return }
    revision += 1
    for key in deleted { (ledger[key], revisions[key], changes[key]) = (nil, nil, revision) }
    ledgers.append(ledger)
    leases = leases.mapValues { $0.subtracting(keys) }
  }
}
