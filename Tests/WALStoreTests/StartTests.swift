import DamageRecipes
import DataDirAdvice
import DataDirCheck
import Environment
import EtcdMessages
import Findings
import SnapStore
import TestRunning
import TestSupport
import Testing
import WALStore

/// Compares our start on damaged logs with what the checkers say of the start of etcd 3.6.
///
/// The checkers read the log with code of their own, and `StartForecastTests` compare their
/// forecasts with real servers.
@Suite(.deadline)
struct StartTests {
  /// Errors of reading the log.
  private static let reasons = [
    "unexpected EOF", "crc mismatch", "wal: file not found", "do not increase continuously",
    "unexpected block type", "wal: conflicting metadata found", "wal: snapshot mismatch",
    "wal: slice bounds out of range", "proto:", "unmarshal should never fail",
  ]

  /// A directory with several segments, the last of them without much unused space.
  private static func directory() throws -> [String: [UInt8]] {
    let member = try WrittenMember()
    let first = MemberImage.lastIndex + 1
    for index in first..<first + 7 {
      try member.put(index, byteCount: index % 3 == 0 ? 5000 : 300)
    }
    return member.files.files
  }

  /// Damages one or two random places of a log; returns which.
  private static func damage(
    _ files: inout [String: [UInt8]],
    _ random: inout SeededGenerator
  ) -> String {
    let names = files.keys.filter { $0.hasSuffix(".wal") }.sorted()
    var text: [String] = []
    for _ in 0...random.below(2) {
      let name = names[random.below(names.count)]
      guard let bytes = files[name], let end = bytes.lastIndex(where: { $0 != 0 }) else { continue }
      let start = random.below(end + 1)
      let kind = random.below(6)
      text.append("\(kind) at \(start) of \(name)")
      switch kind {
      case 0: files[name] = Array(bytes[..<start])
      case 1: files[name]?[start] ^= 1 << UInt8(random.below(8))
      case 2, 3:
        let unit = kind == 2 ? 512 : 4096
        let range = start / unit * unit..<min(bytes.count, (start / unit + 1) * unit)
        files[name]?.replaceSubrange(range, with: repeatElement(0, count: range.count))
      case 4:
        let range = start..<bytes.count
        files[name]?.replaceSubrange(range, with: repeatElement(0, count: range.count))
      default: if random.chance(1, in: 8) { files[name] = nil }
      }
    }
    return text.joined(separator: ", ")
  }

  /// Starts as a server does; returns the error, if any.
  private static func start(_ files: InMemoryFileSystem) throws -> WALError? {
    do throws(WALError) {
      let records = try WAL.validSnapshots("member/wal", in: files)
      let snapshotter = Snapshotter("member/snap", in: files)
      let loaded: RaftSnapshot?
      do throws(SnapError) { loaded = try snapshotter.load(matching: records) } catch { return nil }
      let metadata = loaded?.metadata ?? SnapshotMetadata()
      let snapshot = WALSnapshot(index: metadata.index, term: metadata.term)
      try WAL.open("member/wal", after: snapshot, in: files).log.close()
      return nil
    } catch {
      return error
    }
  }

  @Test func `what etcd refuses is refused, and what it repairs is repaired`() throws {
    let directory = try Self.directory()
    var random = SeededGenerator(seed: 11)
    var counts: [String: Int] = [:]
    for _ in 0..<200 {
      var damaged = directory
      let text = Self.damage(&damaged, &random)
      let files = InMemoryFileSystem(damaged)
      let report = try Verifier(files, runner: SerialRunner()).verify("")
      let outcome = try #require(report.start.first { $0.covers("3.6.5") }?.outcome)
      let expected: String? =
        switch outcome {
        case .refuses(let reason), .panics(let reason): Self.reasons.first { reason.contains($0) }
        case _: nil
        }
      let error = try Self.start(files)
      let found = error.map { error in
        Self.reasons.first { error.message.contains($0) } ?? error.message
      }
      counts[found ?? "none", default: 0] += 1
      #expect(found == expected, "\(text): \(outcome), \(error?.message ?? "none")")
    }
    #expect(counts.count > 3, "\(counts)")
  }
}
