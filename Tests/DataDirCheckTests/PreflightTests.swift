import DamageRecipes
import DataDirAdvice
import DataDirCheck
import Findings
import TestRunning
import Testing

@Suite(.deadline)
struct PreflightTests {
  private func preflight(_ report: TargetReport, to release: String) throws -> Preflight? {
    Preflight(report, to: try #require(TargetRelease(release)))
  }

  @Test(arguments: UpgradeRecipe.all)
  func `every obstacle is named, and nothing else`(recipe: UpgradeRecipe) throws {
    let result = try #require(try preflight(verified(recipe.image.files(), ""), to: recipe.target))
    #expect(result.obstacles.map { "\($0.id) \($0.severity)" } == recipe.expected)
    let uncited = result.obstacles.filter(\.references.isEmpty).map(\.id)
    #expect(Set(uncited).isSubset(of: ["skipped-release", "invalid-names", "damage"]))
  }

  @Test func `a directory is ready exactly if its forecast is good`() throws {
    let directories =
      UpgradeRecipe.all.map { ($0.description, $0.image.files()) }
      + DamageRecipe.all.filter { $0.subject == .directory }.map { ($0.name, $0.files()) }
    for (name, files) in directories {
      let report = try verified(files, "")
      for release in ["3.4.23", "3.4", "3.5.1", "3.5", "3.6", "3.7"] {
        let result = try #require(try preflight(report, to: release))
        #expect(result.isReady == (result.start.last?.outcome == .servesAll), "\(name): \(release)")
      }
    }
  }

  @Test func `a member that already runs 3-6 with two learners is healthy`() throws {
    var image = MemberImage(aloneUnder: "3.6")
    image.addLearners([2, 3], promotes: false)
    let report = try verified(image.files(), "")
    #expect(report.findings.isEmpty)
    #expect(report.relevantStart.map(\.assumptions) == [[.maxLearners(2)]])
  }

  @Test func `a database alone has no preflight`() throws {
    let report = try verified(["db": MemberImage().database()], "db")
    #expect(try preflight(report, to: "3.6") == nil)
  }

  @Test func `the default target follows the oldest member`() throws {
    let reports = try ["3.5", "3.4"].map { try verified(MemberImage(aloneUnder: $0).files(), "") }
    #expect(TargetRelease(after: reports) == TargetRelease("v3.5"))
  }

  @Test(arguments: ["", "3", "3.3", "3.8", "4.5", "3.5.", "3.5.x", "3.5.-1", "3.5.1.1"])
  func `a release without forecasts is no target`(text: String) {
    #expect(TargetRelease(text) == nil)
  }
}
