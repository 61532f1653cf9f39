import ByteCoding
import DamageRecipes
import Environment
import Findings
import SnapFormat
import TestRunning
import TestSupport
import Testing

@testable import DataDirCheck

@Suite(.deadline)
struct TextModeTests {
  /// The bytes after a transfer in text mode.
  private func transferred(_ bytes: [UInt8]) -> [UInt8] {
    bytes.flatMap { $0 == 10 ? [13, 10] : [$0] }
  }

  private func found(_ bytes: [UInt8]) throws -> TextModeTransfer? {
    let files = InMemoryFileSystem(["f": bytes])
    return try TextModeTransfer(try files.open("f"))
  }

  /// Random bytes that begin with enough line feeds.
  private func random(_ byteCount: Int, seed: UInt64, end: [UInt8] = []) -> [UInt8] {
    var random = SeededGenerator(seed: seed)
    let lines = [UInt8](repeating: 10, count: 20)
    return lines + (0..<byteCount - 20 - end.count).map { _ in UInt8(random.next() % 16) } + end
  }

  @Test func `the digest of a backup proves the original`() throws {
    for seed in 0..<20 as Range<UInt64> {
      let backup = BackupTrailer.sealed(random(3 << 9, seed: seed))
      let transfer = try #require(try found(transferred(backup)))
      #expect(transfer.proof == .digest && transfer.originalByteCount == backup.count)
      #expect(try found(backup) == nil)
      var damaged = transferred(backup)
      damaged[500] ^= 0x80
      #expect(try found(damaged)?.proof != .digest)
    }
  }

  @Test func `without a digest, a size of complete pages is the proof`() throws {
    #expect(try found(transferred(random(4096, seed: 1)))?.proof == .size)
    #expect(try found(transferred(random(4097, seed: 1)))?.proof == TextModeTransfer.Proof.none)
  }

  @Test func `text and files without line feeds are not reported`() throws {
    #expect(try found([]) == nil)
    #expect(try found([UInt8](repeating: 0, count: 100_000)) == nil)
    #expect(try found(Array("a\r\nb\r\nc\r\n".utf8)) == nil, "too few to tell")
  }

  @Test func `verify reports it first, with the command`() throws {
    let backup = BackupTrailer.sealed(MemberImage().database() + random(4096, seed: 3))
    let report = try verified(["b.db": transferred(backup)], "b.db")
    let cause = try #require(report.groups.first)
    #expect(cause.first.problem.id == "D4", "\(report.lines)")
    #expect(cause.first.observed.contains("the sha256 trailer matches"))
    #expect(cause.first.steps.first?.command.text.hasPrefix("LC_ALL=C sed") == true)
  }
}
