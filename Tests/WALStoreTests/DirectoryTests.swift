import ByteCoding
import DamageRecipes
import DataDirAdvice
import DataDirCheck
import Environment
import EtcdMessages
import Findings
import ProtoWire
import SnapFormat
import SnapStore
import TestRunning
import TestSupport
import Testing
import WALFormat
import WALStore

/// Writes a whole data directory as a server does, and lets the checkers judge it.
@Suite(.deadline)
struct DirectoryTests {
  /// Findings from a severity on, and releases that would not serve everything.
  ///
  /// 3.4 is older than the directory. 3.5.5 and 3.5.6 refuse some torn writes of their own.
  private static func faults(
    _ files: InMemoryFileSystem,
    from severity: Severity = .warning
  ) throws -> [String] {
    // A full segment is told from a truncated one by etcd's size, and these are smaller.
    var all = files.files
    let last = all.keys.filter { $0.hasSuffix(".wal") }.max()
    for (path, bytes) in all where path == last || path.hasSuffix(".wal.broken") {
      guard bytes.count >= WrittenMember.options.segmentByteCount else { continue }
      all[path] = bytes + [UInt8](repeating: 0, count: 8192)
    }
    let report = try Verifier(InMemoryFileSystem(all), runner: SerialRunner()).verify("")
    let findings = report.findings.filter { $0.severity >= severity }
    let starts = report.start.filter { start in
      start.minor != "3.4" && start.release != "3.5.5 to 3.5.6" && start.outcome != .servesAll
    }
    return findings.map { "\($0.problem.id) \($0.problem.title): \($0.observed)" }
      + starts.map { "\($0.release): \($0.outcome)" }
  }

  @Test func `a directory written by the engines is that of the format's encoders`() throws {
    let member = try WrittenMember()
    #expect(member.files.files == WrittenMember.image.files())
    let faults = try Self.faults(member.files)
    #expect(faults == [], "\(faults)")
  }

  @Test func `committed entries count although the record of their snapshot follows them`() throws {
    let stage = try Stage()
    let entry = Entry(term: 1, index: 6, data: [1])
    try stage.log.save(HardState(term: 1, vote: 0x1a, commit: 6), [entry])
    var snapshot = WALSnapshot(index: 5, term: 1)
    snapshot.confState = ConfState(voters: [0x1a])
    try stage.log.save(snapshot)
    try stage.log.sync()
    #expect(try WAL.read(stage.path, after: snapshot, in: stage.files).entries.map(\.index) == [6])
  }

  /// `kind` decides which unsynced writes survive the crash: all, none, or a random choice.
  @Test(arguments: 0..<(triesAllCases ? 8 : 3))
  func `after a crash at any write, etcd would start on the directory, and so do we`(
    kind: Int
  ) throws {
    let first = MemberImage.lastIndex + 1
    for changeCount in 1... {
      let member = try WrittenMember()
      member.files.losePower(at: changeCount)
      var savedIndex = first - 1
      var isCutOff = false
      do {
        for index in first..<first + 8 {
          try member.put(index, byteCount: index % 3 == 0 ? 5000 : 40)
          savedIndex = index
          if index == first + 2 { try member.save(snapshotAt: first - 1) }
          if index == first + 5 {
            member.log.release(to: first - 1)
            try WAL.purge("member/wal", keeping: 1, in: member.files)
            try member.snapshotter.purge(keeping: 1)
          }
        }
      } catch {
        isCutOff = true
      }
      var random = SeededGenerator(seed: UInt64(kind * 1000 + changeCount))
      member.files.crash { question in
        switch kind {
        case 0: 0
        case 1: question.answerCount - 1
        default: random.below(question.answerCount)
        }
      }
      // The warnings are about torn writes, which the next start cuts off.
      let left = try Self.faults(member.files, from: .error)
      try #require(left == [], "change \(changeCount): \(left)")
      try Self.start(member.files, savedIndex: savedIndex)
      let started = try Self.faults(member.files)
      try #require(started == [], "change \(changeCount), started: \(started)")
      if !isCutOff { return }
    }
  }

  /// Starts as a server does, and saves one more entry.
  private static func start(_ files: InMemoryFileSystem, savedIndex: UInt64) throws {
    let snapshotter = Snapshotter("member/snap", in: files)
    try snapshotter.removeLeftovers()
    let records = try WAL.validSnapshots("member/wal", in: files)
    let snapshot = try #require(try snapshotter.load(matching: records))
    let metadata = snapshot.metadata
    #expect(metadata.index == records.last?.index)
    let (log, contents) = try WAL.open(
      "member/wal",
      after: WALSnapshot(index: metadata.index, term: metadata.term),
      in: files,
      WrittenMember.options
    )
    #expect(contents.hasSnapshot && log.lastIndex >= savedIndex)
    #expect(contents.entries.map(\.index) == Array(metadata.index + 1..<log.lastIndex + 1))
    try log.save(nil, [Entry(term: 2, index: log.lastIndex + 1, data: nil)])
    try log.close()
  }
}
