import AssayKit
import ByteCoding
import DamageRecipes
import DataDirCheck
import DataDirComparison
import EtcdMessages
import Findings
import TestRunning
import Testing

/// Members between which only the operator can choose, and members that have what no other has.
@Suite(.deadline)
struct MixedHistoryTests {
  private static let orders = [["m1", "m2", "m3"], ["m3", "m1", "m2"], ["m2", "m3", "m1"]]

  /// Checks that m3 stands beside the others with some keys, and that no step chooses.
  private func checkUndecided(_ directories: [MembersRecipe.Directory], keys: [String]) throws {
    for order in Self.orders {
      let recovery = try recovered(MembersRecipe.files(of: directories), order)
      let report = try #require(recovery.comparison)
      #expect(report.isUndecided && recovery.plan.isConflict, "\(order)")
      #expect(Set(report.histories.map { $0.paths.sorted() }) == [["m1", "m2"], ["m3"]])
      #expect(report.histories.first { $0.paths == ["m3"] }?.ownKeys == keys.map { Array($0.utf8) })
      #expect(recovery.plan.steps == [])
      #expect(recovery.plan.summary.contains("`assay repair m3 "))

      let lines = report.lines(ReportForm())
      #expect(keys.allSatisfy { key in lines.contains { $0.hasSuffix("  " + key) } })
    }
  }

  @Test func `a majority does not choose between logs that conflict`() throws {
    var directories = MembersRecipe.healthy
    directories[2].image.replacePut(at: 11, value: "another")
    try checkUndecided(directories, keys: ["key-7"])
  }

  @Test func `a minority that alone has committed entries is shown with their keys`() throws {
    var directories = MembersRecipe.healthy
    for place in 0...1 { directories[place].image.rollBack(to: 10) }
    try checkUndecided(directories, keys: ["key-7", "key-8"])
  }

  @Test func `the WAL shows the keys of a history whose database is lost`() throws {
    var directories = MembersRecipe.healthy
    for place in 0...1 { directories[place].image.rollBack(to: 10) }
    let files = MembersRecipe.files(of: directories).filter {
      !$0.key.hasSuffix("m3/member/snap/db")
    }
    let histories = try #require(recovered(files, Self.orders[0]).comparison).histories
    #expect(histories.map(\.ownKeys) == [[], ["key-7", "key-8"].map { Array($0.utf8) }])
  }

  @Test(arguments: [["m1", "m2"], ["m2", "m1"]])
  func `of two members that differ, the one with a sector of zeros is named`(order: [String]) throws
  {
    var directories = MembersRecipe.healthy
    for (place, byte) in [(0, 0), (1, 120)] as [(Int, UInt8)] {
      directories[place].image.replacePut(at: 6, value: [1] + repeatElement(byte, count: 600))
      directories[place].image.purge(before: 10)
    }
    let report = try #require(recovered(MembersRecipe.files(of: directories), order).comparison)
    #expect(report.findings.filter { $0.problem == .rowsDiffer }.map(\.place.file) == ["m1"])
  }

  @Test func `a member of another cluster is not replaced while it has keys of its own`() throws {
    var directories = MembersRecipe.healthy
    directories[2].image.metadata = MemberMetadata(nodeID: 0x3c, clusterID: 0xc2)
    let plan = try recovered(MembersRecipe.files(of: directories), Self.orders[0]).plan
    #expect(Self.orders[0].map(plan.fate) == [.kept, .kept, .replaced])
    directories[2].image.replacePut(at: 12, value: "another")
    try checkUndecided(directories, keys: ["key-8"])
  }

  @Test func `a log that cannot give a database is never the best member`() throws {
    var directories = MembersRecipe.healthy
    for place in 1...2 {
      for revision: Int64 in 9...40 { directories[place].image.addRow(revision) }
    }
    let files = MembersRecipe.files(of: directories).filter { !$0.key.hasPrefix("m1/member/snap") }
    let recovery = try recovered(files, ["m1", "m2", "m3"])
    #expect(recovery.comparison?.bestPath != "m1")
    let asides = recovery.plan.steps.filter { $0.command.allWords.contains("set-aside") }
    #expect(!asides.isEmpty && asides.allSatisfy { $0.lossText != nil })
  }

  @Test func `a member with rows that no entry has made is not set aside without a loss`() throws {
    var directories = MembersRecipe.healthy
    for revision: Int64 in 9...40 { directories[2].image.addRow(revision) }
    let files = MembersRecipe.files(of: directories)
    let plan = try recovered(files, Self.orders[0], plans: false).plan
    let aside = try #require(plan.steps.first { $0.purpose.setsAside })
    #expect(aside.directory == "m3")
    #expect(Set(aside.losses.flatMap(\.keys)) == Set((9...40).map { Array("again-\($0)".utf8) }))
    for replays in [false, true] {
      let steps = try advice(files, "m3", replays: replays)
      #expect(steps.allSatisfy { !$0.purpose.setsAside || $0.lossText != nil })
    }
  }
}
