internal import EtcdMember
internal import Findings
internal import MemberDriver
internal import TestRunning
internal import Testing

/// The test of "Protocol-Aware Recovery for Consensus-Based Storage", FAST 2018, section 5.1.1.
///
/// Four entries are committed, and no database has them. Each copy of each is intact or corrupt.
@Suite(.deadline)
struct `corrupt entries in every member` {
  enum Harm: CaseIterable {
    case data, length, checksum, zeros
    /// Each copy has another of these.
    case mixed
  }

  enum Past: CaseIterable {
    case oneByOne
    /// No hard state lies between the entries.
    case atOnce
    /// The third entry is of another leader.
    case newLeader
  }

  @Test(arguments: Harm.allCases, Past.allCases)
  func `three members lose no entry of which one copy is intact`(harm: Harm, past: Past) throws {
    let outage = try Outage(memberCount: 3, harm, past)
    let patterns = Sweep.sample(0..<4096, count: 50, isSwept: past == .oneByOne && harm != .mixed)
    #expect(Sweep.faults(in: patterns, outage.check) == [])
  }

  @Test(arguments: Harm.allCases)
  func `five members lose no entry of which one copy is intact`(harm: Harm) throws {
    let outage = try Outage(memberCount: 5, harm, .newLeader)
    // Three in four copies are corrupt, so that some entries have none left.
    let patterns = (1...400).map { ($0 &* 0x9e37_79b9 >> 7 | $0 &* 0x85eb_ca6b >> 9) % (1 << 20) }
    #expect(Sweep.faults(in: Sweep.sample(patterns, count: 20, isSwept: false), outage.check) == [])
  }

  /// Only m3 has the fourth entry, and the three records before it have lost their checksums.
  @Test func `an entry is kept behind any three kinds of damage`() throws {
    let outage = try Outage(memberCount: 3, .mixed, .atOnce)
    let kinds = Harm.allCases.filter { $0 != .mixed }
    let all = kinds.flatMap { one in kinds.flatMap { two in kinds.map { [one, two, $0] } } }
    let cases = [[.zeros, .checksum, .checksum]] + Sweep.sample(all, count: 12)
    let faults = Sweep.faults(in: cases) { harms in
      try outage.check(0b0111_1000_1100) { $0 >= 8 ? harms[$0 - 8] : .data }
    }
    #expect(faults == [])
  }

  private struct Outage {
    let harm: Harm
    let files: Files
    let ledger: [String]
    /// The frames of the four entries in each member.
    let copies: [[Frame]]

    init(memberCount: Int, _ harm: Harm, _ past: Past) throws {
      let members = try RunningMembers(memberCount)
      let before = try members.files()
      for number in past == .atOnce ? [] : [1, 2, 3, 4] {
        if number == 3, past == .newLeader { try members.group.moveLeadership() }
        members.put(number...number)
      }
      if past == .atOnce { members.put(1...4, atOnce: true) }
      // A last record that is zeroed leaves no trace.
      if harm == .zeros || harm == .mixed { members.put(5...5) }
      let files = try members.files().withDatabases(of: before)
      (self.harm, self.files, ledger) = (harm, files, members.ledger)
      copies = (1...memberCount).map { number in
        Array(Frame.all(of: "m\(number)", in: files).filter { $0.key != nil }.prefix(4))
      }
      try require(ledger.count >= 4 && copies.allSatisfy { $0.count == 4 }, "a put has failed")
    }

    /// Each bit of the pattern tells whether one copy is corrupt.
    func check(_ pattern: Int) throws {
      try check(pattern) { bit in
        harm == .mixed ? Harm.allCases[(bit + pattern / 7 + bit * pattern / 5) % 4] : harm
      }
    }

    func check(_ pattern: Int, harmOfCopy: (_ bit: Int) -> Harm) throws {
      var damaged = files
      for (bit, frame) in copies.joined().enumerated() where pattern >> bit & 1 == 1 {
        let start = frame.range.lowerBound
        switch harmOfCopy(bit) {
        case .data: damaged[frame.path]?[start + 60] ^= 1
        case .length: damaged[frame.path]?[start] ^= 1 << (pattern % 8)
        case .checksum: damaged[frame.path]?[start + 11] ^= 1 << (pattern % 8)
        case .zeros, .mixed:
          damaged[frame.path]?.replaceSubrange(frame.range, with: frame.range.map { _ in 0 })
        }
      }
      let firstLost = (0..<4).first { entry in
        copies.indices.allSatisfy { pattern >> (4 * $0 + entry) & 1 == 1 }
      }
      let person = try Operator(damaged, memberCount: copies.count)
      guard let firstLost else { return try person.requireAllMembersServe(ledger) }
      try require(person.grade == .earlier && person.revision == Int64(firstLost) + 1, person.text)
      let members = try person.follow()
      let served = try members.served(by: members.group.leader ?? 0)
      try require(served.keys == Array(ledger.prefix(firstLost)), "\(served): \(person.text)")
      try require(
        served.revision > ledger.count + 1,
        "revision \(served.revision) is given out again"
      )
    }
  }
}

extension MemberGroup {
  fileprivate func moveLeadership() throws {
    guard let leader, let id = follower.flatMap({ members[$0]?.id }) else { return }
    _ = try ask(leader, .moveLeader(id))
  }
}
