import TestRunning
import Testing
import ToolDriver

/// A single member has lost its database, and etcd has purged the WAL since the last backup.
@Suite(.deadline, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct PurgedLogTests {
  private static let keys = (10..<30).map { "key\($0)" }
  private let folder: OutageFolder

  init() throws { folder = try OutageFolder() }

  /// Creates member `m` and `backup.db`, then deletes the database and the first WAL segment of `m`.
  ///
  /// With `user`, auth is on. With `compares`, the last writes are transactions on the backup's rows.
  private func purge(
    user: String? = nil,
    compares: Bool = true,
    quota: Int = 0,
    then lastWrites: (Peer) throws -> Void = { _ in }
  ) throws {
    let options = [
      "--snapshot-count", "10", "--bcrypt-cost", "4", "--quota-backend-bytes", "\(quota)",
    ]
    let server = try Peer(.v3_5, data: folder.path("m"), options: options)
    try server.control("user", "add", "alice:x")
    for key in Self.keys + ["tail"] { try server.control("put", key, "first") }
    if user != nil { try server.enableAuth() }
    try server.control("snapshot", "save", folder.path("backup.db"), user: user)
    try folder.run(
      """
      head -c 1400000 /dev/zero | tr '\\0' x >large &&
      for n in $(seq 47); do \(server.controlCommand(user: user)) put large <large; done
      """
    )
    try server.control("del", "large", user: user)
    for key in Self.keys {
      if compares {
        try server.update(key, "put \(key) second", user: user)
      } else {
        try server.control("put", key, "second", user: user)
      }
    }
    try lastWrites(server)
    server.kill()
    try folder.run("rm m/member/snap/db m/member/wal/0000000000000000-*.wal")
  }

  @Test func `a salvage keeps no value of a transaction that another one has overtaken`() throws {
    var served = ""
    try purge { server in
      func put(_ key: String, _ value: String, expecting revision: Substring) throws {
        let request = #"mod("\#(key)") = "\#(revision)"\n\nput \#(key) \#(value)\n\n\n"#
        try folder.run("printf '\(request)' | \(server.controlCommand(user: nil)) txn")
      }
      let fields = try server.control("get", "key10", "-w", "fields")
      let revision = try #require(fields.firstMatch(of: /"ModRevision" : (\d+)/)).1
      for value in ["accepted", "refused"] {
        try put("key10", value, expecting: revision)
        for key in ["key98", "key99"] { try put(key, value, expecting: "0") }
      }
      try server.control("del", "key99", "key999")
      try put("key99", "again", expecting: "0")
      served = try server.control("get", "key", "--prefix")
    }
    try #require(!served.contains("refused") && served.contains("again"))
    try #require(try folder.repair("m", acceptsLoss: true).status == 1)
    #expect(try folder.start("new").control("get", "key", "--prefix") == served)
  }

  @Test func `a late row makes no refused transaction before it count in a salvage`() throws {
    try purge(compares: false) { server in
      try server.update("created", "put created accepted")
      let request = #"mod("created") = "0"\n\nput created refused\n\n\n"#
      try folder.run("printf '\(request)' | \(server.controlCommand(user: nil)) txn")
      let filler = String(repeating: "x", count: 3000)
      for number in 1...9 {
        try server.control("put", "late\(number)", "value \(number) \(filler)")
      }
      try server.control("snapshot", "save", folder.path("last.db"))
    }
    // Only the leaf with the last row is left.
    try folder.run("cp last.db m/member/snap/db")
    try folder.damage("m") { bytes in
      let kept = bytes.ranges(of: Array("value 9 x".utf8)).map { $0.lowerBound / 4096 }
      let pages = Array(stride(from: 0, to: bytes.count - 4096, by: 4096))
      let first = pages.last { $0 / 4096 <= kept[0] && bytes[$0 + 8] == 2 } ?? 0
      bytes = [UInt8](repeating: 0, count: first) + Array(bytes[first..<(kept[0] + 2) * 4096])
    }
    try #require(try folder.repair("m", acceptsLoss: true).status == 1)
    #expect(try folder.start("new").control("get", "created") == "created\naccepted\n")
  }

  @Test func `a salvage keeps a create that was repeated after an alarm`() throws {
    try purge(quota: 100_000_000) { server in
      let etcdctl = server.controlCommand(user: nil)
      try folder.run("while \(etcdctl) put large <large; do :; done; \(etcdctl) del large")
      let fields = try server.control("get", "tail", "-w", "fields")
      let revision = try #require(fields.firstMatch(of: /"Revision" : (\d+)/)).1
      // Below the quota, the request gets into the WAL, and only the alarm refuses it.
      try server.control("compact", "--physical", String(revision))
      try server.control("defrag")
      let refused = try folder.run(
        #"printf 'mod("new") = "0"\n\nput new refused\n\n\n' | \#(etcdctl) txn"#
      )
      try #require(refused.errors.contains("space exceeded"), "\(refused)")
      // etcd raises the alarm for a refused request a moment later, perhaps after it was disarmed.
      let create = #"printf 'mod("new") = "0"\n\nput new accepted\n\n\n' | \#(etcdctl) txn"#
      let accepted = try folder.run("until \(etcdctl) alarm disarm && \(create); do :; done")
      try #require(accepted.output.contains("SUCCESS"), "\(accepted)")
    }
    try #require(try folder.repair("m", acceptsLoss: true).status == 1)
    #expect(try folder.start("new").control("get", "new") == "new\naccepted\n")
  }

  @Test func `auth stays on if the backup has it on`() throws {
    try purge(user: "root:x")
    let repair = try folder.repair("m", "backup.db", acceptsLoss: true)
    try #require(repair.status == 1, "\(repair)")
    let server = try folder.start("new")
    #expect(throws: PeerError.self) { try server.control("get", "tail") }
    #expect(try server.control("get", "tail", user: "root:x") == "tail\nfirst\n")
  }

  @Test func `a backup without a witness is used, and nothing is proven`()
    throws
  {
    try purge(compares: false)
    let plan = try folder.run("assay repair m backup.db --output without --accept-loss")
    #expect(plan.status == 1 && plan.output.contains("\nnot proven: "), "\(plan)")
    #expect(try folder.start("without").keys() == Self.keys + ["tail"], "\(plan)")
  }

  @Test func `both results have the users and the last keys of the backup`() throws {
    try purge()
    for (option, value) in [("", "second"), ("--consistent", "first")] {
      let repair = try folder.run(
        "rm -rf new && assay repair m backup.db \(option) --output new --accept-loss"
      )
      try #require(repair.status == 1 && !repair.errors.contains("not used"), "\(repair)")
      #expect(
        repair.errors.contains("backup.db: nothing proves that it is of this history"),
        "\(repair)"
      )
      let server = try folder.start("new")
      #expect(
        try server.values() == Self.keys.map { "\($0)\n\(value)\n" }.joined() + "tail\nfirst\n"
      )
      #expect(try server.control("user", "list") == "alice\n")
      server.kill()
    }
  }

  @Test func `of two backups that fork, none is chosen`() throws {
    try purge()
    try folder.restore("backup.db", as: "left")
    try folder.restore("backup.db", as: "right")
    // A restore begins the indexes again, so these end before the WAL, too.
    for (name, count) in [("left", 2), ("right", 4)] {
      let server = try folder.start(name)
      for number in 0..<count { try server.control("put", "\(name)\(number)", name) }
      try server.control("snapshot", "save", folder.path("\(name).db"))
      server.kill()
    }
    let repair = try folder.repair("m", "left.db", "right.db", acceptsLoss: true)
    #expect(repair.status == 4 && repair.output.contains("different histories"), "\(repair)")
  }

  @Test func `a plan says so if no file has the peer URL, and how to set it`() throws {
    try purge()
    try folder.run("rm -r m/member/snap")
    let url = "http://127.0.0.1:\(Ports.takeTwo())"
    for (option, expected) in [("", "http://localhost:2380"), ("--peer-urls default=\(url)", url)] {
      let repair = try folder.run(
        "rm -rf new && assay repair m \(option) --output new --accept-loss"
      )
      try #require(repair.status == 1, "\(repair)")
      #expect(repair.output.contains("add --peer-urls NAME=URL") == option.isEmpty, "\(repair)")
      let server = try folder.start("new")
      #expect(try server.control("member", "list").contains(expected))
      server.kill()
    }
  }
}
