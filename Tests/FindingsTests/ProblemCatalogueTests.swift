import DataDirReading
import Findings
import Foundation
import TestRunning
import TestSupport
import Testing

@Suite(.deadline)
struct ProblemCatalogueTests {
  private let folder = URL(fileURLWithPath: Repository.path("Sources/DataDir/Findings/Problems"))

  @Test func `the catalogue is generated from the tables`() throws {
    var text = """
      // Generated from the tables beside it: REWRITE=1 swift test --filter ProblemCatalogueTests

      extension Problem {
        /// Every problem, in the order of the tables.
        package static let catalogue: [Problem] = [

      """
    for name in try FileManager.default.contentsOfDirectory(atPath: folder.path).sorted() {
      let table = try String(contentsOf: folder.appendingPathComponent(name), encoding: .utf8)
      for row in table.matches(of: /static let (\w+) = Problem\(/) { text += "    .\(row.1),\n" }
    }
    text += "  ]\n}\n"
    let file = folder.appendingPathComponent("Catalogue.swift")
    if ProcessInfo.processInfo.environment["REWRITE"] == "1" {
      try text.write(to: file, atomically: true, encoding: .utf8)
    }
    let isCurrent = try String(contentsOf: file, encoding: .utf8) == text
    #expect(isCurrent, "REWRITE=1 swift test --filter ProblemCatalogueTests")
  }

  @Test func `each problem has a name of its own, in lower case`() {
    let names = Problem.catalogue.map(\.name)
    #expect(names.count >= 150)
    #expect(Set(names).count == names.count)
    #expect(names.filter { $0.wholeMatch(of: /[a-z]+\.[a-z0-9]+(-[a-z0-9]+)*/) == nil } == [])
  }

  @Test func `every id that was released is still there`() {
    let released = ["B": 10, "C": 9, "D": 7, "M": 10, "N": 8, "S": 7, "W": 12]
      .flatMap { family, count in (1...count).map { "\(family)\($0)" } }
    #expect(Set(released).subtracting(Problem.catalogue.map(\.id)) == [])
  }

  @Test func `damage of log or database is never said to have no repair`() {
    for problem in Problem.catalogue where problem.severity > .notice {
      guard !problem.traits.isDisjoint(with: [.spoilsDatabase, .spoilsLog]) else { continue }
      #expect([.safe, .proof].contains(problem.repair), "\(problem)")
    }
  }

  @Test(arguments: Problem.catalogue)
  func `redaction hides the key of any finding, and details that may quote it`(problem: Problem) {
    let finding = Finding(
      problem,
      at: Place(key: Place.Key("/secret")),
      observed: "secret",
      expected: "secret"
    )
    let redacted = Redaction.on.finding(finding)
    #expect(redacted.place.key?.description.contains("secret") == false)
    #expect((redacted.observed == "secret") == (problem.redacts == .key))
    #expect((redacted.expected == "secret") == (problem.redacts == .key))
  }
}
