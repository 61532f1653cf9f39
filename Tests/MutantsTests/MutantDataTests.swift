internal import Foundation
internal import LawCatalog
internal import PropertyTesting
import TestRunning
internal import TestSupport
import Testing

/// Keeps `Tests/MutantsTests/Mutants` true to the sources, without building a mutant.
@Suite(.deadline)
struct MutantDataTests {
  private let mutants: [Mutant]

  init() throws { mutants = try Mutant.all() }

  @Test func `the code that a mutant changes occurs exactly once in its file`() throws {
    var sources: [String: String] = [:]
    for mutant in mutants {
      #expect(!mutant.edits.isEmpty, "\(mutant.name) changes nothing")
      for edit in mutant.edits {
        let path = Repository.path(edit.file)
        let source = try sources[edit.file] ?? "\n" + String(contentsOfFile: path, encoding: .utf8)
        sources[edit.file] = source
        let count = source.ranges(of: "\n" + edit.old).count
        #expect(count == 1, "\(mutant.name), in \(edit.file):\n\(edit.old)")
      }
    }
  }

  @Test func `every mutant has a name of its own, a description, and laws that exist`() {
    let laws = Set(LawCatalog.suites.flatMap(\.members).map(\.name))
    #expect(Set(mutants.map(\.name)).count == mutants.count)
    for mutant in mutants {
      #expect(!mutant.bug.isEmpty, "\(mutant.name)")
      #expect(!mutant.laws.isEmpty && laws.isSuperset(of: mutant.laws), "\(mutant.name)")
    }
  }

  @Test func `every core has mutants`() {
    let suites = Set(mutants.map { $0.name.prefix { $0 != " " } })
    let tried = Set(LawCatalog.suites.flatMap(\.members).map { $0.name.prefix { $0 != " " } })
    #expect(tried.subtracting(suites) == ["node", "replay", "revisions", "world"])
  }
}
