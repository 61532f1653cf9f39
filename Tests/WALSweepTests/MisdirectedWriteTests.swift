import EtcdMember
import Findings
import MemberDriver
import TestRunning
import Testing

/// Writes each sector of a short WAL over each other sector; the databases have none of the puts.
@Suite(.deadline)
struct `a misdirected write in a WAL` {
  @Test func `a lone member serves or lists each key that can be read`() throws {
    let life = try Life(memberCount: 1)
    let faults = Sweep.faults(in: Sweep.sample(life.writes, count: 300)) { write in
      let person = try Operator(life.files(after: write), memberCount: 1)
      let served = try person.follow().served(by: 0).keys
      let unnamed = life.readableKeys(after: write).subtracting(served + person.listedKeys)
      try require(unnamed.isEmpty, "\(unnamed.sorted()) not named: \(person.text)")
      try require(person.grade != .whole || served == life.ledger, "\(served): \(person.text)")
    }
    #expect(faults == [])
  }

  @Test func `one of three members loses nothing, and gets no replaced entry back`() throws {
    let life = try Life(memberCount: 3)
    let faults = Sweep.faults(in: Sweep.sample(life.writes, count: 150)) { write in
      let person = try Operator(life.files(after: write), memberCount: 3)
      try require(person.grade == .whole, person.text)
      let members = try person.follow()
      for place in 0..<3 where members.group.members[place] != nil {
        let served = try members.served(by: place).keys
        try require(served == life.ledger, "m\(place + 1) serves \(served): \(person.text)")
      }
    }
    #expect(faults == [])
  }

  private struct Write {
    let from: Int
    let to: Int
    /// Whether the right sector was written, too.
    let isCopy: Bool

    var source: Range<Int> { 512 * from..<512 * (from + 1) }
    var target: Range<Int> { 512 * to..<512 * (to + 1) }
  }

  private struct Life {
    let ledger: [String]
    let writes: [Write]
    private let frames: [Frame]
    private let files: Files

    /// Restarts the leader between the puts; in a cluster, its uncommitted entries are overwritten.
    init(memberCount: Int) throws {
      let members = try RunningMembers(memberCount)
      let (before, leader) = (try members.files(), members.group.leader ?? 0)
      for number in 1...15 { members.put(number...number, byteCount: 40) }
      if memberCount > 1 { members.propose(90...97, byteCount: 40) }
      try members.group.stop(leader)
      members.group.pass(10_000)
      if memberCount > 1 { members.put(16...19, byteCount: 40) }
      try members.group.start(leader)
      members.group.pass(10_000)
      for number in 20...35 { members.put(number...number, byteCount: 40) }
      files = try members.files().withDatabases(of: before)
      (ledger, frames) = (members.ledger, Frame.all(of: "m\(leader + 1)", in: files))
      try require(memberCount == 1 || frames.contains { $0.key == "/k/197" }, "none was replaced")
      // Skip the first sectors, which have the membership. Never move the last: no file shows that loss.
      let first = (frames.first { $0.key != nil }?.range.lowerBound ?? 0) / 512 + 1
      let last = (frames.last { $0.key != nil }?.range.lowerBound ?? 0) / 512
      writes = (first..<last).flatMap { from in
        (first...last + 3).filter { $0 != from }.flatMap { to in
          [true, false].map { Write(from: from, to: to, isCopy: $0) }
        }
      }
    }

    func files(after write: Write) -> Files {
      var (damaged, bytes) = (files, files[frames[0].path] ?? [])
      bytes.replaceSubrange(write.target, with: Array(bytes[write.source]))
      if !write.isCopy { bytes.replaceSubrange(write.source, with: write.source.map { _ in 0 }) }
      damaged[frames[0].path] = bytes
      return damaged
    }

    /// Returns the keys whose record is intact, at its own place or in the misdirected sector.
    func readableKeys(after write: Write) -> Set<String> {
      let intact = frames.filter { frame in
        frame.range.clamped(to: write.source) == frame.range
          || !frame.range.overlaps(write.target)
            && (write.isCopy || !frame.range.overlaps(write.source))
      }
      return Set(intact.compactMap(\.key))
    }
  }
}
