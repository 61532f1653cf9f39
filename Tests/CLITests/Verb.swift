import SystemIO
import Testing
import ToolDriver

@testable import assay

/// A node of the command tree with its path.
struct Verb: Sendable, CustomTestStringConvertible {
  /// Words after `assay`; empty for the root.
  var words: [String]
  /// Its declaration.
  var command: Command

  var testDescription: String { (["assay"] + words).joined(separator: " ") }

  /// Its options, as they are typed.
  var flags: [String] {
    command.options.flatMap { ["--" + $0.name] + ($0.shorthand.map { ["-\($0)"] } ?? []) }
  }

  /// Every node, the root first.
  static let nodes: [Verb] = below(Verb(words: [], command: .assay))
  /// Every verb.
  static let all: [Verb] = nodes.filter { $0.command.verbs.isEmpty }
  /// Verbs that need no server; `ServerTests` and `DrillTests` run the others.
  static let offline = all.filter {
    $0.command.arguments.first?.name != Argument.endpoints.name
      && ![["chaos"], ["member", "replace"]].contains($0.words)
  }
  /// Verbs that read a data directory or a part of one, and need no other argument.
  static let looking: [Verb] = all.filter { verb in
    guard let first = verb.command.arguments.first, first.name == Argument.dataDirectory.name
    else { return false }
    // `diff` needs a second path or --rev.
    guard verb.words.last != "diff" else { return false }
    return verb.command.arguments.dropFirst().allSatisfy { $0.count == .optional }
  }

  /// Runs `assay` in this process.
  static func run(_ words: String...) -> Run { run(words) }

  /// Runs `assay` in this process.
  ///
  /// Tests share the process, so paths must be absolute. A verb that needs a folder, a variable,
  /// standard input or a lock of its own runs through `Desk` or `Tool`.
  static func run(_ words: [String]) -> Run {
    var results: [UInt8] = []
    var remarks: [UInt8] = []
    let output = Output(
      results: {
        results += $0
        return .written
      },
      remarks: {
        remarks += $0
        return .written
      }
    )
    var launch = Launch(.assay, output) { _ in }
    let status = launch.run(words)
    output.flush()
    return Run(
      status: status.rawValue,
      output: String(decoding: results, as: UTF8.self),
      errors: String(decoding: remarks, as: UTF8.self)
    )
  }

  private static func below(_ verb: Verb) -> [Verb] {
    [verb]
      + verb.command.verbs.flatMap { child in
        below(Verb(words: verb.words + [child.name], command: child))
      }
  }
}
