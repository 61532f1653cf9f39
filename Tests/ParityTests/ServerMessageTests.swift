import DamageRecipes
import Explaining
import Foundation
import TestRunning
import TestSupport
import Testing
import ToolDriver

/// The catalogue of messages beside the programs that print them.
@Suite(.deadline, .serialized, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct ServerMessageTests {
  /// A directory that no server starts on, and what its log must be explained as.
  struct Start: Sendable, CustomTestStringConvertible {
    var damage: String
    var id: String

    var testDescription: String { "\(damage): \(id)" }

    static let all = [
      ("a-bit-of-an-entry-s-data-is-flipped", "log-checksum"),
      ("a-length-in-the-middle-is-garbage", "log-torn"),
      ("a-record-of-no-known-type", "log-record-unknown"),
      ("a-segment-belongs-to-another-member", "log-mixed"),
      ("an-entry-is-missing", "log-entries-missing"),
      ("the-log-begins-after-every-snapshot", "log-file-missing"),
      ("the-commit-index-is-after-the-last-entry", "entries-lost"),
      ("the-log-has-no-metadata", "no-voters"),
      ("a-state-does-not-decode", "entry-damaged"),
      ("database-missing", "snapshot-database-missing"),
      ("the-database-is-older-than-the-snapshot", "snapshot-database-missing"),
      ("database-all-zero", "database-invalid"),
      ("the-v2-store-of-the-newest-snap-is-not-json", "snapshot-store-damaged"),
      ("a-member-in-the-v2-store-is-not-json", "members-damaged"),
      ("the-consistent-index-has-seven-bytes", "index-damaged"),
      ("page-referenced-twice", "database-unreachable-pages"),
      ("freelist-is-a-leaf", "database-freelist"),
      ("root-past-high-water-mark", "database-past-end"),
      ("row-illegal-tag", "row-damaged"), ("revision-key-short", "row-damaged"),
      ("row-and-tombstone", "rows-out-of-order"), ("pair-in-root-bucket", "database-bucket"),
    ].map { Start(damage: $0.0, id: $0.1) }
  }

  @Test(arguments: Lab.sample(4, of: Start.all, caller: "messages"), Lab.releases(turn: 1))
  func `the log of a server that does not start is explained`(
    start: Start,
    release: Release
  ) throws {
    let scratch = try Scratch()
    try write(try Self.files(of: start.damage), below: scratch.path("data"))
    let log = try log(of: release, scratch)
    var explainer = LogExplainer()
    explainer.take(log)
    let answer = explainer.finish().answers.first
    #expect(answer?.subject.id == start.id, "\(String(decoding: log.suffix(2000), as: UTF8.self))")
    #expect(answer?.level == .fatal)

    guard case .messages(let explanation) = answer?.subject, !explanation.findings.isEmpty else {
      return
    }
    let found = try Verdict.of(scratch.path("data")).findings.map(\.id)
    #expect(!Set(found).isDisjoint(with: explanation.findings), "verify finds \(found)")
  }

  fileprivate typealias Recipe = (name: String, make: () -> [String: [UInt8]])

  /// The files of a damage recipe; a lone database stands beside a sound log.
  fileprivate static func files(of damage: String) throws -> [String: [UInt8]] {
    let databases: [Recipe] = DatabaseRecipe.all.map { recipe in (recipe.name, { recipe.files() }) }
    let members: [Recipe] = DamageRecipe.all.map { recipe in (recipe.name, { recipe.files() }) }
    let logs: [Recipe] = WALRecipes.all.map { recipe in (recipe.name, { recipe.make() }) }
    let recipe = (databases + members + logs).first { recipe in
      recipe.name.lowercased().split { !$0.isLetter && !$0.isNumber }.joined(separator: "-")
        == damage
    }
    guard let files = recipe?.make() else { throw PeerError(description: "no recipe \(damage)") }
    guard let database = files["db"] else { return files }
    return EtcdDirectory(.sample(40)).files(database: database)
  }

  private func write(_ files: [String: [UInt8]], below root: String) throws {
    for (path, bytes) in files {
      let url = URL(fileURLWithPath: root + "/" + path)
      try FileManager.default.createDirectory(
        at: url.deletingLastPathComponent(),
        withIntermediateDirectories: true,
        attributes: [.posixPermissions: 0o700]
      )
      try Data(bytes).write(to: url)
    }
  }

  /// Starts a server on `data` and returns what it printed until it ended by itself.
  private func log(of release: Release, _ scratch: Scratch) throws -> [UInt8] {
    let port = Ports.takeTwo()
    let (client, peer) = ("http://127.0.0.1:\(port)", "http://127.0.0.1:\(port + 1)")
    let run = try Tool.run(
      "/usr/bin/timeout",
      [
        "-s", "KILL", "20", release.program("etcd"), "--data-dir", scratch.path("data"),
        "--logger", "zap", "--log-outputs", "stderr",
        "--listen-client-urls", client, "--advertise-client-urls", client,
        "--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer,
        "--initial-cluster", "default=\(peer)",
      ]
    )
    return Array(run.errors.utf8)
  }
}

@Suite(.deadline, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct CatalogueWordTests {
  /// Messages that came to a minor release, or left it, with a patch of its own, and such as are put
  /// together from parts or belong to another architecture.
  private static let exceptions: [Release: Set<String>] = [
    .v3_4: [
      "assertion failed: tx closed",
      "ignored file ….broken in wal",
      "rejected Raft message to mismatch member",
      "rejected message to mismatch member",
      "failed to unmarshal lease proto",
      "verification of persisted state failed",
      "Verification failed",
      "alarm:NOSPACE",
      "alarm:CORRUPT",
      "Ignore the lease revoking request because current member",
      "Ignore the checkpoint request because current member",
      "cannot add into a full inflights",
      "etcd on unsupported platform without ETCD_UNSUPPORTED_ARCH",
      "running etcd on unsupported architecture",
      "--mark-compacted required if --revision-bump > 0",
      "invalid downgrade; (current version: …",
      "unsupported storage version",
      "detected unsupported data schema",
    ],
    .v3_5: [
      "assertion failed: tx closed",
      "scheme is http or unix while",
      "both meta pages are invalid",
      "detected duplicated free",
      "detected overlapped free page ID",
      "freed page … was allocated by the same transaction",
      "Page expected to be: …, but self identifies as",
      "mmap failed",
      "rejected Raft message to mismatch member",
      "etcdserver: request timed out, waiting for the applied index took too long",
      "etcdserver: revision of auth store is old",
      "failed to get users",
      "members in v2store doesn't match v3store",
      "is less than the w.startRev(…) for watchID",
      "Called outside of APPLY!",
      "Called inside of APPLY!",
      "alarm:NOSPACE",
      "alarm:CORRUPT",
      "skipped revision in compaction hash check",
      "Ignore the lease revoking request because current member",
      "Ignore the checkpoint request because current member",
      "cannot add into a full inflights",
      "database file (…) does not match with snapshot",
      "consistent index was never saved",
      "detected custom content in v2store",
      "detected custom v2 content in",
      "etcd on unsupported platform without ETCD_UNSUPPORTED_ARCH",
      "running etcd on unsupported architecture",
      "--mark-compacted required if --revision-bump > 0",
    ],
  ]

  /// Programs hold their messages as they are, between the values that are put in.
  @Test(arguments: Lab.releases(turn: 0))
  func `a release says what the catalogue says it does`(release: Release) throws {
    let programs = try ["etcd", "etcdctl", "etcdutl"].map(release.program)
      .filter(Tool.isExecutable).map { try Data(contentsOf: URL(fileURLWithPath: $0)) }
    let messages = Catalogue.explanations.flatMap(\.messages)
      .filter { $0.program == .server || $0.program == .tool }
    let wrong = Lab.sample(40, of: messages).filter { message in
      let parts = message.text.split(separator: "…")
        .map { $0.trimmingCharacters(in: .whitespaces) }.filter { $0.count > 3 }
      let isThere = parts.allSatisfy { part in
        programs.contains { $0.range(of: Data(part.utf8)) != nil }
      }
      // Parts of a message may stand in others, so only a whole one counts as there.
      let isSaid = message.isSaid(by: release.rawValue)
      return isSaid ? !isThere : isThere && parts.count == 1
    }.map(\.text)
    #expect(Set(wrong).subtracting(Self.exceptions[release] ?? []) == [])
  }
}

extension KnownMessage {
  /// Whether a release lies between the first and the last that print it.
  fileprivate func isSaid(by release: String) -> Bool {
    let numbers = { (text: String) in text.split(separator: ".").compactMap { Int($0) } }
    let own = numbers(release)
    if let since, own.lexicographicallyPrecedes(numbers(since)) { return false }
    guard let last = through.map(numbers) else { return true }
    return !last.lexicographicallyPrecedes(own.prefix(last.count))
  }
}

/// Needs no server, so that a renamed recipe is noticed in every run.
@Suite(.deadline)
struct ServerMessageDamageTests {
  @Test(arguments: ServerMessageTests.Start.all)
  func `every named damage has a recipe`(start: ServerMessageTests.Start) throws {
    #expect(try !ServerMessageTests.files(of: start.damage).isEmpty)
  }
}
