import EtcdMember
import Findings
import MemberDriver
import TestRunning
import Testing

/// Zeroes one to four consecutive WAL records of a single member, before any put is applied.
@Suite(.deadline)
struct `zeroed records in a WAL` {
  @Test(arguments: [false, true])
  func `each intact put is served or listed, and the grade has the served revision`(atOnce: Bool)
    throws
  {
    let members = try RunningMembers(1)
    let before = try members.files()
    for first in stride(from: 1, through: 10, by: 3) {
      if atOnce { members.put(first...first + 2, byteCount: 600, atOnce: true) }
      for number in first...first + 2 where !atOnce { members.put(number...number, byteCount: 600) }
    }
    let files = try members.files().withDatabases(of: before)
    let frames = Array(Frame.all(of: "m1", in: files).drop { $0.key == nil })
    // Zeros that reach the end of the WAL leave no trace.
    let runs = frames.indices.flatMap { first in (1...4).map { first..<first + $0 } }
      .filter { $0.upperBound < frames.count }
    let faults = Sweep.faults(in: Sweep.sample(runs, count: 100)) { run in
      let bytes = frames[run].reduce(frames[run.lowerBound].range) {
        $0.lowerBound..<$1.range.upperBound
      }
      var damaged = files
      damaged[frames[0].path]?.replaceSubrange(bytes, with: repeatElement(0, count: bytes.count))
      let person = try Operator(damaged, memberCount: 1)
      let served = try person.follow().served(by: 0).keys
      let intact = frames.filter { !$0.range.overlaps(bytes) }.compactMap(\.key)
      let lost = Set(intact).subtracting(served).sorted()
      try require(person.listedKeys == lost, "\(person.listedKeys) are listed, \(lost) are lost")
      try require(
        person.grade != .earlier || person.revision == Int64(served.count + 1),
        "\(served.count) keys are served: \(person.text)"
      )
    }
    #expect(faults == [])
  }
}
