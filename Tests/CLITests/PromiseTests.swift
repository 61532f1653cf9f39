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
    let text = try ["31c6f641", "6083706b"].map {
      try String(contentsOfFile: Repository.path("Fixtures/released/\($0).tsv"), encoding: .utf8)
    }
    .joined(separator: "\n")
    let lines = text.split(separator: "\n").map {
      $0.split(separator: "\t", omittingEmptySubsequences: false)
    }
    let found = lines.filter { $0[0] == kind }.map {
      (String($0[1]), $0[2].split(separator: " ").map(String.init))
    }
    try #require(!found.isEmpty)
    return found
  }

  private static let movedToPlan =
    ["comparison.bestMember", "comparison.recovery", "targets.findings.repair.command"]
    + ["summary", "fates", "fates.path", "fates.fate"].map { "comparison.recovery." + $0 }
    + ["comparison.recovery.steps", "targets.findings.repair.steps", "targets.ifQuorumIsLost"]
    .flatMap { name in ["", ".command", ".purpose", ".loses"].map { name + $0 } }

  /// Returns the names of all fields, each after those of the objects around it.
  private func paths(_ value: JSONValue, below prefix: String = "") -> [String] {
    (value.arrayValue ?? []).flatMap { paths($0, below: prefix) }
      + (value.objectValue ?? []).flatMap {
        [prefix + $0.name] + paths($0.value, below: prefix + $0.name + ".")
      }
  }

  /// Returns the exit status, the verdict and the fields of a command that prints JSON.
  private func words(of run: Run) throws -> [String] {
    let output = Array(run.output.utf8)
    let value = try JSONValue(parsing: output.rawSpan)
    // The release notes say where the plan has these answers from schema 2 on.
    let moved = value["schema"] == .number("2") ? Self.movedToPlan : []
    return moved + ["\(run.status)", "verdict=\(value["verdict"]?.stringValue ?? "")"]
      + paths(value)
  }

  @Test func `every verb and every flag of a release is still there`() throws {
    for (path, flags) in try promises("verb") {
      let verb = Verb.all.first { $0.words.joined(separator: " ") == path }
      #expect(Set(flags).subtracting(verb?.flags ?? []) == [] && verb != nil, "assay \(path)")
    }
  }

  @Test func `every JSON field and exit status of a release is still there`() throws {
    let promised = Dictionary(try promises("json").map { ($0, $1) }, uniquingKeysWith: +)
    for (command, words) in promised {
      let run = try Tool.shell(
        "cd '\(Repository.path("Fixtures"))' && '\(Tool.path)' \(command) -w json"
      )
      let found = try self.words(of: run)
      #expect(Set(words).subtracting(found) == [], "assay \(command)")
    }
  }

  @Test func `a plan has the verdict, exit status and JSON fields that a release gave it`() throws {
    for (commands, words) in try promises("plan") {
      let desk = try Desk("cp -R '\(Repository.path("Fixtures/released/assayd-6083706b"))' m")
      let run = try desk.run(commands + " -w json")
      var found = try self.words(of: run)
      // The hash after a jump of the revision is unknown, and so left out.
      if found.contains("steps.name"), run.output.contains("bump-revision") {
        found += try self.words(of: desk.run(commands + " --no-bump -w json")).filter {
          $0 == "hashKV"
        }
      }
      #expect(Set(words).subtracting(found) == [], "\(commands)")
    }
  }

  @Test(arguments: [("raft", "node"), ("keyindex", "tree")])
  func `an adapter gets the lines of a release and no others, and its answers are understood`(
    verb: String,
    adapter: String
  ) throws {
    let desk = try Desk("true")
    let tapped = #"tee -a requests | "$ASSAY" \#(verb) \#(adapter) | tee -a answers"#
    let run = try desk.run("assay \(verb) check '\(tapped)' --cases 6")
    try #require(run.status == 0, "\(run)")
    var fields: [String: Set<String>] = [:]
    for file in ["requests", "answers"] {
      for line in Set(try desk.scratch.text(file).utf8.split(separator: 10).map(Array.init)) {
        let value = try JSONValue(parsing: line.rawSpan)
        fields[value["op"]?.stringValue ?? "answer", default: []].formUnion(paths(value))
      }
    }
    let promised = try promises(verb)
    #expect(Set(fields.keys) == Set(promised.map(\.subject)))
    for (kind, words) in promised {
      #expect(Set(words).subtracting(fields[kind] ?? []) == [], "\(kind)")
    }
  }

  @Test func `every id and name of a finding of a release is still there`() throws {
    let ids = Set(try promises("findings").flatMap(\.words))
    #expect(ids.subtracting(Problem.catalogue.flatMap { [$0.id, $0.name] }) == [])
  }

  @Test func `every public name of a release is still declared`() throws {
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
