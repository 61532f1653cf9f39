import DamageRecipes
import DataDirAdvice
import DataDirCheck
import DataDirReading
import Environment
import EtcdMessages
import Findings
import ProtoWire
import SystemIO
import TestRunning
import TestSupport
import Testing
import WALFormat

@Suite(.deadline)
struct WALScanTests {
  private func scan(
    _ files: [String: [UInt8]],
    consistentIndex: UInt64? = nil
  ) throws -> WALReport {
    var tree: [String: [UInt8]] = [:]
    for (path, bytes) in files { tree["/demo/" + path] = bytes }
    return try WALScan(
      fileSystem: InMemoryFileSystem(tree),
      directory: "/demo/member/wal",
      displayPrefix: "member/wal",
      consistentIndex: consistentIndex
    ).run()
  }

  private func findings(of recipe: LogRecipe) throws -> [Finding] {
    let report = try scan(recipe.make(), consistentIndex: recipe.consistentIndex)
    let found = report.findings + [report.segmentFinding()].compactMap { $0 }
    guard !found.contains(where: { $0.severity == .error }),
      let cut = Truncation.finding(of: report)
    else { return found }
    return found.filter { $0.severity != .notice } + [cut]
  }

  @Test func `a healthy log has its contents and no finding`() throws {
    let report = try scan(LogBuilder.sound.files(), consistentIndex: 7)
    #expect(report.findings.map(\.problem.id) == [])
    #expect(report.isWhole)
    #expect(report.tail == .clean)
    #expect(report.firstIndex == 1)
    #expect(report.lastIndex == 9)
    #expect(report.hardState?.commit == 9)
    #expect(report.termRuns == [TermRun(firstIndex: 1, term: 2)])
    #expect(report.snapshots.map(\.snapshot.index) == [0, 4])
    #expect(report.metadata?.nodeID == 0x1122)
    #expect(report.mutationCount == 6)
    #expect(report.segments.map(\.entryIndexes) == [1...3, 4...6, 7...9])
  }

  @Test func `an entry with index 0 does not take the place of a later request`() throws {
    var log = LogBuilder.sound
    let next = log.nextIndex
    for index in [0, next] {
      log.nextIndex = index
      log.propose(.compaction(CompactionRequest.with { $0.revision = 2 }))
    }
    #expect(try scan(log.files()).keptEntries.last?.index == next)
  }

  @Test(arguments: WALRecipes.all)
  func `one damaged place makes one finding, that of its recipe`(
    recipe: LogRecipe
  ) throws {
    let findings = try findings(of: recipe)
    #expect(findings.map(\.problem.id) == [recipe.findingID], "\(findings)")
    #expect(findings.map(\.severity.rawValue) == [recipe.severity], "\(findings)")
  }

  @Test(arguments: [2, 3])
  func `a snapshot of another term overwrites the puts after it`(term: UInt64) throws {
    var log = LogBuilder()
    log.join()
    for _ in 0..<4 { log.proposePut(byteCount: 1) }
    log.term = term
    log.snapshot(at: 3)
    log.state(commit: 3)
    #expect(try scan(log.files(), consistentIndex: 3).hasOverwrites == (term == 3))
  }

  @Test func `the recipes produce every id of the log`() {
    #expect(Set(WALRecipes.all.map(\.findingID)) == Set((1...11).map { "W\($0)" }))
  }

  @Test func `every problem that the log alone shows has a recipe`() throws {
    let problems = Problem.catalogue.filter { $0.layer == .wal }
    let found = try WALRecipes.all.flatMap { try findings(of: $0) }.map(\.problem)
    let inDirectory = try self.problems(ofCutLogCommitting: 2) + self.problems(ofFullSegment: false)
    let others: Set<Problem> = [
      .snapshotFileMissing, .noVoter, .ranOnTruncatedLog, .segmentOfOtherFormat,
    ]
    #expect(Set(problems).subtracting(found + inDirectory) == others)
  }

  /// Verifies a log beside a `.broken` copy that has three more entries, and commits some of them.
  private func problems(ofCutLogCommitting count: Int) throws -> [Problem] {
    var log = LogBuilder()
    log.join()
    log.put()
    var files = log.files()
    for _ in 0..<count { log.put() }
    for _ in count..<3 { log.proposePut(byteCount: 1) }
    files[log.path(0) + ".broken"] = log.files()[log.path(0)]
    let disk = InMemoryFileSystem(Dictionary(uniqueKeysWithValues: files.map { ("d/" + $0, $1) }))
    return try Verifier(disk, runner: SerialRunner()).verify("d").findings.map(\.problem)
  }

  @Test(arguments: 0...3)
  func `entries that were cut off are reported only if one was committed`(count: Int) throws {
    #expect(try problems(ofCutLogCommitting: count).contains(.entriesCutOff) == (count > 0))
  }

  /// Verifies a log whose first segment has reached the size at which etcd begins another.
  private func problems(ofFullSegment isFollowed: Bool) throws -> [Problem] {
    var log = LogBuilder()
    log.join()
    for _ in 0..<64 { log.put(byteCount: 1_000_000) }
    if isFollowed { log.cut() }
    let files = log.files().map { ("d/" + $0, $1) }
    let disk = InMemoryFileSystem(Dictionary(uniqueKeysWithValues: files))
    return try Verifier(disk, runner: SerialRunner()).verify("d").findings.map(\.problem)
  }

  @Test func `a full segment is no sign of loss if another follows`() throws {
    #expect(try !problems(ofFullSegment: true).contains(.truncated))
  }

  @Test func `a purged log starts at a later segment`() throws {
    let log = LogBuilder.sound
    var files = log.files()
    files[log.path(0)] = nil
    let report = try scan(files)
    #expect(report.findings.map(\.problem.id) == [])
    #expect(report.firstIndex == 4)
  }

  @Test func `a new leader may overwrite uncommitted entries`() throws {
    var log = LogBuilder.sound
    log.entry()
    log.entry()
    log.nextIndex -= 2
    log.term = 4
    log.put()
    let report = try scan(log.files())
    #expect(report.findings.map(\.problem.id) == [])
    #expect(report.lastIndex == 10)
    #expect(report.term(at: 10) == 4)
  }

  /// Raft §5.4.2, Figure 8: an entry of an older term replaces one of a newer term.
  @Test func `an entry of an older term may replace one of a newer term under a third leader`()
    throws
  {
    var log = LogBuilder.sound
    log.term = 3
    log.entry()
    log.nextIndex -= 1
    log.term = 2
    log.entry()
    log.term = 4
    log.state(commit: 9)
    #expect(try scan(log.files()).findings.map(\.problem.id) == [])
  }

  @Test func `after a received snapshot, a new run of entries begins`() throws {
    var log = LogBuilder.sound
    log.snapshot(at: 100)
    log.state(commit: 100)
    log.nextIndex = 101
    log.put()
    log.cut()
    log.put()
    let report = try scan(log.files())
    #expect(report.findings.map(\.problem.id) == [])
    #expect(report.firstIndex == 101)
    #expect(report.lastIndex == 102)
    #expect(report.term(at: 9) == nil)
  }

  @Test func `only the first findings of one kind are listed, and the rest is counted`() throws {
    var log = LogBuilder()
    for _ in 0..<50 {
      log.entry(data: [0x22, 0x7f, 1])
    }
    let findings = try scan(log.files()).findings
    #expect(findings.count == FindingCollector.listedCountMax + 1)
    #expect(findings.last?.observed.hasPrefix("30 more of W9") == true)
  }

  @Test func `findings that were counted in several batches add up`() {
    let finding = Finding(.rowChain, at: Place(), observed: "a row", expected: "another")
    var (all, batch) = (FindingCollector(), FindingCollector())
    batch.add(contentsOf: Array(repeating: finding, count: 1_000))
    for _ in 0..<2 { all.add(contentsOf: batch) }
    #expect(all.findings.map(\.count).reduce(0, +) == 2_000)
    #expect(all.findings.last?.observed == "1980 more of M3; the last: a row")
  }

  @Test func `any cut of the last segment is an error, and none is a torn tail`() throws {
    let log = LogBuilder.sound
    let whole = log.current.bytes
    for byteCount in stride(from: 0, through: whole.count, by: 7) {
      var files = log.files()
      files[log.lastPath] = Array(whole.prefix(byteCount))
      let findings = try findings(of: LogRecipe("W8", "error", "cut") { [files] in files })
      #expect(findings.map(\.severity) == [.error], "cut at \(byteCount)")
      #expect(findings.allSatisfy { $0.problem.id == "W8" }, "cut at \(byteCount)")
    }
  }

  /// etcd begins the next segment only when it finds this one full, at its next write.
  @Test(arguments: [false, true])
  func `the write that uses the reserve up is no sign of a missing segment`(goesOn: Bool) throws {
    var log = LogBuilder()
    log.join()
    while log.current.bytes.count < 63_900_000 { log.put(byteCount: 99_000) }
    log.proposePut(byteCount: 110_000)
    if goesOn { log.state(commit: log.nextIndex - 1) }
    let isCut = Truncation.finding(of: try scan(log.files())) != nil
    #expect(isCut == goesOn)
  }

  @Test func `any flipped bit makes one finding`() throws {
    let log = LogBuilder.sound
    let path = log.path(1)
    let count = log.segments[1].encoder.bytes.count
    for offset in 0..<count {
      var files = log.files()
      files[path]?[offset] ^= 1 << UInt8(offset % 8)
      let findings = try scan(files).findings
      #expect(
        findings.count == 1,
        "flip at \(offset): \(findings.map { "\($0.problem.id) \($0.problem.title) \($0.place)" })"
      )
    }
  }
}
