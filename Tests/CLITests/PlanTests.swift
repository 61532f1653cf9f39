import Foundation
import TestRunning
import TestSupport
import Testing
import ToolDriver

/// The form of the plan; `WholePlanTests` follows plans with real etcd.
@Suite(.deadline)
struct PlanTests {
  private static let three = "cp -R '\(Repository.path("Fixtures/etcd-3.5-three-members"))'/m? ."
  private static let twoAreGone = "\(three) && rm -r m2/member m3/member"

  /// The member that is left has lost an entry and a page, so the most data are of no one moment.
  private static let hasTwoResults =
    twoAreGone + " && printf XX | dd of=$(ls m1/member/wal/*.wal) bs=1 seek=20000 conv=notrunc"
    + " && dd if=/dev/zero of=m1/member/snap/db bs=4096 seek=4 count=1 conv=notrunc"

  private func plan(_ desk: Desk, _ paths: String) throws -> PrintedPlan {
    try PrintedPlan(json: desk.run("assay verify \(paths) -w json").output)
  }

  @Test func `a sound member gets three lines, also as one of three`() throws {
    let run = try Desk(Self.three).run("assay verify m2")
    #expect(run.status == 0 && run.output.split(separator: "\n").count == 3, "\(run)")
  }

  @Test func `the steps for a lost quorum appear only if the others are gone or said to be`() throws
  {
    let desk = try Desk("\(Self.twoAreGone) && rm -r d && mv m1 d && \(zeroMetaPages) && mv d m1")
    let silent = try plan(desk, "m1")
    #expect(!silent.options.flatMap(\.steps).contains { $0.command.contains("--alone") })
    #expect(silent.summary.contains("`assay verify m1 --alone`"), "\(silent.summary)")
    for (paths, count) in [("m1 --alone", 1), ("m1 m2 m3", 3)] {
      let commands = try #require(try plan(desk, paths).options.first).steps.map(\.command)
      #expect(commands.contains { $0.contains(/^assay repair m1 .*--alone/) }, "\(commands)")
      #expect(Set(commands.filter { $0.hasPrefix("assay member replace") }).count == count - 1)
      let last = try #require(commands.last)
      #expect(
        last.hasPrefix("assay member wait --endpoints=")
          && last.split(separator: ",").count == count
      )
      #expect(!commands.contains { $0.contains(/\b(DIR|NEW|NAME|URL|ENDPOINT)\b|\.\.\./) })
    }
  }

  @Test func `text, JSON and page have the same options and commands`() throws {
    let desk = try Desk(Self.hasTwoResults)
    let options = try plan(desk, "m1 m2 m3").options
    let text = PrintedPlan.options(in: try desk.run("assay verify -v m1 m2 m3 --html p").output)
    let page = try desk.run("cat p").output.replacing(/&#(\d+);/) {
      String(UnicodeScalar(UInt8($0.1) ?? 63))
    }
    .replacing("&gt;", with: ">").replacing("&amp;", with: "&")
    #expect(options.count == 2 && text.count == 2)
    for (option, printed) in zip(options, text) {
      let lines = printed.shell.split(separator: "\n").filter { $0.contains(/^  [a-z]/) }
        .map { String($0.dropFirst(2).replacing(" || test $? = 1", with: "")) }
      #expect(lines == option.steps.map(\.command))
      #expect(printed.heading.hasSuffix(option.title) && page.contains(printed.heading))
      #expect(lines.allSatisfy(page.contains))
    }
    #expect(!page.contains("`assay"))
  }

  @Test func `where something is lost, each option has its loss, and one suits Kubernetes`() throws
  {
    let desk = try Desk(Self.hasTwoResults)
    let options = try plan(desk, "m1 m2 m3").options
    #expect(options.allSatisfy { !$0.loses.isEmpty && $0.grade != "whole" })
    #expect(options.map(\.suitsKubernetes) == [false, true])
    #expect(try !desk.run("assay verify m1 m2 m3").output.contains("without --accept-loss"))
  }

  @Test func `no command of a plan or of a finding writes to a named backup`() throws {
    let desk = try Desk(
      "mkdir out && tar -C out -xzf '\(Repository.path("Fixtures/blackout.tar.gz"))'"
    )
    let json = try desk.run("cd out && assay verify a b c backup.db -w json").output
    let commands = json.matches(of: /"command": ?"((?:[^"\\]|\\.)*)"/).map { String($0.1) }
    #expect(commands.contains { $0.hasPrefix("assay repair") }, "\(commands)")
    #expect(!commands.contains { $0.contains(/(save|--output|>) ?backup\.db|repair backup\.db/) })
  }

  @Test func `a member whose replacement was left unfinished is led to its end`() throws {
    let desk = try Desk("\(Self.three) && assay member set-aside m1")
    for paths in ["m1", "m1 m2 m3"] {
      let commands = try plan(desk, paths).options.flatMap(\.steps).map(\.command)
      #expect(
        Set(commands.filter { $0.hasPrefix("assay member replace m1 ") }).count == 1,
        "\(commands)"
      )
    }
  }
}
