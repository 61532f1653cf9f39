import DamageRecipes
import DataDirCheck
import Environment
import Findings
import PropertyTesting
import TestRunning
import Testing

/// Tests power cuts while a log is written, with a model of a disk.
@Suite(.deadline)
struct PowerCutTests {
  /// Calls of every kind, with entries that are shorter than a sector, fill one, or are longer.
  private static let calls: [PowerCutLog.Call] = [
    .commit, .elect, .snapshot, .save([40], raisesCommit: true), .save([40], raisesCommit: false),
    .save([40, 440], raisesCommit: true), .save([700, 30], raisesCommit: true),
    .save([1100], raisesCommit: false),
  ]

  @Test func `every power cut in a small log is a torn write, and nothing synced is cut off`()
    throws
  {
    for first in Self.calls {
      for second in Self.calls {
        for third in Self.calls {
          var log = PowerCutLog()
          log.perform(first)
          log.perform(second)
          log.begin(third)
          let sectors = Array(log.unsyncedSectors)
          for choice in 0..<1 << sectors.count {
            let missing = sectors.enumerated().filter { choice >> $0.offset & 1 == 1 }
            let files = log.files(missing: Set(missing.map(\.element)))
            if let fault = try Self.fault(of: files, after: log) {
              Issue.record(
                "\(first), \(second), \(third), missing \(missing.map(\.element)): \(fault)"
              )
              return
            }
          }
        }
      }
    }
  }

  /// Up to 2.3 frames have no padding, so a sector can end inside a length field.
  @Test(arguments: [false, true])
  func `a torn write is recognized wherever a sector ends in it`(isUnpadded: Bool) throws {
    for byteCount in 0..<PowerCutLog.sectorByteCount {
      var log = PowerCutLog(isUnpadded: isUnpadded)
      log.begin(.save([byteCount, 300], raisesCommit: true))
      let sectors = Array(log.unsyncedSectors)
      for choice in 0..<1 << sectors.count {
        let missing = Set(sectors.indices.filter { choice >> $0 & 1 == 1 }.map { sectors[$0] })
        let fault = try Self.fault(of: log.files(missing: missing), after: log)
        try #require(fault == nil, "\(byteCount) bytes, missing \(missing.sorted())")
      }
    }
  }

  /// Without padding, a sector can end in the header of a later entry, too.
  @Test func `a torn write is recognized wherever a sector ends in its second header`() throws {
    for byteCount in 0..<PowerCutLog.sectorByteCount {
      var log = PowerCutLog(isUnpadded: true)
      log.begin(.save([byteCount, 700, 230], raisesCommit: false))
      let sectors = Array(log.unsyncedSectors)
      for choice in 0..<1 << sectors.count {
        let missing = Set(sectors.indices.filter { choice >> $0 & 1 == 1 }.map { sectors[$0] })
        let fault = try Self.fault(of: log.files(missing: missing), after: log)
        try #require(fault == nil, "\(byteCount) bytes, missing \(missing.sorted())")
      }
    }
  }

  @Test(arguments: [false, true])
  func `a file that ends anywhere in its last write ends in a torn write`(
    isUnpadded: Bool
  ) throws {
    for byteCount in 0..<16 {
      for isNewSegment in [false, true] {
        var log = PowerCutLog(isUnpadded: isUnpadded)
        if isNewSegment { log.cut() }
        log.begin(.save([byteCount], raisesCommit: true))
        for end in log.syncedByteCount...log.byteCount {
          let fault = try Self.fault(of: log.files(missing: [], byteCount: end), after: log)
          try #require(fault == nil, "\(byteCount) bytes, file ends at \(end)")
        }
      }
    }
  }

  @Test func `a power cut is a torn write, and nothing synced is cut off`() throws {
    let caseCount = 3000
    try Law(
      "a power cut is a torn write, and nothing synced is cut off",
      cases: caseCount,
      reaching: ["a hole before valid records", "a file that ends early", "a new segment"]
    ) { choices in
      var log = PowerCutLog(isUnpadded: choices.chance(1, in: 4))
      choices.steps(0...8) { _ in
        if choices.chance(1, in: 8) {
          log.cut()
          choices.sometimes("a new segment")
        }
        log.perform(Self.call(choices))
      }
      if choices.chance(1, in: 8) { log.cut() }
      choices.steps(0...3) { _ in log.begin(.commit) }
      log.begin(Self.call(choices))
      let sectors = log.unsyncedSectors
      let missing = Set(sectors.filter { _ in choices.bool() })
      choices.sometimes(
        "a hole before valid records",
        if: missing.contains(sectors.lowerBound) && missing.count < sectors.count
      )
      let isShort = choices.chance(1, in: 3)
      choices.sometimes("a file that ends early", if: isShort)
      let byteCount = isShort ? choices.int(in: log.syncedByteCount...log.byteCount) : nil
      let files = log.files(missing: missing, byteCount: byteCount)
      let fault = try Self.fault(of: files, after: log)
      try choices.hold(fault == nil, fault ?? "")
    }.checkSeeded(cases: caseCount)
  }

  /// A random call.
  private static func call(_ choices: Choices) -> PowerCutLog.Call {
    switch choices.weighted([(2, 0), (5, 1), (1, 2), (1, 3)]) {
    case 0: .commit
    case 1: .save(choices.array(count: 1...4) { $0.int(in: 0...900) }, raisesCommit: choices.bool())
    case 2: .elect
    case _: .snapshot
    }
  }

  /// Why the report of a log after a power cut is wrong; nil if it is right.
  private static func fault(of files: [String: [UInt8]], after log: PowerCutLog) throws -> String? {
    let report = try WALScan(
      fileSystem: InMemoryFileSystem(files),
      directory: "member/wal",
      displayPrefix: "member/wal"
    ).run()
    if let error = report.findings.first(where: { $0.severity == .error }) {
      return "\(error.problem.title): \(error.observed)"
    }
    if (report.lastIndex ?? 0) < log.syncedIndex {
      return "entries up to \(report.lastIndex ?? 0), \(log.syncedIndex) was synced"
    }
    guard case .torn(_, let offset) = report.tail, offset < log.syncedByteCount else { return nil }
    return "cut at \(offset), \(log.syncedByteCount) bytes were synced"
  }
}
