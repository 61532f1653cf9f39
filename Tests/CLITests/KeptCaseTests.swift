import Foundation
import TestRunning
import TestSupport
import Testing
import ToolDriver

/// Directories on which a proof was once wrong, or a repair kept less than it could.
///
/// `Fixtures/cases/NAME.txt` has a command and its output; `REWRITE=1` writes the output anew.
@Suite(.deadline)
struct KeptCaseTests {
  private static let folder = Repository.path("Fixtures/cases")

  private static func names() throws -> [String] {
    try FileManager.default.contentsOfDirectory(atPath: folder).filter { $0.hasSuffix(".txt") }
      .map { String($0.dropLast(4)) }.sorted()
  }

  @Test(arguments: try names())
  func `a case that has found a fault has the plan that its ledger has confirmed`(name: String)
    throws
  {
    let path = "\(Self.folder)/\(name).txt"
    let expected = try String(contentsOfFile: path, encoding: .utf8)
    let command = String(expected.prefix { $0 != "\n" })
    let found =
      command + "\n" + (try Desk("tar -xzf '\(Self.folder)/\(name).tar.gz'").run(command).output)
    if ProcessInfo.processInfo.environment["REWRITE"] == "1" {
      try found.write(toFile: path, atomically: true, encoding: .utf8)
    } else {
      #expect(found == expected)
    }
  }

  /// The database of `a` has the revisions 92 to 95, and no WAL has their entries.
  @Test(arguments: ["a", "a b", "b a", "a b c", "b a c", "a b --alone"])
  func `rows beyond every WAL are never part of a whole plan, whichever members are named`(
    paths: String
  ) throws {
    let desk = try Desk("tar -xzf '\(Self.folder)/rows-beyond-the-newest-wal.tar.gz'")
    let run = try desk.run("assay verify \(paths)")
    #expect(run.output.contains(" errors") && !run.output.contains("(whole)"), "\(run)")
  }

  @Test(arguments: ["a b", "b a"])
  func `after a power cut, the order of two damaged members changes no key`(members: String) throws
  {
    let desk = try Desk("tar -xzf '\(Repository.path("Fixtures/blackout.tar.gz"))'")
    let repair = try desk.run(
      "assay repair \(members) backup.db --alone --accept-loss --output new"
    )
    try #require(repair.status == 1, "\(repair)")
    let served = try desk.run("assay export new --prefix /").output.split(separator: "\n").map {
      line in
      let pair = try JSONSerialization.jsonObject(with: Data(line.utf8)) as? [String: Any]
      return "\(pair?["text"] ?? "") \(pair?["mod_revision"] ?? "")"
    }
    let acknowledged = try desk.run("cat acknowledged.txt").output.split(separator: "\n")
    #expect(acknowledged.count == 171 && Set(served) == Set(acknowledged.map(String.init)))
  }
}
