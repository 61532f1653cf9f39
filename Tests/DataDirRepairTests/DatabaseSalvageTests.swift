import BoltFormat
import DamageRecipes
import DataDirAdvice
import DataDirCheck
import DataDirReading
import DataDirRepair
import Environment
import FileImages
import Findings
import Histories
import ProofReading
import RepairProof
import SchemaFormat
import TestRunning
import TestSupport
import Testing

/// Laws of salvage, on databases whose pages were damaged at random.
@Suite(.deadline)
struct DatabaseSalvageTests {
  /// The result of one salvage.
  private struct Result {
    var report: JoinedDatabase
    var losses: [DataLoss]
    var rows: [Revision: (key: [UInt8], value: [UInt8])]
    var findings: [Finding]
  }

  private func join(_ files: InMemoryFileSystem) throws -> (JoinedDatabase, RelatedSources) {
    let source = try DirectoryCheck(files, runner: SerialRunner()).run(SalvageWorld.path)
    guard let own = try SourceReader(source, on: files, progress: SilentProgress()) else {
      throw RepairRefusal.indexUnreadable
    }
    let related = try RelatedSources(own, [])
    return (try JoinedDatabase(own, in: related, on: files), related)
  }

  private func salvage(_ bytes: [UInt8]) throws -> Result {
    let files = InMemoryFileSystem([SalvageWorld.path: bytes])
    let (salvage, related) = try join(files)
    try salvage.write(to: "/new", on: files).sync()
    let report = try Verifier(files, runner: SerialRunner()).verify("/new")
    return Result(
      report: salvage,
      losses: try losses(of: salvage, from: related.own),
      rows: try files.salvagedRows("/new"),
      findings: report.findings.filter { $0.severity == .error }
    )
  }

  /// Returns the objections of the proof to a join, without their keys.
  private func losses(of salvage: JoinedDatabase, from own: SourceReader) throws -> [DataLoss] {
    var facts = try SourceFacts(own)
    facts.isOwn = true
    let index = salvage.consistentIndex
    var claim = Claim(RepairResult(consistentIndex: index, lastIndex: index))
    (claim.base, claim.start) = (.database(facts), try salvage.start())
    claim.takeStartAsResult()
    let proof = try Proof(of: claim, in: [facts])
    return Proof.Clause.allCases.flatMap(proof.objections).map { DataLoss($0.kind, $0.subject) }
  }

  /// Checks what must be true of every salvage.
  private func check(_ result: Result, _ world: SalvageWorld, _ comment: Comment) throws {
    let titles = Set(result.findings.map(\.problem.title))
    let accepted: [Problem] = [.rowChain, .changeNumbers, .missingRevisions]
    #expect(titles.isSubset(of: accepted.map(\.title)), comment)
    for (revision, row) in result.rows {
      let former = world.formerRows[revision]
      #expect(row.key == former?.at.encoded, comment)
      // Nothing shows damage in the middle of a long value.
      #expect(world.hasLongValues || row.value == former?.encodedValue, comment)
    }
    let returned = result.rows.keys.filter { world.rows[$0] == nil }
    #expect(returned.count <= result.report.counts.freePages, comment)
    #expect(
      result.rows.count == result.report.counts.own + result.report.counts.freePages,
      comment
    )
    let lost = world.rows.keys.filter { revision in
      revision.main > world.compactRevision && revision.main <= result.report.revision
        && result.rows[revision] == nil
    }
    for revision in lost {
      // Missing changes at the end of a transaction cannot be detected.
      let isSeen = result.rows.keys.contains { $0.main == revision.main && $0 > revision }
      let isPartial = result.rows.keys.contains { $0.main == revision.main }
      guard isSeen || !isPartial else { continue }
      let isListed = result.losses.lostRevisions.contains { $0.contains(revision.main) }
      #expect(isListed, "\(comment): revision \(revision)")
    }
  }

  @Test(arguments: 0..<4)
  func `nothing is lost of an undamaged database`(seed: Int) throws {
    let world = try SalvageWorld(seed: UInt64(seed))
    let result = try salvage(world.bytes)
    try check(result, world, "seed \(seed)")
    #expect(result.rows.count == world.rows.count)
    #expect(result.report.counts.freePages == 0)
    #expect(result.losses == [])
    #expect(result.findings.isEmpty)
  }

  @Test(arguments: 0..<10)
  func `every row of an undamaged leaf is kept`(seed: Int) throws {
    let world = try SalvageWorld(seed: UInt64(seed))
    let leaves = try world.leaves()
    var random = SeededGenerator(seed: UInt64(seed))
    var salvagedCount = 0
    for round in 0..<12 {
      var image = BoltImageEditor(world.bytes, pageByteCount: world.pageByteCount)
      var damaged: Set<Int> = []
      for _ in 0...random.below(6) {
        let page = 2 + random.below(world.pageCount - 2)
        damaged.insert(page)
        let other = PageID(UInt64(2 + random.below(world.pageCount - 2)))
        let contents =
          switch random.below(3) {
          case 0: [UInt8](repeating: 0, count: world.pageByteCount)
          case 1: random.bytes(world.pageByteCount)
          default: Array(image.page(other).prefix(world.pageByteCount))
          }
        image.patch(PageID(UInt64(page)), at: 0, contents)
      }
      let comment: Comment = "seed \(seed), round \(round), pages \(damaged.sorted())"
      let result: Result
      do {
        result = try salvage(image.bytes)
      } catch {
        #expect((error as? RepairRefusal)?.reason.contains("tells which entries") == true, comment)
        continue
      }
      salvagedCount += 1
      try check(result, world, comment)
      for leaf in leaves where damaged.isDisjoint(with: leaf.pages) {
        for revision in leaf.revisions {
          guard let row = world.rows[revision],
            revision.main > world.compactRevision || !row.at.isTombstone
          else { continue }
          // Without the last commit's consistent index, the log has to bring its rows.
          if revision.main > result.report.revision {
            #expect(result.report.consistentIndex < world.consistentIndex, comment)
            continue
          }
          #expect(result.rows[revision] != nil, "\(comment): revision \(revision)")
        }
      }
    }
    #expect(salvagedCount > 0)
  }

  @Test(arguments: 0..<6)
  func `the last commit is found without meta pages`(seed: Int) throws {
    let world = try SalvageWorld(seed: UInt64(seed), pageByteCount: 4096)
    var image = BoltImageEditor(world.bytes, pageByteCount: world.pageByteCount)
    for page in 0..<2 {
      image.patch(PageID(UInt64(page)), at: 0, [UInt8](repeating: 0, count: 4096))
    }
    let result = try salvage(image.bytes)
    try check(result, world, "seed \(seed)")
    #expect(result.rows.count == world.rows.count)
    #expect(result.findings.isEmpty)
  }

  @Test
  func `without the consistent index nothing is written`() throws {
    var image = EtcdImage(StoreHistory.sample())
    image.meta = []
    let files = InMemoryFileSystem([SalvageWorld.path: image.encoded])
    #expect(throws: (any Error).self) { try join(files) }
  }

  @Test(arguments: 0..<4)
  func `random bytes in any place end in a database or an error`(seed: Int) throws {
    let world = try SalvageWorld(seed: UInt64(seed), transactionCount: 60)
    var random = SeededGenerator(seed: UInt64(seed))
    var writtenCount = 0
    for _ in 0..<60 {
      var bytes = world.bytes
      for _ in 0...random.below(30) {
        // Half of the changes are to page headers and element tables.
        let page = random.below(world.pageCount) * world.pageByteCount
        let offset = random.below(random.chance(1, in: 2) ? 64 : world.pageByteCount)
        bytes[page + offset] = UInt8(truncatingIfNeeded: random.next())
      }
      let files = InMemoryFileSystem([SalvageWorld.path: bytes])
      guard let (salvage, _) = try? join(files) else { continue }
      try salvage.write(to: "/new", on: files).sync()
      let report = try DatabaseFile.check("/new", on: files, runner: SerialRunner())
      #expect(report.verdict == .clean)
      writtenCount += 1
    }
    #expect(writtenCount > 0)
  }
}

extension [DataLoss] {
  /// The revisions that are declared lost.
  var lostRevisions: [ClosedRange<Int64>] {
    flatMap {
      if case .revisions(let ranges) = $0.subject { ranges } else { [ClosedRange<Int64>]() }
    }
  }
}
