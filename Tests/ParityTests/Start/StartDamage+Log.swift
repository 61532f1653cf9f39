import Foundation
import TestSupport

/// Damage to the log: in one segment, and in one of several.
extension StartDamage {
  /// Cuts the last segment's records off behind a share of their bytes.
  private static func cut(_ share: Double) -> StartDamage {
    StartDamage("the log ends after \(Int(share * 100)) % of its bytes") {
      try $0.editRecords(try $0.lastSegment()) {
        $0.removeLast($0.count - Int(Double($0.count) * share))
      }
    }
  }

  /// Flips a bit somewhere in the last segment's records.
  private static func flip(_ share: Double, bit: UInt8) -> StartDamage {
    StartDamage("bit \(bit) flips after \(Int(share * 1000)) ‰ of the log") {
      try $0.editRecords(try $0.lastSegment()) { bytes in
        bytes[Int(Double(bytes.count) * share)] ^= 1 << bit
      }
    }
  }

  /// Leaves the first records of the log: crc, metadata, an empty snapshot, then hard state and
  /// entries.
  private static func keep(_ count: Int, hasSnapshots: Bool) -> StartDamage {
    let end = hasSnapshots ? "" : ", and no snapshot was taken"
    return StartDamage("the log has \(count) records\(end)", hasSnapshots: hasSnapshots) {
      try $0.keepRecords(count)
    }
  }

  static let log: [StartDamage] =
    [0.99, 0.95, 0.9].map(cut)
    + (1...6).map { keep($0, hasSnapshots: false) } + (2...4).map { keep($0, hasSnapshots: true) }
    + [(0.003, 0), (0.31, 7), (0.5, 3), (0.77, 5), (0.995, 1)].map { flip($0.0, bit: $0.1) }
    + [
      StartDamage("the log's segment is empty") { try $0.edit(try $0.lastSegment()) { $0 = [] } },
      StartDamage("the log's segment is text") {
        try $0.edit(try $0.lastSegment()) { $0 = Array("lost and found\n".utf8) }
      },
      StartDamage("a sector of the log reads as zeros") {
        try $0.editRecords(try $0.lastSegment()) { bytes in
          let start = bytes.count / 1024 * 512
          bytes.replaceSubrange(start..<start + 512, with: [UInt8](repeating: 0, count: 512))
        }
      },
      StartDamage("the segment bears the name of a late index") {
        let folder = $0.path + "/member/wal/"
        try FileManager.default.moveItem(
          atPath: try $0.lastSegment(),
          toPath: folder + "0000000000000000-00000000ffffffff.wal"
        )
      },
    ] + segments

  /// Damage to a log of five segments.
  private static let segments: [StartDamage] = [
    several("nothing happens to five segments") { _ in },
    several("two old segments were purged") { try $0.remove(Array(try $0.segments().prefix(2))) },
    several("two old segments and all snapshots were purged") {
      try $0.remove(Array(try $0.segments().prefix(2)))
      try $0.remove(try $0.snapshots())
    },
    several("a segment in the middle is gone") { try $0.remove([try $0.segments()[2]]) },
    several("the last segment is gone") { try $0.remove([try $0.lastSegment()]) },
    several("the last segment is random") {
      try $0.edit(try $0.lastSegment()) { bytes in
        var random = SeededGenerator(seed: 1)
        bytes = (0..<9000).map { _ in UInt8.random(in: 0...255, using: &random) }
      }
    },
    several("a segment in the middle is cut short") {
      try $0.editRecords(try $0.segments()[2]) { $0.removeLast($0.count / 2) }
    },
  ]

  private static func several(
    _ name: String,
    _ damage: @escaping @Sendable (DamagedMember) throws -> Void
  ) -> StartDamage {
    StartDamage(name) {
      try $0.split(into: 5)
      try damage($0)
    }
  }
}
