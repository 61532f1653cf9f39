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

  var bestMember: String?
  var firstDivergence: Divergence?
  var findings: [Finding]
  var members: [Member]
  var recovery: Recovery

  /// Compares directories of a folder; with `--no-replay`, no repair is planned with the others.
  static func of(_ paths: String..., in folder: String) throws -> Comparison {
    let words = paths.joined(separator: " ")
    let run = try Tool.shell("cd '\(folder)' && \"$ASSAY\" verify \(words) -w json")
    struct Answer: Decodable { var comparison: Comparison }
    guard !run.output.isEmpty else { throw PeerError(description: run.errors) }
    return try JSONDecoder().decode(Answer.self, from: Data(run.output.utf8)).comparison
  }
}
