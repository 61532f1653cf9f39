import TestRunning
import Testing
import ToolDriver

/// A command, and the bytes that it may read.
struct ReadLimit: Sendable, CustomTestStringConvertible {
  var words: String
  var damage = "true"
  var status: Int32 = 0
  /// A multiple of the bytes of `d`, of which the database is a quarter and the log the rest.
  var ratio: Double

  var testDescription: String { "assay \(words), after \(damage)" }

  private static let noDatabase = "rm d/member/snap/db"
  private static let zeroPage =
    "dd if=/dev/zero of=d/member/snap/db bs=4096 seek=40 count=1 conv=notrunc"

  /// No limit leaves room for another pass over the database.
  ///
  /// In files this small, the pages that every verb reads twice are a fifth of the whole.
  static let all = [
    Self(words: "verify d", ratio: 1.3),
    Self(words: "verify --no-replay d", ratio: 1.25),
    Self(words: "repair d", ratio: 1.3),
    Self(words: "wal check d", ratio: 0.85),
    Self(words: "wal dump d", ratio: 0.85),
    Self(words: "bolt check d", ratio: 0.35),
    Self(words: "mvcc hash d", ratio: 0.35),
    Self(words: "space d", ratio: 0.25),
    Self(words: "verify backup.db", ratio: 0.95),
    Self(words: "snap status backup.db", ratio: 0.65),
    Self(words: "restore backup.db --data-dir new", ratio: 2),
    // Both are proven, and an export compares the database with the WAL.
    // A backup is read back, and held to that proof.
    Self(words: "backup d new.db", ratio: 5.7),
    Self(words: "export d --output new.db", ratio: 6.65),
    // The proof replays the entries by itself.
    Self(words: "verify d", damage: noDatabase, status: 4, ratio: 2.3),
    Self(words: "repair d --output new", damage: noDatabase, status: 1, ratio: 4.7),
    Self(words: "verify d", damage: zeroPage, status: 4, ratio: 3.95),
    Self(words: "repair d --output new", damage: zeroPage, status: 1, ratio: 5.8),
  ]
}

@Suite(.deadline)
struct ReadCountTests {
  private static let directoryByteCount = 1_901_409.0

  /// Returns the status of a command, and the bytes of its read calls as the kernel counts them.
  private func read(_ words: String, at desk: Desk) throws -> (status: Int32, byteCount: Double) {
    let run = try desk.run("assay \(words) >/dev/null; status=$?; cat /proc/$$/io; exit $status")
    let line = try #require(run.output.split(separator: "\n").first { $0.hasPrefix("rchar: ") })
    return (run.status, try #require(Double(line.dropFirst(7))))
  }

  @Test(arguments: ReadLimit.all)
  func `no verb makes another pass over the files`(limit: ReadLimit) throws {
    let desk = try Desk(large: limit.damage)
    let (start, run) = (try read("--version", at: desk), try read(limit.words, at: desk))
    let ratio = (run.byteCount - start.byteCount) / Self.directoryByteCount
    #expect(run.status == limit.status)
    #expect(ratio <= limit.ratio, "\(ratio)")
    #expect(ratio > limit.ratio - 0.2, "lower the limit to \(ratio)")
  }

  @Test(arguments: [
    "true", "dd if=/dev/zero of=d/member/snap/db bs=512 seek=321 count=9 conv=notrunc",
  ])
  func `a report has the same bytes on one core and on all`(damage: String) throws {
    let desk = try Desk(large: damage)
    let core = "$(sed -n 's/^Cpus_allowed_list:[^0-9]*\\([0-9]*\\).*/\\1/p' /proc/self/status)"
    let one = try desk.run("taskset -c \(core) \"$ASSAY\" verify d -w json")
    #expect(one.status == (damage == "true" ? 0 : 4), "\(one.errors)")
    #expect(try desk.run("assay verify d -w json") == one)
  }
}
