import ByteCoding
import DamageRecipes
import DataDirAdvice
import DataDirCheck
import DataDirComparison
import Environment
import EtcdMessages
import Findings
import ProtoWire
import SchemaFormat
import TestRunning
import Testing

/// What real servers leave without any damage.
@Suite(.deadline)
struct HealthyMemberTests {
  private func report(_ image: MemberImage) throws -> TargetReport {
    try advised(image.files(), "/")
  }

  private func added(_ id: UInt64, host: Int? = nil, isLearner: Bool = false) -> MemberRecord {
    MemberRecord(id: id, peerURLs: ["http://10.0.1.\(host ?? Int(id)):2380"], isLearner: isLearner)
  }

  /// Stores members that joined the three founders, and commits the log.
  private func store(_ members: [MemberRecord], in image: inout MemberImage) {
    for member in members { image.set(member) }
    let state = ConfState(
      voters: (MemberImage.members + members).filter { !$0.isLearner }.map(\.id).sorted(),
      learners: members.filter(\.isLearner).map(\.id)
    )
    image.set("meta", MetaKey.confState.rawValue, ConfStateRecord.encode(state))
    image.records.append(.state(HardState(term: 2, vote: 0x1a, commit: image.nextIndex - 1)))
  }

  // MARK: Members

  @Test(arguments: [false, true])
  func `a second learner is a member exactly if the database has it`(isAllowed: Bool) throws {
    var image = MemberImage()
    let learners = [added(1, isLearner: true), added(2, isLearner: true)]
    for learner in learners { image.append(.addLearnerNode, learner.id, learner) }
    store(isAllowed ? learners : [learners[0]], in: &image)
    let report = try report(image)
    #expect(report.findings.isEmpty, "\(report.lines)")
    #expect(report.parts?.members.contains { $0.id == 2 } == isAllowed)
  }

  /// Two additions with the same URLs in the same second get the same id.
  @Test func `a member that was removed before the snapshot of 3-8 cannot be added again`() throws {
    var image = MemberImage()
    image.agree(on: "3.8.0")
    image.snapFiles = []
    image.set("cluster", ClusterKey.clusterVersion.rawValue, Array("3.8.0".utf8))
    image.set("meta", MetaKey.storageVersion.rawValue, Array("3.8.0".utf8))
    image.set("members_removed", "5e", Array("removed".utf8))
    image.append(.addLearnerNode, 0x5e, added(0x5e, isLearner: true))
    store([], in: &image)
    let report = try report(image)
    #expect(report.count(.error) == 0, "\(report.lines)")
    #expect(report.parts?.members.map(\.id) == MemberImage.members.map(\.id))
  }

  @Test func `a voter may take the peer URL of a learner that was refused`() throws {
    var image = MemberImage()
    let (learner, voter) = (added(1, isLearner: true), added(3, host: 2))
    image.append(.addLearnerNode, 1, learner)
    image.append(.addLearnerNode, 2, added(2, isLearner: true))
    image.append(.addNode, 3, voter)
    store([learner, voter], in: &image)
    #expect(try report(image).findings.isEmpty)
  }

  @Test func `the lost row of a second learner that raft knows is found`() throws {
    var image = MemberImage()
    let learners = [added(1, isLearner: true), added(2, isLearner: true)]
    for learner in learners { image.append(.addLearnerNode, learner.id, learner) }
    store(learners, in: &image)
    image.remove("members", "2")
    #expect(try report(image).findings.map(\.observed) == ["no member 2"])
  }

  @Test func `a voter whose peer URL is taken does not count for the quorum`() throws {
    var image = MemberImage()
    image.append(.addNode, 1, MemberRecord(id: 1, peerURLs: MemberImage.members[1].peerURLs))
    store([], in: &image)
    let forecast = try #require(try report(image).start.first { $0.minor == "3.5" })
    #expect(forecast.assumptions == [.runningPeers(count: 1, of: 2)])
  }

  @Test func `a learner that an update has stored as a voter is named as etcd's bug`() throws {
    var image = MemberImage()
    image.append(.addLearnerNode, 1, added(1, isLearner: true))
    image.append(.updateNode, 1, added(1, host: 9))
    store([added(1, host: 9, isLearner: true)], in: &image)
    image.set(added(1, host: 9))
    let findings = try report(image).findings
    #expect(findings.map(\.severity) == [.warning])
    #expect(findings.first?.consequence.contains("etcd#21694") == true)
  }

  @Test(arguments: [(2, false), (3, true)])
  func `voters that never started are reported if the quorum needs them`(
    count: Int,
    isReported: Bool
  ) throws {
    var image = MemberImage()
    let voters = (1...count).map { added(UInt64($0)) }
    for voter in voters { image.append(.addNode, voter.id, voter) }
    store(voters, in: &image)
    let findings = try report(image).findings
    #expect(findings.map(\.problem) == (isReported ? [.votersNeverStarted] : []))
    // The other founders may have writes that this member lacks.
    #expect(findings.allSatisfy { $0.steps.isEmpty })
  }

  @Test func `the only voter that has run is told how to go on alone`() throws {
    var image = MemberImage()
    for id in [0x2b, 0x3c] as [UInt64] { image.append(.removeNode, id) }
    image.append(.addNode, 1, added(1))
    store([added(1)], in: &image)
    let finding = try #require(
      try report(image).findings.first { $0.problem == .votersNeverStarted }
    )
    #expect(finding.steps.map(\.purpose) == [.dropAbsentVoters])
  }

  // MARK: Restores

  @Test func `the row of a bumped revision outlives later compactions`() throws {
    var image = MemberImage()
    image.restore()
    let put = KeyValue.with {
      ($0.key, $0.createRevision, $0.modRevision, $0.version) = ([0x6b], 1001, 1001, 1)
    }
    for (main, row) in [(1000, KeyValue()), (1001, put)] as [(Int64, KeyValue)] {
      image.buckets["key"]?[RevisionKey(revision: Revision(main: main)).encoded] =
        row.encoded(as: .gogo)
    }
    for key in [MetaKey.scheduledCompactRev, .finishedCompactRev] {
      image.set("meta", key.rawValue, RevisionKey(revision: Revision(main: 1001)).encoded)
    }
    let report = try report(image)
    #expect(report.findings.isEmpty, "\(report.lines)")
  }

  @Test(arguments: [false, true])
  func `a put after a restore may be missing only if the backup had an alarm`(hasAlarm: Bool) throws
  {
    var image = MemberImage()
    image.restore()
    let put = InternalRaftRequest(.put(.with { $0.key = [0x6b] }), header: .with { $0.id = 1 })
    let index = image.nextIndex
    image.records += [
      .entry(Entry(type: .normal, term: 2, index: index, data: put.encoded(as: .gogo))),
      .state(HardState(term: 2, vote: 0x1a, commit: index)),
    ]
    image.set("meta", MetaKey.consistentIndex.rawValue, bigEndian(index))
    image.set("meta", MetaKey.term.rawValue, bigEndian(2))
    let alarm = AlarmMember.with { ($0.memberID, $0.alarm) = (0x1a, .noSpace) }
    if hasAlarm { image.buckets["alarm"]?[alarm.encoded(as: .gogo)] = [] }
    let problems = try report(image).findings.map(\.problem)
    #expect(problems == [hasAlarm ? .noSpaceAlarm : .lastWritesMissing])
  }

  // MARK: Meaning instead of bytes

  @Test func `founders whose first entries omit fields that are zero have the same log`() throws {
    var directories = MembersRecipe.healthy
    guard case .entry(var entry) = directories[1].image.records[0], let data = entry.data else {
      return #expect(Bool(false), "the WAL begins with an entry")
    }
    let change = try ConfChange(decoding: data.rawSpan)
    entry.data = ConfChange.with { ($0.nodeID, $0.context) = (change.nodeID, change.context) }
      .encoded(as: .google)
    try #require(entry.data != data)
    directories[1].image.records[0] = .entry(entry)
    #expect(try compared(directories).lines == [])
  }

  @Test(arguments: [(Int64(3), true), (600, false)])
  func `members differ in the order of permissions, and in the least TTL alone`(
    ttl: Int64,
    isSame: Bool
  ) throws {
    var directories = MembersRecipe.healthy
    let permissions = ([[0x62], [0x63]] as [[UInt8]]).map { end in
      AuthPermission.with { ($0.key, $0.rangeEnd) = ([0x61], end) }
    }
    for place in directories.indices {
      let role = AuthRole.with {
        ($0.name, $0.keyPermission) = ([0x72], place == 0 ? permissions.reversed() : permissions)
      }
      directories[place].image.set("authRoles", "r", role.encoded(as: .gogo))
      directories[place].image.buckets["lease"]?[bigEndian(7)] =
        Lease.with { ($0.id, $0.ttl) = (7, place == 0 ? ttl : 2) }.encoded(as: .gogo)
    }
    #expect(try compared(directories).lines.isEmpty == isSame)
  }

  @Test func `a role whose name is not UTF-8 is found by its bytes`() throws {
    var image = MemberImage()
    let user = AuthUser.with { ($0.name, $0.roles) = ([0x75], [String(nameBytes: [0xff])]) }
    image.set("authUsers", "u", user.encoded(as: .gogo))
    image.buckets["authRoles"]?[[0xff]] = AuthRole.with { $0.name = [0xff] }.encoded(as: .gogo)
    #expect(try report(image).findings.isEmpty)
  }

  // MARK: An empty database

  @Test(arguments: [false, true])
  func `an empty database is an error only if a snapshot needs it`(hasSnapshots: Bool) throws {
    var image = MemberImage()
    if !hasSnapshots {
      image.snapFiles = []
      image.records.removeAll { if case .snapshot = $0 { true } else { false } }
    }
    let files = InMemoryFileSystem(image.files())
    files.set("member/snap/db", [])
    let report = try Verifier(files, runner: SerialRunner()).verify("/")
    let finding = try #require(report.findings.first { $0.problem == .noDatabase })
    #expect(finding.severity == (hasSnapshots ? .error : .warning))
    #expect(
      report.start.filter { $0.minor == "3.5" }.allSatisfy {
        ($0.outcome == .servesAll) != hasSnapshots
      }
    )
  }
}
