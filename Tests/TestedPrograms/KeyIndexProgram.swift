internal import CoreLaws
internal import KeyIndexing
internal import PropertyTesting

/// A script of operations on one key, with the answers of the model.
struct KeyIndexScript {
  /// A command and its expected answer.
  struct Line {
    var command: String
    /// The answer; nil if any will do.
    var answer: String?
  }

  /// The commands so far.
  private(set) var lines = [Line(command: "case 1")]
  private(set) var model = KeyModel()
  private(set) var compactRevision: Int64 = 0
  private let rules = KeyIndexRules.latest

  /// Changes the key.
  mutating func change(_ change: KeyChange) {
    model.changes.append(change)
    lines.append(Line(command: "\(change)"))
  }

  /// Compacts at a main revision.
  mutating func compact(at main: Int64) {
    compactRevision = main
    let survivor = model.survivor(of: main, rules)
    lines.append(Line(command: "compact \(main)", answer: "available=\(listed([survivor]))"))
  }

  /// Reads at all revisions that were not compacted.
  mutating func read() {
    for main in max(compactRevision, 1)...model.lastMain + 1 {
      let state = model.state(at: main)?.description ?? KeyIndexError.revisionNotFound.message
      lines.append(Line(command: "get \(main)", answer: state))
      let changes = model.since(main, compactedAt: compactRevision, rules)
      lines.append(Line(command: "since \(main)", answer: listed(changes)))
      let kept = model.kept(at: main).map { "[\($0)]" } ?? "[]"
      lines.append(Line(command: "keep \(main)", answer: kept))
    }
  }

  private func listed(_ changes: [KeyChange?]) -> String {
    "[\(changes.compactMap { $0.map { "\($0.revision)" } }.joined(separator: " "))]"
  }

  /// Compares the output of a program with the answers.
  ///
  /// Of the answer to a compaction, only the part before ` index=` counts: how the index is built is
  /// the program's own affair.
  func check(_ output: String, _ choices: Choices) throws {
    let printed = output.split(separator: "\n", omittingEmptySubsequences: false)
    for (position, line) in lines.enumerated() {
      guard let answer = line.answer else { continue }
      let found = position < printed.count ? Self.answer(in: printed[position]) : nil
      try choices.hold(
        found == answer,
        "line \(position + 1), '\(line.command)': the answer is "
          + "\(found.map { "'\($0)'" } ?? "missing"), but must be '\(answer)'"
      )
    }
  }

  private static func answer(in line: Substring) -> String? {
    guard let arrow = line.firstRange(of: " => ") else { return nil }
    let answer = line[arrow.upperBound...]
    return String(answer[..<(answer.firstRange(of: " index=")?.lowerBound ?? answer.endIndex)])
  }
}

extension TestedProgram {
  /// The law of ``KeyIndexLaws/compaction()`` for the index of this program.
  func compaction() -> Law {
    Law(
      "a compaction changes no read from its revision on, and leaves what reads can find",
      cases: 400
    ) { choices in
      var script = KeyIndexScript()
      choices.steps(1...8) { _ in
        let current = script.model.lastMain
        if choices.chance(1, in: 3),
          let main = KeyIndexLaws.compactRevision(
            choices,
            of: script.model,
            above: script.compactRevision,
            current: current
          )
        {
          choices.note("compact \(main)")
          script.compact(at: main)
        } else {
          let main = current + choices.weighted([(weight: 3, value: 1), (weight: 1, value: 2)])
          for change in KeyIndexLaws.changes(choices, of: script.model, main: main) {
            choices.note("\(change)")
            script.change(change)
          }
        }
        script.read()
      }
      let commands = script.lines.map { $0.command + "\n" }.joined()
      try script.check(try output(for: commands), choices)
    }
  }
}
