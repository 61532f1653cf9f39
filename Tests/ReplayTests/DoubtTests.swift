import AuthCore
import BackendStore
import ByteCoding
import DataDirCheck
import DataDirReading
import Environment
import EtcdMessages
import Findings
import LeaseCore
import ProtoWire
import Replay
import SchemaFormat
import TestRunning
import Testing

@testable import Applying

/// A life of a healthy member in which a release, a flag or a restart decides an outcome.
struct Life: Sendable, CustomTestStringConvertible {
  var testDescription: String
  var live: @Sendable () throws -> ScriptedMember

  init(_ name: String, _ live: @escaping @Sendable () throws -> ScriptedMember) {
    (testDescription, self.live) = (name, live)
  }

  static let all = alarms + permissions + members + leases

  private static let alarms =
    [("3.4.23", true), ("3.5.32", true), ("3.5.33", false), ("3.6.13", true), ("3.6.14", false)]
    .map { release, passes in
      Life("a nested put under NOSPACE, \(release)") {
        let member = try ScriptedMember(release)
        try member.apply(.noSpace(true))
        #expect(try member.apply(.all(.all(.put("k", "v")))) == passes)
        try member.apply(.noSpace(false))
        // The client tries again, so the next row has the contents of the entry in doubt.
        try member.apply(.all(.all(.put("k", "v"))))
        return member
      }
    }
    + [false, true].map { isSilent in
      Life(
        "a restart puts auth back under an alarm\(isSilent ? ", and the WAL does not show it" : "")"
      ) {
        let member = try ScriptedMember("3.5.1")
        for key in ["s", "t"] { try member.apply(.put(key, "secret")) }
        try member.enableAuth()
        try member.apply(.noSpace(true))
        #expect(try member.apply(.delete("s"), as: "u"))
        try member.restart("3.5.1", isSilent: isSilent)
        #expect(try !member.apply(.delete("t"), as: "u"))
        try member.apply(.noSpace(false))
        return member
      }
    } + [
      Life("after a kill, the last entries under an alarm are applied with auth again") {
        let member = try ScriptedMember("3.5.1")
        for key in ["s", "t", "w"] { try member.apply(.put(key, "secret")) }
        try member.enableAuth()
        try member.apply(.noSpace(true))
        for key in ["n", "o"] { #expect(try member.apply(.grant("u", key, ""), as: "u")) }
        try member.restart("3.5.1", isSilent: true)
        for _ in 0..<2 { #expect(try !member.apply(.delete("s"), as: "u")) }
        try member.restart("3.5.1")
        for key in ["t", "s"] { #expect(try member.apply(.delete(key), as: "root")) }
        for _ in 0..<40 { #expect(try !member.apply(.delete("none"), as: "u")) }
        try member.apply(.noSpace(false))
        return member
      }
    ]

  private static let permissions = [
    Life("nested transactions are checked from an upgrade on") {
      let member = try ScriptedMember("3.5.27")
      try member.enableAuth()
      for _ in 0..<40 { #expect(try member.apply(.all(.all(.put("s", "1"))), as: "u")) }
      try member.restart("3.5.28")
      for _ in 0..<40 { #expect(try !member.apply(.all(.all(.put("s", "2"))), as: "u")) }
      return member
    },
    Life("a permission without keys is granted, and refused after an upgrade") {
      let member = try ScriptedMember("3.5.7")
      try member.enableAuth()
      #expect(try member.apply(.grant("u", "q", "p"), as: "root"))
      try member.restart("3.6.0")
      #expect(try !member.apply(.grant("u", "s", "r"), as: "root"))
      return member
    },
    Life("under an alarm, a user's grants pass unless they have no keys") {
      let member = try ScriptedMember("3.5.30")
      try member.enableAuth()
      try member.apply(.noSpace(true))
      for key in "nopqrs" {
        #expect(try !member.apply(.grant("u", "\(key)", "a"), as: "u"))
        #expect(try member.apply(.grant("u", "\(key)", ""), as: "u"))
      }
      try member.apply(.noSpace(false))
      return member
    },
    Life("root revokes a lease with an old token") {
      let member = try ScriptedMember("3.5.10")
      try member.apply(.lease(7, ttl: 100))
      try member.apply(.put("k", "v", lease: 7))
      try member.enableAuth()
      #expect(try member.apply(.leaseRevoke(.with { $0.id = 7 }), as: "root", isStale: true))
      return member
    },
    Life("a user's transaction has an inverted range") {
      let member = try ScriptedMember("3.5.1")
      try member.enableAuth()
      #expect(try member.apply(.all(.range("c", "A"), .put("b", "v")), as: "u"))
      return member
    },
    Life("names are not UTF-8") {
      let member = try ScriptedMember("3.5.1")
      for bytes in [[0xff], [0xfe], [0xf4, 0x8f, 0xbb, 0xbf]] as [[UInt8]] {
        let name = String(nameBytes: bytes)
        #expect(try member.apply(.authRoleAdd(.with { $0.name = name })))
        #expect(try member.machine.backend.value(for: bytes, in: .authRoles) != nil)
      }
      return member
    },
    Life("a user whose name begins with 0xff keeps a deleted role") {
      let (member, name) = (try ScriptedMember("3.5.1"), String(nameBytes: [0xff]))
      member.machine.auth.rules.overlooksLastNames = true
      try member.apply(.authRoleAdd(.with { $0.name = "r" }))
      try member.apply(
        .authUserAdd(.with { ($0.name, $0.options) = (name, .with { $0.noPassword = true }) })
      )
      #expect(try member.apply(.authUserGrantRole(.with { ($0.user, $0.role) = (name, "r") })))
      #expect(try member.apply(.authRoleDelete(.with { $0.role = "r" })))
      return member
    },
    Life("permissions with one key are in another order, which changes a later grant") {
      let member = try ScriptedMember("3.5.1")
      try member.enableAuth()
      try member.apply(.grant("u", "a", "b"), as: "root")
      let row = try #require(try member.machine.backend.value(for: [0x75], in: .authRoles))
      var role = try AuthRole(decoding: row.rawSpan)
      role.keyPermission.reverse()
      try member.tamper(.authRoles, [0x75], role.encoded(as: .gogo))
      try member.restart("3.5.1")
      try member.apply(.grant("u", "a", "b", type: 0), as: "root")
      #expect(try !member.apply(.put("n", "v"), as: "u"))
      return member
    },
  ]

  private static func learner(_ id: UInt64, port: Int = 1) -> MemberRecord {
    MemberRecord(id: id, peerURLs: ["http://l\(id):\(port)"], isLearner: true)
  }

  private static let members =
    [1, 2].map { limit in
      Life("three learners are added, and \(limit) allowed") {
        let member = try ScriptedMember("3.6.0") { $0.learnerCountMax = limit }
        for id in 1...3 {
          #expect(try member.change(.addLearnerNode, learner(UInt64(id))) == (id <= limit))
        }
        return member
      }
    }
    + ["3.5.1", "3.5.30", "3.5.31", "3.6.11", "3.6.12", "3.7.0"].map { release in
      Life("a learner gets other peer URLs, \(release)") {
        let member = try ScriptedMember(release)
        try member.change(.addLearnerNode, learner(1))
        try member.change(.updateNode, MemberRecord(id: 1, peerURLs: ["http://new:1"]))
        return member
      }
    } + [
      Life("a member's row is rewritten by one release and not by the next") {
        let member = try ScriptedMember("3.5.0")
        try member.restart("3.5.1")
        try member.change(
          .updateNode,
          MemberRecord(id: ScriptedMember.id, peerURLs: ["http://b:1"])
        )
        return member
      }
    ]

  private static let leases = [
    Life("the election timeout changes, and with it the least TTL") {
      let member = try ScriptedMember("3.5.1") { $0.lease.minTTL = 1 }
      try member.apply(.lease(1, ttl: 1))
      try member.restart("3.5.1") { $0.lease.minTTL = 15 }
      try member.apply(.lease(2, ttl: 3))
      return member
    },
    Life("a start drops a lease with a negative id") {
      let member = try ScriptedMember("3.5.1")
      try member.apply(.lease(-4, ttl: 100))
      try member.apply(.put("k", "v", lease: -4))
      try member.restart("3.5.1")
      _ = try member.machine.leases.lessor.revoke(LeaseID(-4))
      #expect(try !member.apply(.put("l", "v", lease: -4)))
      #expect(try !member.apply(.leaseRevoke(.with { $0.id = -4 })))
      return member
    },
    Life("a later release loads the lease with a negative id again, and finds its keys") {
      let member = try ScriptedMember("3.5.1")
      try member.apply(.lease(-4, ttl: 100))
      for key in ["k", "moved"] { try member.apply(.put(key, "v", lease: -4)) }
      try member.restart("3.5.1")
      _ = try member.machine.leases.lessor.revoke(LeaseID(-4))
      #expect(try !member.apply(.put("l", "v", lease: -4)))
      try member.apply(.put("moved", "v"))
      try member.restart("3.5.16")
      #expect(try member.apply(.leaseRevoke(.with { $0.id = -4 })))
      return member
    },
    Life("a start of 3.4 applies a refused put again, after its lease was granted") {
      let member = try ScriptedMember("3.4.23")
      let early = ScriptedMember.Request.put("k", "v", lease: 7)
      _ = try member.machine.leases.lessor.grant(LeaseID(7), ttl: 100, now: .init(milliseconds: 0))
      #expect(try member.apply(early))
      _ = try member.machine.leases.lessor.revoke(LeaseID(7))
      try member.apply(.lease(7, ttl: 100))
      return member
    },
    Life("checkpoints are persisted until a restart") {
      let member = try ScriptedMember("3.5.2") { $0.persistsCheckpoints = true }
      func checkpoint(_ id: Int64, _ left: Int64) throws {
        let one = LeaseCheckpoint.with { ($0.id, $0.remainingTTL) = (id, left) }
        try member.apply(.leaseCheckpoint(.with { $0.checkpoints = [one] }))
      }
      for id in [1, 2] as [Int64] { try member.apply(.lease(id, ttl: 900)) }
      try checkpoint(1, 600)
      try member.restart("3.5.2")
      for id in [1, 2] as [Int64] { try checkpoint(id, 300) }
      return member
    },
    Life("a release that drops the tombstone of a compaction is upgraded") {
      let member = try ScriptedMember("3.5.15")
      try member.putSome()
      try member.apply(.delete("x"))
      try member.compact()
      try member.machine.finishCompactions()
      try member.restart("3.6.0")
      return member
    },
  ]

  /// The member after some more writes, and with or without the rows of the entries in doubt.
  func member(isCompacted: Bool) throws -> ScriptedMember {
    let member = try live()
    try member.putSome(as: member.machine.authRevision == nil ? "" : "root")
    if isCompacted { try member.compact() }
    return member
  }
}

@Suite(.deadline)
struct DoubtTests {
  private func text(_ report: ReplayReport) -> Comment { "\(report)" }

  /// Up to 3.5, after NOSPACE is disarmed, an active CORRUPT alarm is not enforced until a restart.
  @Test func `entries that an alarm refuses when a kill has them applied again are no error`()
    throws
  {
    let member = try ScriptedMember("3.5.1")
    func refusePuts() throws {
      for key in "abcdefghijklmnop" { #expect(try !member.apply(.put("\(key)", "lost"))) }
    }
    try member.apply(.alarm(.with { ($0.action, $0.alarm) = (.activate, .corrupt) }))
    for _ in 0..<2 {
      try member.restart("3.5.1")
      try refusePuts()
      for isRaised in [true, false] { try member.apply(.noSpace(isRaised)) }
      try member.putSome()
      try member.restart("3.5.1", isSilent: true)
      try refusePuts()
    }
    try member.restart("3.5.1")
    let report = try compared(try member.files())
    #expect(report.isClean && report.rows.proven == 6, text(report))
  }

  @Test(arguments: Life.all, [false, true])
  func `what some release, flag or restart allows is no error`(life: Life, isCompacted: Bool) throws
  {
    let member = try life.member(isCompacted: isCompacted)
    let files = try member.files()
    let report = try compared(files)
    #expect(report.isClean && report.rows.proven > 0 && report.rows.unproven == 0, text(report))
    #expect(try rebuiltHash(files) == member.machine.hashKV())
    #expect(try verified(files).replayed.isEmpty)
  }

  @Test(arguments: Life.all)
  func `a flipped bit is one difference, whatever is in doubt`(life: Life) throws {
    let files = try life.member(isCompacted: true).files()
    let row = try #require(try files.rows().last)
    try files.flipBit(of: row)
    let report = try compared(files)
    #expect(report.differences.map(\.revision) == [row.at], text(report))
  }

  @Test(arguments: Life.all)
  func `a lost row is one difference, whatever is in doubt`(life: Life) throws {
    let member = try life.member(isCompacted: false)
    let row = RevisionKey(revision: Revision(main: member.machine.revision - 1))
    try member.tamper(.key, row.encoded, nil)
    let report = try compared(try member.files())
    #expect(report.differences.map(\.revision) == [row], text(report))
  }

  @Test(arguments: Life.all)
  func `a rebuilt database has the outcomes of the old one`(life: Life) throws {
    let member = try life.member(isCompacted: true)
    let files = try member.files()
    let old = try StoredDatabase(try files.open(ScriptedMember.database), path: "db", name: "db")
    try files.flipBit(of: try #require(try files.rows().last))
    let rebuild = try Replayer(files).rebuild(try DataDirLayout("/", on: files), path: "/")
    _ = try rebuild.write(to: "new", on: files)
    let new = try StoredDatabase(try files.open("new"), path: "new", name: "new")
    #expect(rebuild.report.hashKV == (try member.machine.hashKV()))
    for bucket in BucketProof.buckets { #expect(new.buckets[bucket] == old.buckets[bucket]) }
  }

  @Test func `a put that every release refuses is an error`() throws {
    let member = try ScriptedMember("3.5.1")
    try member.apply(.noSpace(true))
    #expect(try member.apply(.put("k", "v"), applying: .all(.all(.put("k", "v")))))
    #expect(try compared(try member.files()).rows.different == 1)
  }

  @Test func `only a release before 3.6 loses auth under an alarm`() throws {
    let member = try ScriptedMember("3.6.0")
    try member.apply(.put("s", "secret"))
    try member.enableAuth()
    try member.apply(.noSpace(true))
    try member.restart("3.5.1", isSilent: true)
    try member.apply(.noSpace(false))
    try member.apply(.noSpace(true))
    #expect(try member.apply(.delete("s"), as: "u"))
    #expect(try compared(try member.files()).rows.different == 1)
  }

  @Test(arguments: [(Int64(29), false), (31, true), (61, false)])
  func `a longer TTL needs a least TTL that fits all leases`(ttl: Int64, isClean: Bool) throws {
    let member = try ScriptedMember("3.5.1")
    try member.apply(.lease(1, ttl: 30))
    try member.apply(.lease(2, ttl: 60))
    let row = LeaseChange.put(.with { ($0.id, $0.ttl) = (1, ttl) })
    try member.tamper(.lease, row.key, row.value)
    #expect(try compared(try member.files()).isClean == isClean)
  }

  @Test func `the writes of a transaction that is refused for a range are named as etcd's bug`()
    throws
  {
    let member = try ScriptedMember("3.5.1")
    let put = ScriptedMember.Request.put("k", "v")
    try member.apply(.all(.range("k", revision: 99), put), applying: .all(put))
    let index = member.index
    try member.putSome()
    let findings = try verified(try member.files()).replayed
    #expect(findings.map(\.place.index) == [index] && findings.first?.severity == .error)
    #expect(findings.first?.problem == .refusedWriteApplied)
  }

  @Test(arguments: [("3.5.1", Problem.indexBehindRows), ("3.6.0", .stateChanged)])
  func `leases of entries beyond the consistent index are named as etcd's bug up to 3.5`(
    release: String,
    problem: Problem
  ) throws {
    let member = try ScriptedMember(release)
    try member.putSome()
    try member.machine.commit()
    let key = Array("consistent_index".utf8)
    let index = try member.machine.backend.value(for: key, in: .meta)
    for id in [1, 2] as [Int64] { try member.apply(.lease(id, ttl: 100)) }
    let files = try member.files()
    let backend = try Backend(opening: ScriptedMember.database, in: files, ScriptedMember.storage) {
      _ in
    }
    try backend.write { batch throws(BackendError) in
      try batch.put(index ?? [], for: key, in: .meta)
    }
    try backend.close()
    #expect(try verified(files).replayed.map(\.problem) == [problem])
  }

  @Test(arguments: [(3, true), (12, false)])
  func `a surplus revision is an error unless too many entries are in doubt`(
    doubtCount: Int,
    isProven: Bool
  ) throws {
    let member = try ScriptedMember("3.6.0")
    try member.apply(.noSpace(true))
    for _ in 0..<doubtCount { try member.apply(.all(.all(.put("k", "v")))) }
    try member.apply(.noSpace(false))
    try member.apply(.delete("none"), applying: .put("k", "v"))
    try member.putSome()
    let findings = try verified(try member.files()).replayed
    #expect(findings.map(\.problem) == [isProven ? .surplusRevisions : .outcomesUnknown])
  }

  @Test(arguments: [(1, true), (24, false)])
  func `a changed role is an error unless too many of its grants are in doubt`(
    doubtCount: Int,
    isProven: Bool
  ) throws {
    let member = try ScriptedMember("3.5.1")
    try member.enableAuth()
    for number in 0..<doubtCount { try member.apply(.grant("u", "q\(number)", "p"), as: "root") }
    try member.apply(.grant("u", "x", ""), as: "root")
    try member.apply(.grant("u", "x", ""), as: "root", applying: .grant("u", "y", ""))
    let findings = try verified(try member.files()).replayed
    #expect(findings.map(\.problem) == [isProven ? .stateChanged : .outcomesUnknown])
  }

  /// The replay puts off compactions and the rows of roles, which would take quadratic time.
  @Test func `many compactions and grants lead to the rows of a server that defers none`() throws {
    let member = try ScriptedMember("3.5.1")
    try member.enableAuth()
    for round in 0..<40 {
      let puts = (0..<60).map { ScriptedMember.Request.put("k\((round * 7 + $0) % 200)", "v") }
      try member.apply(.all(puts), as: "root")
      try member.compact()
      try member.machine.finishCompactions()
      #expect(try !member.apply(.put("p\(round)", "denied"), as: "u"))
      try member.apply(.grant("u", "p\(round)", ""), as: "root")
      #expect(try member.apply(.put("p\(round)", "allowed"), as: "u"))
    }
    let report = try compared(try member.files())
    #expect(report.isClean && report.rows.proven == 240, text(report))
  }

  @Test func `a rebuild without a database follows the restarts that the log shows`() throws {
    let life = try #require(Life.all.first { $0.testDescription.hasPrefix("a restart puts") })
    let member = try life.member(isCompacted: false)
    let files = try member.files()
    try files.remove(ScriptedMember.database)
    let rebuild = try Replayer(files).rebuild(try DataDirLayout("/", on: files), path: "/")
    #expect(rebuild.report.hashKV == (try member.machine.hashKV()))
  }
}
