import ByteCoding
import DataDirCheck
import DataDirRepair
import Environment
import Findings
import SystemIO
import TestRunning
import TestSupport
import Testing
import WALFormat

/// The log of a real member, cut at many places.
@Suite(.deadline)
struct RealLogRepairTests {
  private static let segmentName = "0000000000000000-0000000000000000.wal"

  private static let segment: [UInt8] = {
    let path = Repository.path("Fixtures/etcd-3.5-restored/member/wal/\(segmentName)")
    do {
      return try DiskFileSystem().contents(of: path, byteCountMax: 1 << 20)
    } catch {
      Issue.record(error)
      return []
    }
  }()

  @Test func `the repair of a cut log keeps all records before the cut`() throws {
    let repairedCount = try stride(from: 90, to: 8000, by: 61).count(where: isRepaired)
    #expect(repairedCount > 0)
  }

  /// Cuts the log, and checks its repair or the refusal of one.
  private func isRepaired(cutTo byteCount: Int) throws -> Bool {
    let cut = Array(Self.segment.prefix(byteCount))
    let disk = InMemoryFileSystem(["demo/member/wal/\(Self.segmentName)": cut])
    let plan = try RepairPlan(ofLog: "demo", on: disk)
    if plan.isRefused {
      // Once the log knows the cluster's version, no server starts without the database.
      #expect(plan.report.findings.contains { $0.severity == .error }, "refused at \(byteCount)")
      return false
    }
    try plan.cut(on: disk).write(to: "repaired")
    let repaired = try #require(disk.files["repaired/member/wal/\(Self.segmentName)"])
    #expect(cut.starts(with: repaired))
    let kept = try RepairPlan(ofLog: "repaired", on: disk).report.parts?.wal?.recordCount
    #expect(kept == plan.report.parts?.wal?.recordCount)
    guard repaired.count < cut.count else { return false }
    // The part that was cut off has no complete record.
    let header = FrameHeader(
      word: (repaired.count + 8 <= cut.count)
        ? cut.rawSpan.littleEndian(at: repaired.count) : .max
    )
    let left = UInt64(cut.count - repaired.count)
    #expect(
      header.recordByteCount + UInt64(header.paddingByteCount) + 8 > left,
      "cut at \(byteCount)"
    )
    return true
  }
}
