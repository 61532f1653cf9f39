import Foundation
import TestRunning
import TestSupport
import Testing

/// The laws draw every call that changes a store, and the tests run every law.
@Suite(.deadline)
struct LawCoverageTests {
  /// The files of each type by the beginning of their paths, with the calls that no law makes itself.
  private static let types: KeyValuePairs<String, Set<String>> = [
    "Cores/LeaseCore/Lessor": [], "Engines/SnapStore/": [],
    // Reserving memory changes no contents.
    "Cores/KeyIndexing/TreeIndex/": ["reserveCapacity"],
    // The members of the simulated clusters make these calls. So they do with `handle` and `take`,
    // which this search by name finds in the laws for other types.
    "Cores/WatchCore/WatchableStore": ["unpreparedEventCount", "markReady", "refuse"],
    "Engines/MVCCStore/Store/KVStore": ["planHashKV", "prefetch", "reserveCapacity"],
    // `open` calls `repair`, and `read` changes nothing.
    "Engines/WALStore/WAL": ["repair", "read"],
  ]

  private func text(below folders: String...) throws -> String {
    try folders.flatMap(Repository.files(below:)).filter { $0.hasSuffix(".swift") }.map(Self.text)
      .joined()
  }

  private func catalog() throws -> String {
    try text(below: "Tests/LawCatalog") + Self.text(of: "Tests/CoreLaws/Raft/RaftCatalog.swift")
  }

  private static func text(of path: String) throws -> String {
    try String(contentsOf: Repository.root.appendingPathComponent(path), encoding: .utf8)
  }

  @Test(arguments: types.map { ($0.key, $0.value) })
  func `some law makes each call that changes a store`(prefix: String, known: Set<String>) throws {
    let laws = try text(below: "Tests/CoreLaws", "Tests/StateLaws", "Tests/StorageLaws")
    let paths = try Repository.files(below: "Sources").filter { $0.hasPrefix("Sources/" + prefix) }
    try #require(!paths.isEmpty)
    // The engines are classes, whose calls are not marked.
    let declaration =
      prefix.hasPrefix("Cores/")
      ? /package mutating func (\w+)/ : /package (?:static |mutating )?func (\w+)/
    let calls = try paths.flatMap {
      try Self.text(of: $0).matches(of: declaration).map { String($0.1) }
    }
    #expect(Set(calls.filter { !laws.contains(".\($0)(") && !laws.contains(".\($0) {") }) == known)
  }

  @Test func `a law that the tests only sample is in the catalog, which CI runs in full`() throws {
    let catalog = try self.catalog()
    let lines = try text(below: "Tests").components(separatedBy: ".sample(").dropLast()
    let laws = lines.compactMap { $0.suffix(80).firstMatch(of: /(\w+Laws\.\w+)\(.*\)$/)?.1 }
    try #require(laws.count > 50)
    expectNone(laws.map(String.init).filter { !catalog.contains($0) }, "not in the catalog:")
  }

  @Test func `the tests run each law of the catalog`() throws {
    let suites = [
      "KeyIndexCompaction", "RaftSafety", "Property", "StateProperty", "Simulation",
      "EtcdSimulation", "RepairProperty",
      "ImplementationLaws",
    ]
    let tests = try suites.map { try text(below: "Tests/\($0)Tests") }.joined()
    let laws = try catalog().matches(of: /\w+Laws\.\w+/).map { String($0.0) }
    expectNone(Set(laws).filter { !tests.contains($0) }, "no test runs these laws:")
  }
}
