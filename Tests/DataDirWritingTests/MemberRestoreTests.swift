import ByteCoding
import ClusterState
import DamageRecipes
import DataDirAdvice
import DataDirCheck
import DataDirWriting
import Environment
import Findings
import SchemaFormat
import SnapFormat
import TestRunning
import Testing

@Suite(.deadline)
struct MemberRestoreTests {
  /// Three members on one host.
  private let founders: InitialCluster

  init() throws {
    founders = try InitialCluster(
      parsing: "a=http://127.0.0.1:1,b=http://127.0.0.1:2,c=http://127.0.0.1:3"
    )
  }

  private func source(
    _ path: String,
    _ disk: InMemoryFileSystem,
    ignoresChecksum: Bool = false
  ) throws -> CheckedDatabase {
    try CheckedDatabase(path, on: disk, runner: SerialRunner(), ignoresChecksum: ignoresChecksum)
  }

  private func restore(
    _ path: String,
    _ disk: InMemoryFileSystem,
    bump: Int64? = nil
  ) throws -> MemberRestore<SerialRunner> {
    try MemberRestore(
      source(path, disk),
      as: founders,
      revisionBump: bump,
      on: disk,
      runner: SerialRunner()
    )
  }

  /// A disk with a healthy data directory `demo`, its database, and a backup of it.
  private func disk() -> InMemoryFileSystem {
    let image = MemberImage()
    var files: [String: [UInt8]] = [:]
    for (name, content) in image.files() { files["demo/" + name] = content }
    files["bare.db"] = image.database()
    files["backup.db"] = BackupTrailer.sealed(image.database())
    return InMemoryFileSystem(files)
  }

  private func report(_ path: String, _ disk: InMemoryFileSystem) throws -> TargetReport {
    try Verifier(disk, runner: SerialRunner()).verify(path)
  }

  @Test(arguments: ["demo", "bare.db", "backup.db"])
  func `restored members have the keys of the source and the ids of the new cluster`(
    path: String
  ) throws {
    let disk = disk()
    let before = disk.files
    try restore(path, disk).writeAll(to: "new")
    let keys = try report(path, disk).facts
    for member in founders.members {
      let found = try report("new/" + member.name, disk)
      #expect(found.verdict == .clean, "\(found.findings.map(\.problem.title))")
      #expect(found.facts.clusterID == hexadecimal(founders.id))
      #expect(found.facts.memberID == member.idText)
      #expect(found.facts.members.map(\.id) == founders.members.map(\.id))
      #expect(found.facts.hashKV == keys.hashKV)
      #expect(found.facts.revision == keys.revision)
      #expect(found.facts.consistentIndex == 3)
    }
    #expect(try disk.holds(before))
  }

  @Test func `all members start with the same database`() throws {
    let disk = disk()
    try restore("backup.db", disk).writeAll(to: "new")
    let databases = try founders.members.map {
      try disk.contents(of: "new/\($0.name)/member/snap/db", byteCountMax: 1 << 20)
    }
    #expect(databases.allSatisfy { $0 == databases[0] })
  }

  @Test func `a raised revision compacts everything before it`() throws {
    let disk = disk()
    let member = founders.members[0]
    let old = try report("backup.db", disk).facts.revision ?? 0
    try restore("backup.db", disk, bump: 1000).write(member, to: "new")
    let facts = try #require(try report("new", disk).parts?.backend)
    #expect(facts.revision == old + 1000)
    #expect(facts.scheduledCompactRevision == old + 1000)
    #expect(throws: RestoreError.revisionTooHigh) { try restore("backup.db", disk, bump: .max) }
  }

  @Test func `an empty directory is used, and any other is refused`() throws {
    let disk = disk()
    let member = founders.members[0]
    try disk.createDirectory("mounted")
    try restore("backup.db", disk).write(member, to: "mounted")
    #expect(try report("mounted", disk).verdict == .clean)
    #expect(throws: RestoreError.notEmpty(path: "mounted")) {
      try restore("backup.db", disk).write(member, to: "mounted")
    }
  }

  @Test func `the log can lie elsewhere`() throws {
    let disk = disk()
    try restore("backup.db", disk).write(founders.members[0], to: "new", walDirectory: "log")
    #expect(try !disk.exists("new/member/wal"))
    let found = try Verifier(disk, runner: SerialRunner()).verify("new", walDirectory: "log")
    #expect(found.verdict == .clean)
  }

  @Test func `a changed byte in a backup is refused, unless only the checksum is damaged`() throws {
    let image = MemberImage().database()
    var backup = BackupTrailer.sealed(image)
    backup[backup.count - 1] ^= 1
    let disk = InMemoryFileSystem(["checksum.db": backup, "cut.db": Array(image.dropLast(4096))])
    #expect(throws: DatabaseRefusal.self) { try source("checksum.db", disk) }
    #expect(throws: Never.self) { try source("checksum.db", disk, ignoresChecksum: true) }
    #expect(throws: DatabaseRefusal.self) { try source("cut.db", disk, ignoresChecksum: true) }
  }

  @Test func `a database that a server has open is refused`() throws {
    let disk = disk()
    let lock = try disk.lock("demo/member/snap/db")
    defer { lock.unlock() }
    #expect(throws: DatabaseRefusal.self) { try source("demo", disk) }
  }

  @Test func `member names that are no file names are refused`() throws {
    for name in ["../x", ".", "a/b", "a b"] {
      let cluster = try InitialCluster(parsing: "\(name)=http://127.0.0.1:1")
      let disk = disk()
      let restore = try MemberRestore(
        source("backup.db", disk),
        as: cluster,
        on: disk,
        runner: SerialRunner()
      )
      #expect(throws: RestoreError.notFileName(name)) { try restore.writeAll(to: "new") }
    }
  }

  @Test(arguments: [nil, "log"])
  func `after a power cut there is a whole directory or none`(walDirectory: String?) throws {
    let count = try PowerLoss(disk: { disk() }, target: "new").tryAll { disk in
      try restore("backup.db", disk)
        .write(founders.members[0], to: "new", walDirectory: walDirectory)
    } _: { crashed in
      // The log gets its name last; without it, etcd makes a new one for the same cluster.
      let log = try walDirectory.flatMap { try crashed.exists($0) ? $0 : nil }
      let found = try Verifier(crashed, runner: SerialRunner()).verify("new", walDirectory: log)
      #expect(found.findings.allSatisfy { ![.bolt, .mvcc].contains($0.problem.layer) })
      if walDirectory == nil || log != nil { #expect(found.verdict == .clean) }
    }
    #expect(count > 10)
  }
}
