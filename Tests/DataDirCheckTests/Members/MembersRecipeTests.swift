import AssayKit
import DamageRecipes
import DataDirCheck
import DataDirComparison
import Environment
import Findings
import SystemIO
import TestRunning
import TestSupport
import Testing

extension MembersRecipe: CustomTestStringConvertible {
  package var testDescription: String { "\(problem.id): \(name)" }
}

/// Verifies directories in memory, and compares them.
func compared(_ directories: [MembersRecipe.Directory]) throws -> MembersReport {
  try compared(MembersRecipe.files(of: directories), directories.map(\.path))
}

/// Verifies paths in memory, and compares them.
func compared(_ files: [String: [UInt8]], _ paths: [String]) throws -> MembersReport {
  try #require(try recovered(files, paths).comparison)
}

extension MembersReport {
  /// The path that is ranked first; nil if that cannot be used.
  var bestPath: String? {
    sources.first.flatMap { $0.isUsable && !isUndecided ? members[$0.position].path : nil }
  }

  /// Findings as lines, for failure messages.
  var lines: [String] { findings.map(\.line) }
}

@Suite(.deadline)
struct MembersRecipeTests {
  @Test(arguments: MembersRecipe.all)
  func `damage is reported for the directory that has it`(recipe: MembersRecipe) throws {
    let report = try compared(recipe.directories)
    let found = report.findings.filter { $0.problem.title == recipe.problem.title }
    #expect(found.map(\.place.file) == [recipe.place], "\(report.lines)")
    let others = report.findings.filter {
      $0.problem.title != recipe.problem.title && $0.severity == .error
    }
    #expect(others.map(\.line) == [])
  }

  @Test func `every problem has a recipe`() {
    let problems = Problem.catalogue.filter { $0.layer == .members }
    #expect(problems.count >= 10)
    #expect(Set(problems) == Set(MembersRecipe.all.map(\.problem)))
  }

  @Test func `members that have applied the same log are the same`() throws {
    let report = try compared(MembersRecipe.healthy)
    #expect(report.lines == [])
    #expect(report.logMatching == "the same up to entry 12")
    #expect(report.commonRevision == 8)
    #expect(report.firstDivergence == nil)
    #expect(report.bestPath == "m1")
    #expect(
      try recovered(MembersRecipe.files(of: MembersRecipe.healthy), ["m1", "m2", "m3"]).plan.changes
        == []
    )
  }

  /// A Lease object of Kubernetes, with the time of its last renewal.
  private func kubernetesLease(renewedAt second: UInt8) -> [UInt8] {
    func field(_ number: UInt8, _ bytes: [UInt8]) -> [UInt8] {
      [number << 3 | 2, UInt8(bytes.count)] + bytes
    }
    let typeMeta =
      field(1, Array("coordination.k8s.io/v1".utf8)) + field(2, Array("Lease".utf8))
    let spec = field(1, Array("holder".utf8)) + field(4, [0x08, second])
    let lease = field(1, field(1, Array("scheduler".utf8))) + field(2, spec)
    return Array("k8s\0".utf8) + field(1, typeMeta) + field(2, lease)
  }

  @Test func `a loss has a time if the log has Lease objects of Kubernetes`() throws {
    var directories = MembersRecipe.healthy
    for place in directories.indices {
      for index in UInt64(6)...12 where index != 10 {
        let lease = kubernetesLease(renewedAt: UInt8(index * 10))
        directories[place].image.replacePut(at: index, value: lease)
      }
    }
    directories[2].image.rollBack(to: 10)
    let report = try compared(directories)
    let source = try #require(report.sources.first { $0.position == 2 })
    #expect(source.lostEntryCount == 2)
    // The last renewal in the log of member 3 is entry 9.
    #expect(source.lostSeconds == 30)
    #expect(report.sources.first?.lostSeconds == nil)
  }

  /// Every state of a member that stopped while the others continued.
  @Test(arguments: 5...MemberImage.lastIndex, 5...MemberImage.lastIndex)
  func `a member that is behind is not reported`(logEnd: UInt64, databaseEnd: UInt64) throws {
    guard databaseEnd <= logEnd else { return }
    var directories = MembersRecipe.healthy
    directories[2].image.rollBack(to: logEnd)
    directories[2].image.rollBackDatabase(to: databaseEnd)
    let report = try compared(directories)
    #expect(report.lines == [])
    #expect(report.bestPath == "m1")
  }
}
