import TestRunning
import Testing
import ToolDriver

/// What `verify` prints without `-v`.
@Suite(.deadline)
struct BriefReportTests {
  @Test(arguments: ["d", "backup.db"])
  func `a sound path takes three lines`(path: String) throws {
    let lines = try Desk("true").run("assay verify \(path)").output.split(separator: "\n")
    #expect(lines.count == 3 && lines.last == "clean", "\(lines)")
  }

  @Test(arguments: [
    zeroMetaPages, "dd if=/dev/zero of=d/member/snap/db bs=4096 seek=6 count=30 conv=notrunc",
    "truncate -s 900000 d/member/wal/*.wal", "rm -r d/member/wal",
  ])
  func `a damaged member fits a screen, with the first line and the command of -v`(damage: String)
    throws
  {
    let desk = try Desk(large: damage)
    let (brief, whole) = (try desk.run("assay verify d"), try desk.run("assay verify -v d"))
    let commands = brief.output.matches(of: /\n  (assay .*)/).map(\.1)
    try #require(commands.count == 1 && commands[0].hasPrefix("assay recover d"), "\(brief)")
    #expect(brief.status == 4 && brief.output.count { $0 == "\n" } <= 15, "\(brief)")
    #expect(brief.output.prefix { $0 != "\n" } == whole.output.prefix { $0 != "\n" })
    #expect(whole.output.hasSuffix("next: \(commands[0])\n"))
  }
}
