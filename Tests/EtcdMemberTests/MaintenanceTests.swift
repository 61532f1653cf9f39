internal import Applying
internal import BackendStore
internal import Environment
internal import EtcdMember
internal import EtcdMessages
internal import MVCCStore
internal import MemberDriver
internal import ProtoWire
internal import SchemaFormat
import TestRunning
internal import Testing

@Suite(.deadline)
struct MaintenanceTests {
  @Test func `a physical compaction is answered when its rows are gone`() throws {
    let lone = try LoneMember(in: InMemoryFileSystem(), "") { $0.compactionRowCount = 2 }
    for number in 0..<20 { try lone.put("k", "\(number)") }
    let logical = lone.send(.request(.compaction(.with { $0.revision = 10 })))
    #expect(try lone.answer(to: logical)?.get() != nil)
    let physical = lone.send(
      .request(.compaction(.with { ($0.revision, $0.physical) = (21, true) }))
    )
    for _ in 0..<100 where try lone.member.machine.backend.rows(in: .key).count > 1 {
      #expect(lone.answer(to: physical) == nil)
      lone.pass(10)
    }
    lone.pass(20)
    #expect(try lone.answer(to: physical)?.get().header.revision == 21)
  }

  @Test func `the first step of a compaction does not wait for a timer`() throws {
    let lone = try LoneMember(in: InMemoryFileSystem(), "")
    for number in 0..<20 { try lone.put("k", "\(number)") }
    _ = lone.send(.request(.compaction(.with { $0.revision = 21 })))
    #expect(try lone.member.machine.backend.rows(in: .key).count == 1)
  }

  @Test func `a member goes on if its disk is too full for a defragmentation`() throws {
    let files = InMemoryFileSystem()
    let lone = try LoneMember(in: files, "")
    files.fail(.create, with: .failed(path: "db.tmp", operation: "create", reason: "no space"))
    let error = #expect(throws: ClientError.self) { try lone.ask(.defragment) }
    #expect(error?.message.contains("no space") == true)
    try lone.put("k", "v")
    #expect(try lone.ask(.defragment) == .done)
  }

  @Test func `a member stops at the first error of its log`() throws {
    let files = InMemoryFileSystem()
    let lone = try LoneMember(in: files, "")
    files.fail(.sync, with: .failed(path: "wal", operation: "sync", reason: "input/output error"))
    #expect(throws: ClientError.self) { try lone.put("k", "v") }
    #expect(lone.member.end?.message.contains("input/output error") == true)
  }

  @Test(arguments: [true, false])
  func `a member does not start on a database that is missing or older than its snapshot`(
    isMissing: Bool
  ) throws {
    let files = InMemoryFileSystem()
    let lone = try LoneMember(in: files, "") { $0.snapshotCount = 10 }
    let old = files.files["member/snap/db"]
    for number in 0..<30 { try lone.put("k", "\(number)") }
    try lone.member.stop()
    var left = files.files
    left["member/snap/db"] = isMissing ? nil : old
    let error = #expect(throws: MemberError.self) {
      try LoneMember(in: InMemoryFileSystem(left), "")
    }
    #expect(error?.message.hasPrefix("failed to find database snapshot file") == true)
  }

  @Test(arguments: [6, 7])
  func `since 3.7 a member starts without its snapshot files`(minor: Int) throws {
    func start(_ files: InMemoryFileSystem) throws -> LoneMember {
      try LoneMember(in: files, "") {
        $0.release = SemanticVersion(major: 3, minor: minor)
        ($0.snapshotCount, $0.segmentByteCount, $0.keptSegmentCount) = (10, 1 << 10, 1)
      }
    }
    let files = InMemoryFileSystem()
    let lone = try start(files)
    for number in 0..<100 { try lone.put("k", "\(number)") }
    lone.pass(6_000)
    try lone.member.stop()
    let again = try? start(InMemoryFileSystem(files.files.filter { !$0.key.hasSuffix(".snap") }))
    try again?.put("k", "v")
    #expect(again?.member.machine.revision == (minor == 7 ? 102 : nil))
  }

  @Test func `a snapshot is reported every 30 seconds until it ends`() throws {
    let lone = try LoneMember(in: InMemoryFileSystem(), "")
    let snapshot = try lone.member.beginSnapshot()
    lone.pass(70_000)
    try snapshot.end()
    lone.pass(70_000)
    let times = lone.events.compactMap {
      if case .slowTransfer(snapshot.byteCount, let time) = $0 { time } else { nil }
    }
    #expect(times == [30_000, 60_000])
  }
}
