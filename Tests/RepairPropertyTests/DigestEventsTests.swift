import DataDirAdvice
import DataDirCheck
import Environment
import Histories
import PropertyTesting
import RepairLaws
import SystemIO
import TestRunning
import Testing
import ToolDriver

@Suite(.deadline)
struct DigestEventsTests {
  /// The entries that decide whether etcd has refused a write.
  private static func events(of source: SourceReader?) throws -> [String] {
    let log = try #require(try source?.log())
    return log.alarms.map { "\($0.index) \($0.term) isRaised \($0.isRaised)" }
      + log.authChanges.map { "\($0.index) \($0.bucket)" }
  }

  @Test(arguments: [false, true])
  func `a digest has the alarms and the auth changes of its WAL`(repeatsRecords: Bool) throws {
    let report = Law("a digest has the events", cases: 6, reaching: ["alarm", "auth"]) { choices in
      let (scratch, disk, progress) = (try Scratch(), DiskFileSystem(), SilentProgress())
      let outage = try PartialOutage(in: scratch.path("c"), choices)
      let member = scratch.path("c/" + (try #require(outage.complete)))
      if repeatsRecords {
        _ = try Tool.shell(
          "cd '\(member)/member/wal' && for f in *.wal; do cat $f $f > x && mv x $f; done"
        )
      }
      let report = try Verifier(disk, runner: SerialRunner()).verify(member)
      let own = try SourceReader(report, on: disk, progress: progress)
      let bytes = try Digest.encoded(report, own, host: "host", isConnected: false)
      let read = try #require(try Digest(bytes, at: "digest", isConnected: false).report)
      let wanted = try Self.events(of: own)
      choices.sometimes("alarm", if: wanted.contains { $0.contains("isRaised") })
      choices.sometimes("auth", if: wanted.contains { $0.contains("auth") })
      let found = try Self.events(of: SourceReader(read, on: disk, progress: progress))
      try choices.hold(found == wanted, "\(found) for \(wanted)")
    }.search(seed: 1, cases: 6)
    #expect(report.isPassed, "\(report)")
  }
}
