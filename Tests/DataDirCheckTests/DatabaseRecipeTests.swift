import DamageRecipes
import DataDirCheck
import Environment
import Findings
import SystemIO
import TestRunning
import TestSupport
import Testing

extension DatabaseRecipe: CustomTestStringConvertible {
  package var testDescription: String { name }
}

@Suite(.deadline)
struct DatabaseRecipeTests {
  @Test(arguments: DatabaseRecipe.all)
  func `every recipe has its findings and no others`(_ recipe: DatabaseRecipe) throws {
    let files = recipe.files()
    let report = try verified(files, recipe.target(of: files))
    let found = report.expectations
    #expect(
      report.findings.contains {
        $0.problem == recipe.problem
      },
      "\(report.lines)"
    )
    #expect(found.isSuperset(of: recipe.expected), "\(report.lines)")
    let others = found.subtracting(recipe.expected).filter { other in
      // For every damaged tree, a notice says whether the other meta page leads to an undamaged
      // one.
      !recipe.allowed.contains(other.id) && other != DatabaseRecipe.Expectation("B1", .notice)
    }
    #expect(others.isEmpty, "\(others.sorted()) in\n\(report.lines)")
  }

  @Test func `names of recipes are unique`() {
    let names = DatabaseRecipe.all.map(\.name)
    #expect(Set(names).count == names.count)
  }

  @Test func `every problem of pages and rows has a recipe`() {
    let problems = Problem.catalogue.filter { [.bolt, .mvcc].contains($0.layer) }
    #expect(problems.count > 30)
    // No memory holds a file that is too long; `UnservedMemberTests` makes a sparse one.
    #expect(Set(problems).subtracting(DatabaseRecipe.all.map(\.problem)) == [.fileTooLong])
  }

  @Test func `the sample directory is clean before it is damaged`() throws {
    let report = try verified(EtcdDirectory(.sample(compactedAt: 30)).files, "")
    #expect(report.findings.isEmpty, "\(report.lines)")
  }

  @Test func `a missing trailer is reported for a backup, not for a server's database`()
    throws
  {
    let files = EtcdDirectory(.sample()).files
    let copy = ["backup.db": files[EtcdDirectory.databasePath] ?? []]
    #expect(
      try verified(copy, "backup.db").findings.map(\.problem.title) == [
        "backup has no sha256 trailer"
      ]
    )
    #expect(try verified(files, EtcdDirectory.databasePath).findings.isEmpty)
  }

  @Test func `an unfinished commit is not reported if the log has its entries`() throws {
    let report = try verified(DatabaseRecipe.unfinishedCommit(logged: 3), "")
    #expect(report.findings.isEmpty, "\(report.lines)")
  }
}
