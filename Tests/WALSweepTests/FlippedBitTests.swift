import Findings
import MemberDriver
import TestRunning
import Testing

/// Each bit of a short WAL is flipped, and each of the first zeros after it.
@Suite(.deadline)
struct `a flipped bit in a WAL` {
  @Test(arguments: [false, true])
  func `a lone member loses nothing but an entry that only this record has`(isApplied: Bool) throws
  {
    let life = try Life(memberCount: 1, isApplied: isApplied)
    let faults = Sweep.faults(in: Sweep.sample(life.bits, count: 800) + life.typeBits) { bit in
      let person = try Operator(life.files(flipping: bit), memberCount: 1)
      let frame = life.unapplied.firstIndex { $0.isEntry && $0.range.contains(bit / 8) }
      guard let frame, person.grade != .whole else {
        return try person.requireAllMembersServe(life.ledger)
      }
      let served = try person.follow().served(by: 0).keys
      try require(served == life.unapplied[..<frame].compactMap(\.key), "\(served): \(person.text)")
    }
    #expect(faults == [])
  }

  @Test func `one of three members loses nothing`() throws {
    let life = try Life(memberCount: 3, isApplied: false)
    let faults = Sweep.faults(in: Sweep.sample(life.bits, count: 300)) { bit in
      let person = try Operator(life.files(flipping: bit), memberCount: 3)
      try require(person.grade == .whole, person.text)
      let members = try person.follow()
      try require(try members.served(by: 1).keys == life.ledger, person.text)
      guard members.group.members[0] != nil else { return }
      try require(try members.served(by: 0).keys == life.ledger, person.text)
    }
    #expect(faults == [])
  }

  private struct Life {
    let ledger: [String]
    let bits: Range<Int>
    /// The bits that make another kind of a record; no checksum covers them.
    let typeBits: [Int]
    /// The records that were written after the last commit of the database.
    let unapplied: [Frame]
    private let files: Files

    /// The first member is restarted between the puts, so the WAL has several terms.
    init(memberCount: Int, isApplied: Bool) throws {
      let members = try RunningMembers(memberCount)
      let before = try members.files()
      members.put(1...2, byteCount: 10)
      try members.group.stop(0)
      try members.group.start(0)
      members.group.pass(10_000)
      members.put(3...4, byteCount: 10)
      let after = try members.files()
      let frames = Frame.all(of: "m1", in: after)
      files = isApplied ? after : after.withDatabases(of: before)
      ledger = members.ledger
      typeBits = frames.flatMap { frame in (0..<3).map { 8 * (frame.range.lowerBound + 9) + $0 } }
      bits = 0..<8 * ((frames.last?.range.upperBound ?? 0) + 16)
      unapplied = isApplied ? [] : Array(frames.dropFirst(Frame.all(of: "m1", in: before).count))
    }

    func files(flipping bit: Int) -> Files {
      var damaged = files
      damaged[files.segments(of: "m1")[0]]?[bit / 8] ^= 1 << (bit % 8)
      return damaged
    }
  }
}
