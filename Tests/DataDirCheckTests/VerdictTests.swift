import AssayKit
import BoltFormat
import ByteCoding
import DamageRecipes
import DataDirCheck
import Environment
import EtcdMessages
import FileImages
internal import Findings
internal import ProtoWire
import SchemaFormat
import SnapFormat
import TestRunning
import Testing

/// Tests the advice for directories like those that real servers left.
@Suite(.deadline)
struct VerdictTests {
  /// A single member whose database lacks the last entries of its log.
  private static let slow: EtcdDirectory = {
    var directory = EtcdDirectory(.sample())
    directory.appendUnapplied(9)
    return directory
  }()

  /// The files of ``slow`` with a changed segment.
  private func files(_ change: (inout [UInt8]) -> Void) -> [String: [UInt8]] {
    var files = Self.slow.files
    change(&files[EtcdDirectory.segmentPath, default: []])
    return files
  }

  /// Offset after the last record of a segment.
  private func end(_ segment: [UInt8]) -> Int { (segment.lastIndex { $0 != 0 } ?? 0) + 1 }

  @Test(arguments: [30, 100, 250])
  func `a truncated WAL is never called safe`(byteCount: Int) throws {
    let truncated = files { $0.removeLast($0.count - end($0) + byteCount) }
    let report = try advised(truncated)
    let cut = try #require(report.findings.first { $0.problem.id == "W8" }, "\(report.lines)")
    #expect(cut.problem == .truncated && cut.severity == .error)
    #expect(try advice(truncated).first(where: \.isRepair)?.lossText != nil)
    #expect(!report.start.contains { $0.outcome == .servesAll })
  }

  @Test func `a log is begun anew after the database, and what that loses is named`() throws {
    let later = files { $0[end($0) - 300] ^= 1 }
    let cut = try advice(later)
    #expect(
      cut.map(\.command.text) == [
        "assay member wait /", "assay repair / --in-place --accept-loss",
      ]
    )
    #expect(cut.last?.lossText?.hasPrefix("entr") == true, "\(cut)")
    let earlier = files { $0[2000] ^= 1 }
    let whole = try advice(earlier)
    #expect(
      whole.map(\.command.text) == ["assay member wait /", "assay repair / --in-place"]
    )
  }

  /// Servers compare the checksum of a record before they look at its type.
  @Test func `a record with a wrong checksum and an unknown type fails by its checksum`() throws {
    let record: [UInt8] = [4, 0, 0, 0, 0, 0, 0, 0x84, 0x08, 9, 0x10, 5, 0, 0, 0, 0]
    let files = files { segment in
      let start = (end(segment) + 7) / 8 * 8
      segment.replaceSubrange(start..<start + record.count, with: record)
    }
    let start = try #require(try verified(files, "").start.first { $0.minor == "3.5" })
    #expect(start.outcome == .refuses("walpb: crc mismatch"))
  }

  @Test func `a segment with a wrong name is made up for by a new log`() throws {
    let name = "member/wal/0000000000000000-0000000000000005.wal"
    var files = Self.slow.files
    files[name] = files.removeValue(forKey: EtcdDirectory.segmentPath)
    let report = try advised(files, "")
    let steps = try advice(files).map(\.command.text)
    #expect(steps == ["assay member wait /", "assay repair / --in-place"], "\(report.lines)")
  }

  @Test func `a 3-6 member is recognized before its database has the version`() throws {
    var image = MemberImage()
    image.agree(on: "3.6.0")
    image.rollBackDatabase(to: 10)
    image.set("cluster", ClusterKey.clusterVersion.rawValue, Array("3.5.0".utf8))
    let report = try verified(image.files(), "")
    #expect(report.facts.etcdVersion == "3.6")
    #expect(report.count(.error) == 0, "\(report.lines)")
  }

  @Test func `a 3-6 member is recognized after its log has lost the cluster version`() throws {
    var image = MemberImage()
    image.agree(on: "3.6.0")
    image.set("cluster", ClusterKey.clusterVersion.rawValue, Array("3.6.0".utf8))
    image.records = image.records.map { record in
      guard case .entry(var entry) = record, entry.index == 5 else { return record }
      entry.data = nil
      return .entry(entry)
    }
    let report = try verified(image.files(), "")
    #expect(report.facts.etcdVersion == "3.6")
    #expect(report.count(.error) == 0, "\(report.lines)")
  }

  /// The cluster version goes down first; what a start reads says 3.6 until the next snapshot.
  @Test(arguments: [["3.6.0", "3.5.0"], ["3.5.0"]])
  func `a 3-6 member that is being downgraded is one of 3-6`(logged: [String]) throws {
    var image = MemberImage()
    if logged.count == 1 { image.agree(on: "3.6.0") }
    for version in logged {
      let request = V2Request.with {
        ($0.id, $0.method, $0.path, $0.val) = (7, "PUT", V2Path.version, version)
      }
      let data = request.encoded(as: .gogo)
      image.records.append(.entry(Entry(term: 2, index: image.nextIndex, data: data)))
    }
    let last = image.nextIndex - 1
    image.records.append(.state(HardState(term: 2, vote: 0x1a, commit: last)))
    image.set("meta", MetaKey.consistentIndex.rawValue, bigEndian(last))
    image.set("meta", MetaKey.storageVersion.rawValue, Array("3.6.0".utf8))
    let report = try verified(image.files(), "")
    #expect(report.facts.etcdVersion == "3.6")
    #expect(report.count(.error) == 0, "\(report.lines)")
  }

  /// A server of 3.8 takes some seconds to migrate its database after the cluster version is down.
  @Test func `a member that has yet to migrate for a downgrade has no error`() throws {
    var image = MemberImage()
    image.agree(on: "3.7.0")
    let downgrade = DowngradeRecord(targetVersion: "3.7.0", enabled: true)
    image.set("cluster", ClusterKey.downgrade.rawValue, downgrade.encoded)
    image.set("meta", MetaKey.storageVersion.rawValue, Array("3.8.0".utf8))
    let report = try verified(image.files(), "")
    #expect(report.start.last { $0.minor == "3.7" }?.severity == .error, "\(report.lines)")
    #expect(report.count(.error) == 0, "\(report.lines)")
  }

  /// A server commits its database with a delay; until then it has only empty buckets.
  @Test(arguments: ["3.4", "3.5", "3.6", "3.7", "3.8"])
  func `a database that was never committed does not hide the version`(version: String) throws {
    let directory = EtcdDirectory(.sample(), version: version + ".0")
    let buckets = EtcdBucket.allCases.map { BoltImage.Bucket($0.rawValue) }
    let database = BoltImage(buckets: buckets).encoded()
    let report = try verified(directory.files(database: database), "")
    #expect(report.facts.etcdVersion == version)
    #expect(report.findings.isEmpty, "\(report.lines)")
    #expect(report.start.last { $0.minor == version }?.outcome == .servesAll)
  }

  @Test(arguments: DamageRecipe.all.filter { $0.problem == .copiedMember })
  func `a copy by etcd's tools starts with the flag that it needs`(recipe: DamageRecipe) throws {
    let report = try advised(recipe.files(), "")
    let own = try #require(report.start.first { $0.minor == "3.5" })
    #expect(own.outcome == .servesAll)
    #expect(own.assumptions == [.forcedNewCluster])
    #expect(report.groups.map(\.first.problem.title) == [recipe.problem.title], "\(report.lines)")
    #expect(
      try advice(recipe.files()).map { $0.command.text.hasSuffix(" --force-new-cluster") } == [true]
    )
  }

  @Test func `a server with a NOSPACE alarm is not predicted to serve everything`() throws {
    let recipe = try #require(DamageRecipe.all.first { $0.name == "the database is full" })
    let report = try verified(recipe.files(), "")
    let own = try #require(report.start.first { $0.minor == "3.5" })
    #expect(own.outcome == .refusesWrites(.noSpace))
    #expect(report.count(.error) == 0)
  }

  @Test func `only a torn tail is said to cost nothing after a power cut`() throws {
    #expect(try advice(files { $0[end($0) - 300] ^= 1 }).contains { !$0.losses.isEmpty })
  }

  @Test func `only a NOSPACE alarm is answered by making space`() throws {
    let alarms = DamageRecipe.all.filter { $0.problem.traits.contains(.isAlarm) }
    let answered = try alarms.filter { try advice($0.files()).contains { $0.purpose == .disarm } }
    #expect(alarms.count > 1 && Set(answered.map(\.problem)) == [.noSpaceAlarm])
  }

  @Test func `a backup that lost only free pages at its end is filled up`() throws {
    var image = EtcdImage(.sample())
    image.zeroPageCount = 8
    let whole = BackupTrailer.sealed(image.encoded)
    let files = ["backup.db": Array(whole.dropLast(32 + 700))]
    let report = try advised(files, "backup.db")
    #expect(report.groups.filter { $0.first.severity == .error }.count == 1, "\(report.lines)")
    let commands = try advice(files, "backup.db").map(\.command.text)
    #expect(commands.contains("truncate -s \(whole.count - 32) backup.db.whole"), "\(report.lines)")
  }

  @Test func `a damaged row is the cause of the finding about its old copy`() throws {
    var image = EtcdImage(.sample())
    let row = image.rows.remove(at: image.rows.count - 5)
    var key = row.at.encoded
    key[8] = UInt8(ascii: "-")
    image.strayPairs = [(key, row.encodedValue)]
    image.unreachedRows = [[row]]
    let errors = try verified(image.encoded).groups.filter { $0.first.severity == .error }
    #expect(errors.map(\.first.problem.id) == ["M1"])
    #expect(errors[0].consequences.contains { $0.problem.id == "B8" })
  }

  @Test func `rows that only the database has give way to the log only as a named loss`() throws {
    var history = StoreHistory.sample()
    for number in 0..<80 { history.put("/lost/\(number)") }
    var directory = EtcdDirectory(.sample())
    directory.image.rows = history.rows
    let report = try advised(directory.files, "")
    #expect(report.count(.error) > 0)
    for step in try advice(directory.files) where step.purposeText.contains("from the WAL") {
      let named = Set(step.losses.flatMap(\.keys))
      #expect((0..<80).allSatisfy { named.contains(Array("/lost/\($0)".utf8)) })
      #expect(step.command.text.hasSuffix(" --accept-loss"))
    }
  }

  @Test func `rows of entries after the consistent index are mended without a loss`() throws {
    var image = MemberImage()
    image.set("meta", MetaKey.consistentIndex.rawValue, bigEndian(9))
    let group = try #require(try advised(image.files(), "/", replays: true).groups.first)
    #expect(group.first.problem == .indexBehindRows)
    let steps = try advice(image.files(), "/", replays: true)
    #expect(
      steps.map(\.command.text) == ["assay member wait /", "assay repair / --in-place"]
    )
    #expect(steps.allSatisfy { $0.lossText == nil })
  }

  @Test func `a torn first write of the database is set aside, and a cut later one is not`() throws
  {
    let new = (0...1).flatMap(newMetaPage)
    let steps = try advice(["d/member/snap/db": new], "d")
    #expect(steps.dropFirst().map(\.purpose) == [.setEmptyAside, .allowFirstStart])
    let used = Array(EtcdImage(.sample()).encoded.prefix(8192))
    let others = try advice(["d/member/snap/db": used], "d")
    #expect(!others.contains { $0.purpose.setsAside })
  }

  /// A meta page as bolt writes it into a new file.
  private func newMetaPage(_ number: Int) -> [UInt8] {
    func little(_ value: Int, _ count: Int) -> [UInt8] {
      (0..<count).map { UInt8(truncatingIfNeeded: value >> (8 * $0)) }
    }
    let fields = [(0xED0C_DAED, 4), (2, 4), (4096, 4), (0, 4), (3, 8), (0, 8), (2, 8), (4, 8)]
    let meta = (fields + [(number, 8)]).flatMap(little)
    let sum = meta.reduce(UInt64(0xcbf2_9ce4_8422_2325)) { ($0 ^ UInt64($1)) &* 0x100_0000_01b3 }
    let page = little(number, 8) + little(4, 8) + meta + little(Int(truncatingIfNeeded: sum), 8)
    return page + [UInt8](repeating: 0, count: 4096 - page.count)
  }

  @Test func `a term that holds the consistent index back is deleted`() throws {
    var image = MemberImage()
    let restore = WALSnapshot(index: 3, term: 1, confState: MemberImage.confState)
    image.records[3] = .state(HardState(term: 1, vote: 0x1a, commit: 3))
    image.records.insert(.snapshot(restore), at: 4)
    image.rollBackDatabase(to: 10)
    image.set("meta", MetaKey.term.rawValue, bigEndian(9))
    let report = try verified(image.files(), "")
    let finding = try #require(report.findings.first { $0.severity == .error }, "\(report.lines)")
    #expect(finding.problem == .termLeftover)
    #expect(report.count(.error) == 1, "\(report.lines)")
  }
}
