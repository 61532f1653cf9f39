import AssayKit
import ByteCoding
import DamageRecipes
import DataDirAdvice
import DataDirCheck
import Environment
import Findings
import TestRunning
import Testing

@Suite(.deadline)
struct SetAsideTests {
  @Test(arguments: [
    ("member.old", 500, true), ("member.old", 2, false), ("member.before-repair", 500, false),
    ("unrelated", 500, false),
  ])
  func `old files are reported if they have come further, unless a repair has kept them`(
    name: String,
    index: UInt64,
    isReported: Bool
  ) throws {
    var old = MemberImage()
    old.buckets["meta"]?[Array("consistent_index".utf8)] = index.bigEndianBytes
    let disk = InMemoryFileSystem()
    for (path, bytes) in MemberImage().files() { disk.set("d/" + path, bytes) }
    for (path, bytes) in old.files() {
      disk.set("d/\(name)\(path.dropFirst("member".count))", bytes)
    }
    var report = try Verifier(disk, runner: SerialRunner()).verify("d")
    report.addDataSetAside(on: disk)
    #expect(report.findings.map(\.problem) == (isReported ? [.dataSetAside] : []))
  }

  @Test(arguments: [("member", true), ("member.new", true), ("member.undone", false)])
  func `the note of an exchange is reported while it is in member or beside it`(
    name: String,
    isReported: Bool
  ) throws {
    let disk = InMemoryFileSystem()
    for (path, bytes) in MemberImage().files() { disk.set("d/" + path, bytes) }
    let note = #"{"member": {"path": "/elsewhere/member", "new": ".new", "old": ".old"}}"#
    disk.set("d/\(name)/assay-exchange.json", Array(note.utf8))
    var report = try Verifier(disk, runner: SerialRunner()).verify("d")
    report.addUnfinishedExchange(on: disk)
    #expect(report.findings.map(\.problem) == (isReported ? [.exchangeUnfinished] : []))
  }
}
