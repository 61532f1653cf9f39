import ByteCoding
import Foundation
import PropertyTesting
import TestRunning
import TestSupport
import Testing
import ToolDriver

/// `assay digest`, on a member whose values are all older than its log.
@Suite(.deadline)
struct DigestTests {
  private let desk: Desk
  /// Changes one byte in the value of a Secret, in every page that has it.
  private let changeValue = #"""
    for at in $(grep -abo 'secrets/ns3/obj-10\b' r/member/snap/db | cut -d: -f1); do
      printf X | dd of=r/member/snap/db bs=1 seek=$((at + 60)) conv=notrunc status=none; done
    """#

  init() throws {
    desk = try Desk(
      large: "cp -a '\(Repository.path("Fixtures/etcd-3.5-restored"))' r && assay digest r x"
    )
  }

  @Test func `a changed value is an error only with the digest, which then stays`() throws {
    #expect(try desk.run("cp x before; \(changeValue); assay verify r").status == 0)
    for command in ["verify r x", "digest r x"] {
      let run = try desk.run("assay \(command)")
      #expect(run.status == 4 && run.output.contains("key /registry/secrets/ns3/obj-10:"), "\(run)")
    }
    #expect(try desk.run("cmp x before").status == 0)
  }

  @Test func `with a second copy, the printed repair brings the value back`() throws {
    let report = try desk.run("cp -a r copy; \(changeValue); assay verify -v r x copy").output
    let command = try #require(report.firstMatch(of: /\n  (assay repair .*)/), "\(report)").output.1
    #expect(!command.contains("--accept-loss") && !report.contains("error   copy"), "\(report)")
    #expect(try desk.run(String(command)).output.contains("repaired in place"))
    let values = try ["r", "backup.db"].map { try desk.run("assay export \($0) --prefix /") }
    #expect(values[0].output == values[1].output && values[0].output.contains("ns3/obj-10\""))
  }

  @Test func `a member that never started gets a lost page from its backup, without a loss`() throws
  {
    let zeroing = "dd if=/dev/zero of=r/member/snap/db bs=4096 seek=6 count=1 conv=notrunc"
    #expect(try desk.run("\(zeroing); assay repair r backup.db --output new").status == 1)
    let values = try ["new", "backup.db"].map { try desk.run("assay export \($0) --prefix /") }
    #expect(values[0].status == 0 && values[0].output == values[1].output)
  }

  @Test func `without the right value, no repair is offered that would keep the wrong one`() throws
  {
    let run = try desk.run("\(changeValue); assay repair r x --accept-loss --output new")
    #expect(run.status == 4 && run.output.contains("assay repair r x OTHER"), "\(run)")
    #expect(try !desk.names().contains("new"))
  }

  @Test func `a digest has no key, and at most 24 bytes for each row and entry`() throws {
    let bytes = try Data(contentsOf: URL(fileURLWithPath: desk.scratch.path("x")))
    #expect((811 * 14..<811 * 24 + 4_000).contains(bytes.count))
    #expect(bytes.firstRange(of: Data("registry".utf8)) == nil)
    #expect(try desk.run("assay digest r - | cmp - x").status == 0)
  }

  @Test(arguments: ["etcd-3.5-restored.digest", "etcd-3.5-restored.2.digest"])
  func `a digest of each released format is still read`(name: String) throws {
    let stored = Repository.path("Fixtures/released/\(name)")
    #expect(try desk.run("assay verify r '\(stored)'").output.contains("proves 811 versions"))
    #expect(try desk.run("\(changeValue); assay verify r '\(stored)'").status == 4)
  }

  @Test func `no digest with a right checksum makes verify crash`() throws {
    let path = Repository.path("Fixtures/etcd-3.5-three-members")
    try #require(
      desk.run("assay digest '\(path)/m1' m1 && assay digest '\(path)/m2' m2").status == 0
    )
    let sound = Array(
      try Data(contentsOf: URL(fileURLWithPath: desk.scratch.path("m1"))).dropLast(32)
    )
    let report = 20..<20 + Int(sound.rawSpan.littleEndian(at: 16, as: UInt32.self))
    let numbers = String(decoding: sound[report], as: UTF8.self).ranges(of: /\b\d+\b/)
    try Law("a hostile digest is refused or judged", cases: 25) { choices in
      var (text, rest) = (
        String(decoding: sound[report], as: UTF8.self), Array(sound[report.upperBound...])
      )
      if choices.bool() {
        let extremes = ["0", "1", "-1", "\(Int64.max)", "\(Int64.min)", "\(UInt64.max)"]
        text.replaceSubrange(choices.element(of: numbers), with: choices.element(of: extremes))
      } else {
        let at = choices.int(in: 0...(choices.bool() ? 40 : rest.count - 1))
        let number =
          [UInt8](repeating: 0xff, count: choices.int(in: 0...9)) + [
            UInt8(choices.int(in: 0...127))
          ]
        rest.replaceSubrange(at...at, with: number)
      }
      var size = Packer()
      size.fixed(UInt64(text.utf8.count), byteCount: 4)
      let bytes = Array(sound[..<16]) + size.bytes + text.utf8 + rest
      try Data(bytes + SHA256.hash(bytes.rawSpan)).write(
        to: URL(fileURLWithPath: desk.scratch.path("y"))
      )
      let run = try desk.run("assay verify y m2")
      choices.tally("status \(run.status)")
      try choices.hold([0, 4, 8].contains(run.status) && !run.errors.contains("bug"), "\(run)")
    }.checkSeeded()
  }

  @Test func `a digest proves an earlier and a later state of its history`() throws {
    #expect(try desk.run("assay digest d later && assay verify backup.db later").status == 0)
    #expect(try desk.run("assay verify d x").output.contains("x proves 811 versions"))
  }

  @Test func `a digest of another history accuses no row, and is not passed over`() throws {
    let other = Repository.path("Fixtures/etcd-3.4")
    let run = try desk.run("assay verify '\(other)' x")
    #expect(run.status == 8 && run.errors.contains("x: it has other rows"), "\(run)")
    #expect(!run.output.contains("C10 "))
  }

  @Test(arguments: [
    ("head -c 30 x > y", "is truncated"), ("head -c 999 x > y", "was it cut short"),
    ("(cat x; echo) > y", "or sent as text"),
    ("cp x y; printf 2 | dd of=y bs=1 seek=12 conv=notrunc status=none", "format version 50"),
    ("cp x y; printf ab | dd of=y bs=1 seek=900 conv=notrunc status=none", "SHA-256 does not"),
  ])
  func `a damaged digest is refused with its cause`(damage: String, cause: String) throws {
    for command in ["verify r y", "repair r y", "digest r y"] {
      let run = try desk.run("\(damage); assay \(command)")
      #expect(run.status == 8 && run.errors.contains(cause), "\(run)")
    }
  }

  @Test func `no other file is replaced, and nothing is written into the member`() throws {
    #expect(try desk.run("cp backup.db y; assay digest r y").status == 8)
    #expect(try desk.run("assay digest r r/member/y").status == 8)
    #expect(try desk.run("cmp backup.db y && test ! -e r/member/y").status == 0)
  }
}
