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
  func `a damaged member fits a screen, with the commands and the verdict of -v`(damage: String)
    throws
  {
    let desk = try Desk(large: damage)
    let (brief, whole) = (try desk.run("assay verify d"), try desk.run("assay verify -v d"))
    let lines = [brief, whole].map { $0.output.split(separator: "\n") }
    let commands = lines.map { $0.filter { $0.hasPrefix("  assay ") } }
    // What is wrong, and the first option up to the command that repairs.
    let first = try #require(lines[0].firstIndex { $0.hasPrefix("  assay repair") }, "\(brief)")
    #expect(brief.status == 4 && first < 24, "\(brief)")
    #expect(lines[0].first == lines[1].first && lines[0].last == lines[1].last)
    #expect(commands[0] == commands[1] && !commands[0].isEmpty)
  }
}
