import AssayKit
import Foundation
import Synchronization
import TestRunning
import Testing
import ToolDriver

/// What `AssayKit` offers besides a verification and a plain repair.
@Suite(.deadline)
struct LibraryTests {
  @Test func `progress is reported, and never passes its total`() throws {
    let (desk, seen) = (try Desk(large: "true"), Log<Assay.Progress>())
    var options = Assay.Options()
    options.progress = { seen.add($0) }
    #expect(try Assay(options: options).verify([desk.scratch.path("d")]).isSound)
    #expect(seen.all.contains { $0.total > 0 && $0.done == $0.total })
    #expect(seen.all.allSatisfy { $0.total == 0 || $0.done <= $0.total })
  }

  @Test func `a folder stands for its newest backup, which is held to the limits`() throws {
    let desk = try Desk(
      "mkdir all && cp backup.db all/a.db && cp backup.db all/b.db"
        + " && touch -d @2000 all/a.db && touch -d @1000 all/b.db"
    )
    var options = VerifyOptions()
    options.limits.ageSecondsMax = 3_600
    let result = try Assay().verify([desk.scratch.path("all")], options: options)
    #expect(result.targets.map(\.path) == [desk.scratch.path("all/a.db")])
    #expect(result.targets.first?.writtenSeconds == 2_000)
    #expect(result.exceededLimits?.map(\.kind) == [.age])
    #expect(try result.briefText == desk.run("assay verify \"$PWD/all/a.db\"").output)
  }

  @Test func `the reading of rows or records that is canceled says so`() throws {
    let desk = try Desk("true")
    var options = Assay.Options()
    options.isCanceled = { true }
    let (assay, path) = (Assay(options: options), desk.scratch.path("d"))
    let ofRows = #expect(throws: AssayError.self) { try assay.forEachRow(at: path) { _ in true } }
    let ofLog = #expect(throws: AssayError.self) {
      try assay.forEachRecord(inLogAt: path) { _ in true }
    }
    #expect(ofRows?.isCanceled == true && ofLog?.isCanceled == true)
  }

  @Test func `a repair that is canceled at any time throws, and leaves nothing behind`() throws {
    let desk = try Desk(large: "\(zeroMetaPages) && cp -a d before")
    let (names, output) = (try desk.names(), desk.scratch.path("new"))
    var canceledCount = 0
    for limit in sequence(first: 0, next: { $0 * 3 + 1 }) {
      let asked = Log<Bool>()
      var options = Assay.Options()
      options.isCanceled = { asked.add(true) > limit }
      do throws(AssayError) {
        try Assay(options: options).planRepair(of: desk.scratch.path("d")).write(to: output)
        break
      } catch {
        try #require(error.isCanceled, "\(error)")
        canceledCount += 1
      }
      #expect(try desk.names() == names)
    }
    #expect(try canceledCount > 3 && desk.run("diff -r d before && assay verify new").status == 0)
  }

  @Test func `a repair to a revision names the later revisions as its loss`() throws {
    let desk = try Desk(large: "true")
    var options = RepairOptions()
    options.point = .revision(6_400)
    let repair = try Assay().planRepair([desk.scratch.path("d")], options: options)
    #expect(repair.losses.contains { $0.revisions.first?.lowerBound == 6_401 && !$0.keys.isEmpty })
    #expect(throws: AssayError.self) { try repair.write(to: desk.scratch.path("new")) }
    try repair.write(to: desk.scratch.path("new"), acceptsLoss: true)
    let values = try ["new", "d --revision 6400"].map {
      try desk.run("assay export \($0) --prefix /")
    }
    #expect(values[0].status == 0 && values[0].output == values[1].output)
  }

  @Test func `a member that goes on alone has no other member`() throws {
    let hosts = try Hosts()
    var options = RepairOptions()
    options.goesOnAlone = true
    let repair = try Assay().planRepair([hosts.scratch.path("m2")], options: options)
    try repair.write(to: hosts.scratch.path("new"), acceptsLoss: true)
    let members = try ["m2", "new"].map {
      try hosts.run("assay bolt keys \($0)/member/snap/db members").output.split(separator: "\n")
    }
    #expect(members[0].count == 3 && members[1] == ["9a62aa48d22ad2ec"])
  }
}

/// Collects values from any thread.
private final class Log<Value: Sendable>: Sendable {
  private let values = Mutex<[Value]>([])

  var all: [Value] { values.withLock { $0 } }

  /// Adds a value, and returns how many there are.
  @discardableResult
  func add(_ value: Value) -> Int {
    values.withLock { values in
      values.append(value)
      return values.count
    }
  }
}
