import ByteCoding
import Findings
import Foundation
import TestRunning
import TestSupport
import Testing
import ToolDriver

/// What a program could rely on in the first release is still there.
@Suite(.deadline)
struct PromiseTests {
  /// Returns the lines of one kind, each with a subject and the words that belong to it.
  private func promises(_ kind: String) throws -> [(subject: String, words: [String])] {
    let text = try String(
      contentsOfFile: Repository.path("Fixtures/released/31c6f641.tsv"),
      encoding: .utf8
    )
    let lines = text.split(separator: "\n").map {
      $0.split(separator: "\t", omittingEmptySubsequences: false)
    }
    let found = lines.filter { $0[0] == kind }.map {
      (String($0[1]), $0[2].split(separator: " ").map(String.init))
    }
    try #require(!found.isEmpty)
    return found
  }

  @Test func `every verb and every flag of the first release is still there`() throws {
    for (path, flags) in try promises("verb") {
      let verb = Verb.all.first { $0.words.joined(separator: " ") == path }
      #expect(Set(flags).subtracting(verb?.flags ?? []) == [] && verb != nil, "assay \(path)")
    }
  }

  @Test func `every JSON field and exit status of the first release is still there`() throws {
    func paths(_ value: JSONValue, below prefix: String = "") -> [String] {
      (value.arrayValue ?? []).flatMap { paths($0, below: prefix) }
        + (value.objectValue ?? []).flatMap {
          [prefix + $0.name] + paths($0.value, below: prefix + $0.name + ".")
        }
    }
    for (command, words) in try promises("json") {
      let run = try Tool.shell(
        "cd '\(Repository.path("Fixtures"))' && '\(Tool.path)' \(command) -w json"
      )
      let output = Array(run.output.utf8)
      let found = ["\(run.status)"] + paths(try JSONValue(parsing: output.rawSpan))
      #expect(Set(words).subtracting(found) == [], "assay \(command)")
    }
  }

  @Test func `every id of a finding of the first release is still there`() throws {
    let ids = Set(try promises("findings").flatMap(\.words))
    #expect(ids.subtracting(Problem.catalogue.map(\.id)) == [])
  }

  @Test func `every public name of the first release is still declared`() throws {
    for (folder, names) in try promises("public") {
      let base = Repository.path("Sources/" + folder)
      let text = try FileManager.default.subpathsOfDirectory(atPath: base).filter {
        $0.hasSuffix(".swift")
      }
      .map { try String(contentsOfFile: base + "/" + $0, encoding: .utf8) }.joined()
      let lines = text.split(separator: "\n").filter { $0.contains("public ") }
      let declared = lines.compactMap {
        $0.firstMatch(of: /(?:func|var|let|struct|enum|class|protocol|typealias) (\w+)/)
      }
      #expect(Set(names).subtracting(declared.map { String($0.1) }) == [], "\(folder)")
    }
  }
}
