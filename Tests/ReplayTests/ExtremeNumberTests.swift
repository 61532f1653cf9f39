import DamageRecipes
import DataDirAdvice
import DataDirCheck
import DataDirComparison
import Environment
import EtcdMessages
import Findings
import Histories
import Replay
import SchemaFormat
import TestRunning
import Testing

/// A number in a directory, set to a value that no server writes.
struct ExtremeNumber: Sendable, CustomTestStringConvertible {
  var testDescription: String
  /// Sets the number in a healthy member.
  var set: @Sendable (inout MemberImage, UInt64) -> Void

  /// The least and the greatest value, and values that overflow as signed numbers or after adding 1
  /// or 2.
  static let values: [UInt64] = [
    0, 1, 1 << 62, .max >> 1 - 1, .max >> 1, .max >> 1 + 1, .max - 2, .max - 1, .max,
  ]

  static let all: [ExtremeNumber] =
    [
      MetaKey.consistentIndex, .term, .scheduledCompactRev, .finishedCompactRev,
    ].map { key in
      ExtremeNumber(testDescription: key.rawValue) { image, value in
        let bytes = (0..<8).map { UInt8(truncatingIfNeeded: value >> (56 - 8 * $0)) }
        let isRevision = key == .scheduledCompactRev || key == .finishedCompactRev
        let rest: [UInt8] = isRevision ? [UInt8(ascii: "_"), 0, 0, 0, 0, 0, 0, 0, 0] : []
        image.set("meta", key.rawValue, bytes + rest)
      }
    } + [
      ExtremeNumber(testDescription: "commit index") { image, value in
        image.records.append(.state(HardState(term: 2, vote: 0x1a, commit: value)))
      },
      ExtremeNumber(testDescription: "term of a hard state") { image, value in
        image.records.append(.state(HardState(term: value, vote: 0x1a, commit: 12)))
      },
      ExtremeNumber(testDescription: "index of the last entry") { image, value in
        image.records.append(.entry(Entry(type: .normal, term: 2, index: value, data: nil)))
      },
      ExtremeNumber(testDescription: "index of every entry") { image, value in
        for place in image.records.indices {
          guard case .entry(var entry) = image.records[place] else { continue }
          entry.index = value &+ entry.index
          image.records[place] = .entry(entry)
        }
      },
      ExtremeNumber(testDescription: "index of a snapshot") { image, value in
        image.records.append(.state(HardState(term: 2, vote: 0x1a, commit: value)))
        image.records.append(.snapshot(WALSnapshot(index: value, term: 2)))
        image.setSnapshot(index: value)
      },
      ExtremeNumber(testDescription: "revision of the last row") { image, value in
        let bytes = (0..<8).map { UInt8(truncatingIfNeeded: value >> (56 - 8 * $0)) }
        let row = image.buckets["key"]?.max { $0.key.lexicographicallyPrecedes($1.key) }
        image.buckets["key"]?[bytes + [UInt8(ascii: "_")] + bytes] = row?.value
      },
    ]
}

/// A damaged file can have any numbers; arithmetic on them must not trap.
@Suite(.deadline)
struct ExtremeNumberTests {
  @Test(arguments: ExtremeNumber.all, ExtremeNumber.values)
  func `extreme numbers in a directory trap no check, replay or comparison`(
    number: ExtremeNumber,
    value: UInt64
  ) throws {
    var image = MemberImage()
    number.set(&image, value)
    var files: [String: [UInt8]] = [:]
    for (path, bytes) in MemberImage().files() { files["sound/" + path] = bytes }
    for (path, bytes) in image.files() { files["odd/" + path] = bytes }
    let fileSystem = InMemoryFileSystem(files)
    let reports = try ["sound", "odd"].map { try ReplayAudit(fileSystem).verify($0).report }
    for order in [reports, reports.reversed()] {
      let sources = try order.compactMap {
        try SourceReader($0, on: fileSystem, progress: SilentProgress())
      }
      let comparison = try MemberComparer(fileSystem).compare(sources)
      #expect(comparison?.members.count == 2)
    }
    #expect(reports.allSatisfy { !$0.lines(ReportForm()).isEmpty })
  }
}
