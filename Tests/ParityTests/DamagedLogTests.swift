import Foundation
import TestRunning
import TestSupport
import Testing
import ToolDriver

/// Damaged logs of real servers: what `wal repair` makes of them, and what the server does.
///
/// The database is made to lag far behind the log, so that much of the log may be lost in a way that
/// only the log shows.
@Suite(.deadline, .serialized, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct DamagedLogTests {
  /// One way to damage the last segment of a log.
  struct Damage: Sendable {
    /// What is done to the bytes from a place on.
    enum Kind: String, Sendable {
      /// The file ends there.
      case cut
      /// The sector there reads as zero.
      case sector
      /// The page there reads as zero.
      case page
      /// Everything from there on reads as zero.
      case zeros
      /// Everything from there on is noise.
      case noise
    }

    var kind: Kind
    /// Where, in thousandths of the log's records.
    var place: Int

    static let all = [
      (Kind.cut, 0), (.cut, 300), (.cut, 800), (.cut, 999), (.sector, 500), (.sector, 998),
      (.page, 700), (.zeros, 850), (.zeros, 400), (.noise, 0), (.noise, 900),
    ].map { Damage(kind: $0.0, place: $0.1) }
  }

  private static let segment = "member/wal/0000000000000000-0000000000000000.wal"
  /// Keys that every member under test was given.
  private static let keyCount = 60

  @Test(arguments: Lab.releases(turn: 0))
  func `etcd serves what is repaired, and does not serve whole what is refused`(
    release: Release
  ) throws {
    let scratch = try Scratch()
    let member = try Self.member(release, in: scratch)
    var statuses: Set<Int32> = []
    for (number, damage) in Damage.all.enumerated() {
      let path = try scratch.copy(of: member, as: "damaged-\(number)")
      try Self.carryOut(damage, on: path + "/" + Self.segment)
      let repaired = scratch.path("repaired-\(number)")
      let run = try Tool.assay("wal", "repair", path, "--output", repaired)
      statuses.insert(run.status)
      switch run.status {
      case 0, 1:
        let server = try Peer(release, data: repaired)
        // A new log lacks the puts that the database has; it is written only if none is lost.
        let count = run.output.contains("a new WAL") ? Self.keyCount : try Self.putCount(repaired)
        #expect(try server.keyCount() == count, "\(damage): \(run.output)")
        #expect(server.takesWrite(), "\(damage): \(run.output)")
      case 4:
        #expect(!FileManager.default.fileExists(atPath: repaired))
        #expect(!Self.servesWhole(release, path), "\(damage): \(run.output)")
      case let status: Issue.record("\(damage): exit status \(status): \(run.errors)")
      }
    }
    #expect(statuses.isSuperset(of: [1, 4]), "both must be met")
  }

  /// A member whose database has committed nothing since its last snapshot, killed after an answer.
  private static func member(_ release: Release, in scratch: Scratch) throws -> String {
    let path = scratch.path("member")
    let options = [
      "--snapshot-count", "30", "--backend-batch-interval", "1h", "--backend-batch-limit",
      "1000000",
    ]
    let server = try Peer(release, data: path, options: options)
    for number in 0..<keyCount {
      let value = String(repeating: "v", count: 100 + number * 37 % 900)
      try server.control("put", "key-\(number)", value)
    }
    server.kill()
    // What is preallocated stays, as far as a write may reach.
    let log = try FileHandle(forUpdating: URL(fileURLWithPath: path + "/" + segment))
    let bytes = Array(try log.readToEnd() ?? Data())
    try log.truncate(atOffset: UInt64(bytes.countBeforeZeros - 1 + 16_384))
    try log.close()
    return path
  }

  private static func carryOut(_ damage: Damage, on log: String) throws {
    let url = URL(fileURLWithPath: log)
    var bytes = Array(try Data(contentsOf: url))
    let end = bytes.countBeforeZeros
    let start = end * damage.place / 1000
    func zero(_ range: Range<Int>) {
      let range = range.clamped(to: 0..<bytes.count)
      bytes.replaceSubrange(range, with: repeatElement(0, count: range.count))
    }
    switch damage.kind {
    case .cut: bytes.removeSubrange(start...)
    case .sector: zero(start / 512 * 512..<start / 512 * 512 + 512)
    case .page: zero(start / 4096 * 4096..<start / 4096 * 4096 + 4096)
    case .zeros: zero(start..<bytes.count)
    case .noise:
      for place in start..<end {
        bytes[place] = UInt8(truncatingIfNeeded: place &* 2_654_435_761 >> 9)
      }
    }
    try Data(bytes).write(to: url)
  }

  /// Puts that the log of a directory holds.
  private static func putCount(_ path: String) throws -> Int {
    let run = try Tool.assay("wal", "dump", "--kind", "put", path)
    return run.output.split(separator: "\n").count { $0.contains("key-") }
  }

  /// Whether a server starts, has every key, and answers its first write.
  private static func servesWhole(_ release: Release, _ path: String) -> Bool {
    do {
      let server = try Peer(release, data: path)
      return try server.keyCount() == keyCount && server.takesWrite()
    } catch {
      return false
    }
  }
}

extension Peer {
  /// Keys that it serves, from its own memory alone.
  fileprivate func keyCount() throws -> Int {
    let text = try control("get", "key-", "--prefix", "--keys-only", "--consistency", "s")
    return text.split(separator: "\n").count
  }

  /// Whether it answers a write.
  fileprivate func takesWrite() -> Bool {
    do {
      try control("--command-timeout", "2s", "put", "after", "the repair")
      return true
    } catch {
      return false
    }
  }
}
