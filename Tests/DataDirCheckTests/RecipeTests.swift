import DamageRecipes
import DataDirAdvice
import DataDirCheck
import Environment
import Findings
import TestRunning
import Testing

@Suite(.deadline)
struct RecipeTests {
  @Test(arguments: DamageRecipe.all)
  func `damage is reported, and no other error`(recipe: DamageRecipe) throws {
    let findings = try recipe.findings()
    let named = findings.contains {
      $0.problem == recipe.problem
        && $0.severity == recipe.severity
    }
    #expect(named, "\(findings.map(\.line))")
    // If a whole file was replaced or changed, errors in its contents are expected.
    guard recipe.damagesDirectory, !recipe.problem.id.hasPrefix("D") else { return }
    let others = findings.filter {
      $0.problem.id != recipe.problem.id && $0.severity == .error
    }
    #expect(others.map(\.line) == [])
  }

  @Test(arguments: DamageRecipe.files)
  func `a replaced or changed file is the cause of all other errors`(
    recipe: DamageRecipe
  ) throws {
    let target = recipe.subject == .backup ? DamageRecipe.backupName : ""
    let report = try verified(recipe.files(), target)
    let causes = report.groups.filter { $0.first.severity == .error }
    #expect(causes.map(\.first.problem.id) == [recipe.problem.id], "\(report.lines)")
  }

  @Test func `the image without damage is healthy`() throws {
    let report = try Verifier(InMemoryFileSystem(MemberImage().files()), runner: SerialRunner())
      .verify("")
    #expect(report.findings.map(\.line) == [])
    #expect(report.facts.snapshotIndex == 10)
    #expect(report.facts.clusterID == "c1")
    #expect(report.facts.memberID == "1a")
    #expect(report.facts.etcdVersion == "3.5")
    // Entries are not replayed yet.
    #expect(report.unproven.filter { !$0.contains("C2") } == [])
  }
}

extension DamageRecipe: CustomTestStringConvertible {
  package var testDescription: String { "\(problem.id): \(name)" }

  /// Whether the recipe damages a directory, where no other error may be found.
  fileprivate var damagesDirectory: Bool {
    switch subject {
    case .directory: true
    case .backup: false
    }
  }

  /// The findings of `verify` and, for a backup, of the check of its trailer.
  fileprivate func findings() throws -> [Finding] {
    let fileSystem = InMemoryFileSystem(files())
    let verifier = Verifier(fileSystem, runner: SerialRunner())
    switch subject {
    case .directory: return try verifier.verify("").findings
    case .backup:
      let audit = try BackupAudit(try fileSystem.open(Self.backupName))
      let found = try verifier.verify(Self.backupName).findings
      return found + [audit.finding(at: Self.backupName)].compactMap { $0 }
    }
  }
}

extension Finding {
  /// The finding in one line, for failures.
  var line: String {
    "\(problem.id) \(severity) \(place.file ?? "") \(place.key?.description ?? ""): \(observed) | \(expected)"
  }
}
