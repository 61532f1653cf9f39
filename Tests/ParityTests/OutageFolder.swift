import Foundation
import Testing
import ToolDriver

/// A temporary directory for tests that start, restore and damage single-member etcd clusters.
struct OutageFolder {
  private let scratch: Scratch
  private let release: Release

  init(_ release: Release = .v3_5) throws { (scratch, self.release) = (try Scratch(), release) }

  func path(_ name: String) -> String { scratch.path(name) }

  func start(_ name: String, options: [String] = []) throws -> Peer {
    let quick = ["--heartbeat-interval", "20", "--election-timeout", "200", "--bcrypt-cost", "4"]
    // The defaults of a restore, so that all directories have the same ids. Nothing connects there.
    let url = "http://localhost:2380"
    let ids = ["--initial-advertise-peer-urls", url, "--initial-cluster", "default=\(url)"]
    return try Peer(release, data: path(name), options: quick + ids + options)
  }

  func restore(_ backup: String, as name: String) throws {
    let words = ["snapshot", "restore", path(backup), "--data-dir", path(name)]
    let program = release.program(release == .v3_4 ? "etcdctl" : "etcdutl")
    try #require(try Tool.run(program, words, environment: ["ETCDCTL_API": "3"]).status == 0)
  }

  /// Takes the put at a revision out of a member's database, as an old leaf does.
  func dropRow(at revision: Int, of name: String) throws {
    let row = String(format: "0x%016lx5f0000000000000000", revision)
    try run("printf 'delete key \(row)\\ncommit\\n' | assay bolt exec \(name)/member/snap/db")
  }

  /// Changes the bytes of a member's database.
  func damage(_ name: String, _ change: (inout [UInt8]) -> Void) throws {
    let file = URL(filePath: path("\(name)/member/snap/db"))
    var bytes = Array(try Data(contentsOf: file))
    change(&bytes)
    try Data(bytes).write(to: file)
  }

  /// Zeroes each page of a member's database that has a text.
  func zeroPages(of name: String, with text: String) throws {
    try damage(name) { bytes in
      for page in Set(bytes.ranges(of: Array(text.utf8)).map { $0.lowerBound / 4096 }) {
        bytes.replaceSubrange(page * 4096..<(page + 1) * 4096, with: repeatElement(0, count: 4096))
      }
    }
  }

  /// Changes a byte of the entry that has a text.
  func flipByteOfLog(of name: String, in text: String) throws {
    try damageLog(of: name) { $0[try Self.offset(of: text, in: $0)] ^= 1 }
  }

  /// Zeroes the WAL between the entries that have two texts.
  func zeroLog(of name: String, from first: String, to last: String) throws {
    try damageLog(of: name) { bytes in
      let range = try Self.offset(of: first, in: bytes)..<Self.offset(of: last, in: bytes)
      bytes.replaceSubrange(range, with: repeatElement(0, count: range.count))
    }
  }

  /// Truncates the WAL before the record that contains `text`; `asZeros` zeroes the rest instead.
  func cutLog(of name: String, before text: String, asZeros: Bool = false) throws {
    try damageLog(of: name) { bytes in
      let start = try Self.frame(with: text, in: bytes).lowerBound
      bytes.replaceSubrange(start..., with: repeatElement(0, count: asZeros ? 1 << 20 : 0))
    }
  }

  /// Zeroes the record that contains `text`, and all records up to the next entry.
  func zeroEntry(of name: String, with text: String) throws {
    try damageLog(of: name) { bytes in
      var range = try Self.frame(with: text, in: bytes)
      // The tenth byte of a frame is the type of its record.
      while bytes[range.upperBound + 9] != 2 {
        range = range.lowerBound..<Self.frame(at: range.upperBound, in: bytes).upperBound
      }
      bytes.replaceSubrange(range, with: repeatElement(0, count: range.count))
    }
  }

  private static func frame(with text: String, in bytes: [UInt8]) throws -> Range<Int> {
    let offset = try offset(of: text, in: bytes)
    var found = frame(at: 0, in: bytes)
    while !found.contains(offset) { found = frame(at: found.upperBound, in: bytes) }
    return found
  }

  private static func frame(at start: Int, in bytes: [UInt8]) -> Range<Int> {
    let byteCount = (0..<4).reduce(0) { $0 | Int(bytes[start + $1]) << (8 * $1) }
    return start..<start + 8 + (byteCount + 7) / 8 * 8
  }

  private func damageLog(of name: String, _ change: (inout [UInt8]) throws -> Void) throws {
    let file = URL(filePath: path("\(name)/member/wal/0000000000000000-0000000000000000.wal"))
    // The rest of the segment is preallocated.
    var bytes = Array(try Data(contentsOf: file).prefix(1 << 20))
    try change(&bytes)
    try Data(bytes).write(to: file)
  }

  private static func offset(of text: String, in bytes: [UInt8]) throws -> Int {
    try #require(bytes.firstRange(of: Array(text.utf8))).lowerBound
  }

  /// Runs a line of shell in the folder, in which `assay` is the program under test.
  @discardableResult
  func run(_ line: String) throws -> Run {
    try Tool.shell("cd '\(path(""))' && assay() { \"$ASSAY\" \"$@\"; } && \(line)")
  }

  func verify(_ names: String...) throws -> Run {
    try Tool.assay(["verify", "-v"] + names.map(path))
  }

  /// Returns the keys that a plan in JSON names as certainly lost, in order.
  func keys(lostBy plan: Run) throws -> [String] { try keys(namedBy: plan, kind: "lost") }

  /// Returns the keys of the losses in a plan in JSON, in order; with `kind`, only of those losses.
  func keys(namedBy plan: Run, kind: String? = nil) throws -> [String] {
    struct Plan: Decodable {
      struct Loss: Decodable {
        struct Key: Decodable { let text: String }
        let kind: String
        let keys: [Key]
      }
      let losses: [Loss]
    }
    let losses = try JSONDecoder().decode(Plan.self, from: Data(plan.output.utf8)).losses
    return losses.filter { $0.kind == kind ?? $0.kind }.flatMap(\.keys).map(\.text).sorted()
  }

  /// Repairs the first of some sources into the directory `new`.
  func repair(_ names: String..., acceptsLoss: Bool = false) throws -> Run {
    let options = ["--output", path("new")] + (acceptsLoss ? ["--accept-loss"] : [])
    return try Tool.assay(["repair"] + names.map(path) + options)
  }
}

extension Peer {
  /// Returns all keys, in order.
  func keys() throws -> [String] {
    try control("get", "", "--prefix", "--keys-only").split(separator: "\n").map(String.init)
  }

  /// Returns all keys with their values.
  func values() throws -> String {
    try control("get", "", "--prefix")
  }

  /// Runs a compare-and-swap on `mod_revision`; `expected` defaults to the key's current revision.
  func update(_ key: String, _ request: String, expecting expected: Int? = nil, user: String? = nil)
    throws
  {
    let fields = try control("get", key, "-w", "fields", user: user)
    let revision =
      expected ?? fields.firstMatch(of: /"ModRevision" : (\d+)/).flatMap { Int($0.1) } ?? 0
    let etcdctl = controlCommand(user: user)
    let run = try Tool.shell(
      #"printf 'mod("\#(key)") = "\#(revision)"\n\n\#(request)\n\n\n' | \#(etcdctl) txn"#
    )
    try #require(run.output.hasPrefix("SUCCESS"), "\(run)")
  }

  /// Returns `etcdctl` with the options that reach this server, for a line of shell.
  func controlCommand(user: String?) -> String {
    "ETCDCTL_API=3 '\(program("etcdctl"))' --endpoints \(endpoint)"
      + (user.map { " --user \($0)" } ?? "")
  }

  /// Turns auth on; the login is `root:x`.
  func enableAuth() throws {
    try control("user", "add", "root:x")
    try control("user", "grant-role", "root", "root")
    try control("auth", "enable")
  }
}
