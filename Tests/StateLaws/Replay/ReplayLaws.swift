import Applying
import BoltFormat
import ByteCoding
import DataDirAdvice
import DataDirCheck
internal import DataDirReading
import Environment
import EtcdMessages
import Findings
import MVCCStore
package import PropertyTesting
import ProtoWire
import Replay
import SchemaFormat
import WALFormat

/// Laws of replaying a data directory.
package enum ReplayLaws {
  /// Returns the law that a replay confirms a sound database and finds every flipped bit.
  package static func rows() -> Law {
    Law(
      "rows are proven by the log that made them, and no flipped bit escapes",
      cases: 150,
      reaching: ["a row was changed", "a compaction is under way"]
    ) { choices in
      var directory = try MadeDirectory(choices)
      let healthy = try directory.replay()
      try choices.hold(healthy.findings(in: nil).isEmpty, "\(healthy)")
      try choices.hold(
        healthy.rows.proven == directory.rows.count,
        "\(healthy.rows) of \(directory.rows.count)"
      )
      guard !directory.rows.isEmpty else { return }
      let row = choices.element(of: directory.rows)
      guard try directory.flipBit(of: row, choices) else {
        return try choices.hold(
          try directory.verify().findings.contains { $0.problem == .rowDecode },
          "a flipped bit in row \(row.at) is not found"
        )
      }
      let damaged = try directory.replay()
      choices.note("\(damaged)")
      choices.sometimes("a row was changed")
      try choices.equal(damaged.rows.different, 1, "rows that differ")
      try choices.equal(damaged.differences.first?.revision, row.at, "the row")
      try choices.hold(damaged.differences.first?.index != nil, "the entry is not named")
    }
  }
}

/// A data directory of a member that applied a random log.
private struct MadeDirectory {
  private static let database = "member/snap/db"

  private var files: [String: [UInt8]]
  /// Rows of the bucket `key`.
  private(set) var rows: [ScannedRow] = []

  init(_ choices: Choices) throws {
    let patch = choices.element(of: [1, 18, 33])
    let rules = ApplyRules(SemanticVersion(major: 3, minor: 5, patch: patch))
    let settings = ApplySettings(choices)
    choices.note("3.5.\(patch), \(settings)")
    let member = try ApplyMember(rules, settings)
    var writer = LogWriter(
      choices.swarm([.keys, .leases, .compaction, .alarms, .auth, .conf, .empty])
    )
    var segment = SegmentEncoder(
      firstOf: MemberMetadata(nodeID: 1, clusterID: 9).encoded(as: .gogo)
    )
    var last: MadeEntry?
    try choices.steps(1...24) { _ in
      let entry = writer.next(choices, member.machine)
      choices.note("\(entry)")
      _ = try member.apply(entry)
      if choices.chance(2, in: 3) { try member.machine.finishCompactions() }
      segment.append(.entry, data: entry.whole.encoded(as: .gogo))
      last = entry
    }
    choices.sometimes("a compaction is under way", if: member.machine.store.isCompacting)
    try member.machine.commit()
    // A vote in term 1 is the mark of a restored member: the first election is that of term 2.
    let state = HardState(term: max(last?.term ?? 2, 2), vote: 1, commit: last?.index ?? 0)
    segment.append(.state, data: state.encoded(as: .gogo))
    files = [
      "member/wal/\(SegmentName(sequence: 0, firstIndex: 0).fileName)":
        segment.preallocated(to: segment.bytes.count + 4096),
      Self.database: member.files.files["db"] ?? [],
    ]
    var reader = RowReader(try open())
    rows = try reader.reduce(into: [], SerialRunner(), progress: SilentProgress()) { rows, row, _ in
      rows.append(row)
    }
  }

  private func open() throws -> DatabaseFile {
    try DatabaseFile(try InMemoryFileSystem(files).open(Self.database), name: "db")
  }

  /// Checks the files, without a replay.
  func verify() throws -> TargetReport {
    try Verifier(InMemoryFileSystem(files), runner: SerialRunner()).verify("/")
  }

  /// Replays the log and compares the database with the result.
  func replay() throws -> ReplayReport {
    guard let parts = try verify().parts else { throw Falsified("no directory") }
    return try Replayer(InMemoryFileSystem(files)).replay(parts, path: "/").report
  }

  /// Flips a bit in the value of a row.
  ///
  /// - Returns: Whether the value can still be decoded.
  mutating func flipBit(of row: ScannedRow, _ choices: Choices) throws -> Bool {
    let database = try open()
    var damage: [BoltDamage] = []
    let browser = try BoltBrowser(file: database.file, path: database.name)
    let page = try browser.load(PageID(row.page), damage: &damage)?.bytes ?? []
    // The bucket may be stored inline in its parent's page, so search for the key; its value
    // follows.
    let key = row.at.encoded
    let start = page.indices.first { page[$0...].starts(with: key) } ?? 0
    let value = start + key.count..<start + row.byteCount
    let place = choices.int(in: value.lowerBound...value.upperBound - 1)
    let bit = UInt8(choices.int(in: 0...7))
    choices.note("bit \(bit) of byte \(place - value.lowerBound) of row \(row.at) is flipped")
    files[Self.database]?[Int(row.page) * database.pageByteCount + place] ^= 1 << bit
    var bytes = page
    bytes[place] ^= 1 << bit
    do {
      _ = try KeyValueView(decoding: bytes.rawSpan.extracting(value))
      return true
    } catch {
      return false
    }
  }
}

extension MadeEntry {
  /// The entry as it is stored in the log.
  fileprivate var whole: Entry {
    Entry(type: type, term: term, index: index, data: data.isEmpty ? nil : data)
  }
}
