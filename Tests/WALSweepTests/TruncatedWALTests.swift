import DataDirCheck
import EtcdMember
import EtcdMessages
import Findings
import MemberDriver
import ProtoWire
import TestRunning
import Testing

/// A WAL of three segments is cut, as by a copy that broke off.
@Suite(.deadline)
struct `a truncated WAL` {
  /// How far the database has come, beside the last entry that is left.
  enum Database: CaseIterable { case behind, level, ahead }

  struct Cut {
    let segment: Int
    let byteCount: Int
    let database: Database
    /// Whether a server was started on the truncated WAL before `verify` ran.
    let isStarted: Bool
  }

  @Test(arguments: [100, 6_000])
  func `a lone member keeps all that its files have, and names the rest`(valueByteCount: Int) throws
  {
    let life = try Life(memberCount: 1, valueByteCount)
    // A cut before the first election leaves no term that shows the next start.
    let early = life.cuts.filter {
      $0.segment == 0 && $0.byteCount < 300 && $0.isStarted && $0.database == .ahead
    }
    let faults = Sweep.faults(in: Sweep.sample(life.cuts, count: 600) + early) { cut in
      var (files, ledger) = (life.files(after: cut), life.ledger)
      var kept = Set(ledger.prefix(life.keptCount(after: cut)))
      // A server may refuse to start, and then changes nothing.
      if let plain = try? RunningMembers(1, on: files, waves: [["m1"]]), plain.group.leader == 0 {
        if cut.isStarted {
          for number in 801...804 { plain.put(number...number) }
          files = try plain.files()
          ledger += plain.ledger
        }
        kept.formUnion(try plain.served(by: 0).keys)
      }
      let person = try Operator(files, memberCount: 1)
      try require(person.plan.options.count <= 1, "several plans: \(person.text)")
      let served = try person.follow().served(by: 0)
      try require(
        kept.isSubset(of: served.keys),
        "\(kept.subtracting(served.keys)): \(person.text)"
      )
      try require(Set(served.keys).isSubset(of: ledger), "keys that nobody has put: \(person.text)")
      guard served.keys != ledger else { return }
      // After a server has gone on, nothing may be left to repair.
      guard cut.isStarted, person.plan.options.isEmpty else {
        try require(person.verdicts == [.errors] && person.grade != .whole, person.text)
        return try require(served.revision > ledger.count + 1, "a revision is given out again")
      }
      try require(person.verdicts == [.warnings], person.text)
    }
    #expect(faults == [])
  }

  @Test(arguments: [100, 6_000])
  func `one of three members loses nothing`(valueByteCount: Int) throws {
    let life = try Life(memberCount: 3, valueByteCount)
    let faults = Sweep.faults(in: Sweep.sample(life.cuts, count: 200)) { cut in
      var files = life.files(after: cut)
      if cut.isStarted, let plain = try? RunningMembers(3, on: files, waves: [["m1"]]) {
        files.merge(try plain.files()) { $1 }
      }
      let person = try Operator(files, memberCount: 3)
      try require(person.grade == .whole && person.plan.options.count == 1, person.text)
      let members = try person.follow()
      // If the cut removed the metadata record, the plan replaces m1, so it does not run.
      for place in (0..<3).filter({ $0 > 0 || members.group.members[0] != nil }) {
        try require(try members.served(by: place).keys == life.ledger, person.text)
      }
    }
    #expect(faults == [])
  }

  /// Heartbeats put the same values again and again, and the compaction is among the lost entries.
  @Test(arguments: [5, 14, 23] as [Int64])
  func `repeated values and a compaction raise no doubt about the database`(compacted: Int64) throws
  {
    let members = try RunningMembers(1)
    for round in 1...6 {
      for number in [1, 2, 3, 10 + round] { members.put(number...number) }
    }
    _ = try members.group.ask(0, .request(.compaction(.with { $0.revision = compacted })))
    members.group.pass(1_000)
    let (files, keys) = (try members.files(), try members.served(by: 0).keys)
    let faults = Sweep.faults(in: Frame.all(of: "m1", in: files).filter { $0.key != nil }) {
      frame in
      var cut = files
      cut[frame.path] = files[frame.path].map { Array($0.prefix(frame.range.upperBound)) }
      let person = try Operator(cut, memberCount: 1)
      try require(person.grade == .earlier && person.plan.options.count == 1, person.text)
      try require(try person.follow().served(by: 0).keys == keys, person.text)
    }
    #expect(faults == [])
  }

  private struct Life {
    let ledger: [String]
    /// The files after each number of puts.
    private var moments: [Files] = []
    private let frames: [Frame]
    private var last: Files { moments[ledger.count] }

    init(memberCount: Int, _ valueByteCount: Int) throws {
      let members = try RunningMembers(memberCount, segmentByteCount: 6 * (valueByteCount + 150))
      var files = try members.files()
      moments = [files]
      while Frame.all(of: "m1", in: files).count(where: { $0.key != nil && $0.path.contains("02-") }
      ) < 3 {
        members.put(moments.count...moments.count, byteCount: valueByteCount)
        files = try members.files()
        moments.append(files)
      }
      ledger = members.ledger
      frames = Frame.all(of: "m1", in: files)
    }

    /// Every byte of the last records; of the others the start, the header, the data and the padding.
    var cuts: [Cut] {
      let segments = last.segments(of: "m1")
      let places = frames.enumerated().flatMap { position, frame in
        let (start, end) = (frame.range.lowerBound, frame.range.upperBound)
        let some = [start, start + 3, start + 8, start + 10, (start + end) / 2, end - 1, end]
        let ends = frame.range.filter { $0 < start + 200 || $0 >= end - 200 || $0 % 512 < 2 }
        let offsets = position < frames.count - 4 ? some : ends + [end, end + 7, end + 8]
        return offsets.map { (segments.firstIndex(of: frame.path) ?? 0, $0) }
      }
      return places.flatMap { segment, byteCount in
        Database.allCases.flatMap { database in
          [false, true].map {
            Cut(segment: segment, byteCount: byteCount, database: database, isStarted: $0)
          }
        }
      }
    }

    /// Returns the number of puts that the WAL still has.
    private func loggedCount(after cut: Cut) -> Int {
      let path = last.segments(of: "m1")[cut.segment]
      return frames.count {
        $0.key != nil && ($0.path < path || $0.path == path && $0.range.upperBound <= cut.byteCount)
      }
    }

    private func appliedCount(after cut: Cut) -> Int {
      switch cut.database {
      case .behind: loggedCount(after: cut) / 2
      case .level: loggedCount(after: cut)
      case .ahead: min(loggedCount(after: cut) + 2, ledger.count)
      }
    }

    /// Returns the number of puts that the files have in sequence.
    func keptCount(after cut: Cut) -> Int { max(loggedCount(after: cut), appliedCount(after: cut)) }

    func files(after cut: Cut) -> Files {
      let (segments, database) = (last.segments(of: "m1"), "m1/member/snap/db")
      var files = last.filter { !segments[(cut.segment + 1)...].contains($0.key) }
      files[segments[cut.segment]] = files[segments[cut.segment]].map {
        Array($0.prefix(cut.byteCount))
      }
      files[database] = moments[appliedCount(after: cut)][database]
      return files
    }
  }
}
