import DamageRecipes
import DataDirAdvice
import DataDirCheck
import Environment
import Findings
import RepairLaws
import TestRunning
import Testing

@Suite(.deadline)
struct `a dying disk` {
  private let files = InMemoryFileSystem(
    Dictionary(uniqueKeysWithValues: MemberImage().files().map { ("d/" + $0, $1) })
  )
  private let path = "d/member/snap/db"

  @Test func `only the bad sectors of a read become zeros`() throws {
    let bytes = (0..<4096).map { UInt8($0 % 255 + 1) }
    let disk = DyingDisk(InMemoryFileSystem(["f": bytes]), badSectors: ["f": [2, 3, 6]])
    let view = SectorSkippingFileSystem(disk)
    var buffer = [UInt8](repeating: 7, count: 3900)
    #expect(try view.open("f").read(at: 100, into: &buffer, from: 0, byteCount: 3900) == 3900)
    let expected = bytes.enumerated().map { [2, 3, 6].contains($0 / 512) ? 0 : $1 }
    #expect(buffer == Array(expected[100..<4000]))
    #expect(view.unreadable.map(\.bytes) == [1024..<2048, 3072..<3584])
  }

  @Test func `a bad sector is a finding, and the rest is checked`() throws {
    let sound = try Verifier(files, runner: SerialRunner()).verify("d")
    // The end of a meta page, where only zeros are.
    let view = SectorSkippingFileSystem(DyingDisk(files, badSectors: [path: [7]]))
    var report = try Verifier(view, runner: SerialRunner()).verify("d")
    _ = try view.open(path).bytes(at: 0, byteCount: 4096)
    report.addUnreadableSectors(of: view)
    let errors = report.findings.filter { $0.severity == .error }
    #expect(errors.map(\.problem) == [.unreadableSectors])
    #expect(errors.first?.place.offset == 3584)
    #expect(report.facts.hashKV == sound.facts.hashKV)
  }
}
