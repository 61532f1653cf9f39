import Foundation
import ToolDriver

/// `comparison` of `assay verify -w json`, as far as these tests ask.
struct Comparison: Decodable {
  struct Finding: Decodable {
    var id: String
    var place: Place
  }
  struct Place: Decodable {
    var file: String?
    var revision: String?
    var key: String?
    var index: UInt64?
  }
  struct Divergence: Decodable {
    var revision: String
    var key: String
    var index: UInt64?
    var wrong: [String]
  }
  struct Member: Decodable {
    var path: String
    var source: Source?
  }
  struct Source: Decodable {
    var usable: Bool
    var keptIndex: UInt64?
    var lostEntries: UInt64?
  }
  struct Recovery: Decodable {
    var summary: String
    var steps: [Step]
  }
  struct Step: Decodable {
    var command: String
  }

  var firstDivergence: Divergence?
  var findings: [Finding]
  var members: [Member]
  /// The plan for these directories.
  var recovery = Recovery(summary: "", steps: [])

  private enum CodingKeys: CodingKey { case firstDivergence, findings, members }

  /// The usable directory that keeps the most entries.
  var bestMember: String? {
    members.filter { $0.source?.usable == true }.max {
      $0.source?.keptIndex ?? 0 < $1.source?.keptIndex ?? 0
    }?.path
  }

  /// Compares directories of a folder; with `--no-replay`, no repair is planned with the others.
  static func of(_ paths: String..., in folder: String) throws -> Comparison {
    let words = paths.joined(separator: " ")
    let run = try Tool.shell("cd '\(folder)' && \"$ASSAY\" verify \(words) -w json")
    struct Answer: Decodable { var comparison: Comparison }
    guard !run.output.isEmpty else { throw PeerError(description: run.errors) }
    var found = try JSONDecoder().decode(Answer.self, from: Data(run.output.utf8)).comparison
    let plan = try PrintedPlan(json: run.output)
    found.recovery = Recovery(
      summary: plan.summary,
      steps: plan.changes.map { Step(command: $0.command) }
    )
    return found
  }
}
