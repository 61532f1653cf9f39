import Foundation
import ToolDriver

/// What `assay verify -w json` says of one directory, as far as these tests ask.
struct Verdict: Decodable {
  /// The first target's part.
  struct Target: Decodable {
    var verdict: String
    var facts: Facts
    var findings: [Finding]
  }

  /// Facts a server can confirm; a damaged directory may lack each.
  struct Facts: Decodable {
    var clusterID: Identifier?
    var memberID: Identifier?
    var revision: Int64?
    var compactRevision: Int64?
    var hashKV: UInt32?

    /// The same facts as a server gives them.
    var asServerFacts: ServerFacts {
      ServerFacts(
        clusterID: clusterID?.value ?? 0,
        memberID: memberID?.value ?? 0,
        revision: revision ?? 0,
        compactRevision: compactRevision ?? 0,
        hashKV: hashKV ?? 0
      )
    }
  }

  /// A finding.
  struct Finding: Decodable {
    var id: String
    var severity: String

  }

  /// A command as it is printed, with what is said of it.
  struct Step: Decodable {
    var command: String
    var purpose: String
    var loses: String?
  }

  var targets: [Target]

  /// Returns the steps that `assay verify` has for a path.
  static func steps(for path: String) throws -> [Step] {
    try PrintedPlan(json: Tool.assay("verify", path, "-w", "json").output).changes.map(Step.init)
  }

  /// Runs `assay verify` on a directory.
  static func of(_ path: String) throws -> Target {
    let run = try Tool.assay("verify", path, "-w", "json")
    guard !run.output.isEmpty else { throw PeerError(description: run.errors) }
    let verdict = try JSONDecoder().decode(Verdict.self, from: Data(run.output.utf8))
    guard let target = verdict.targets.first else { throw PeerError(description: run.output) }
    return target
  }
}

/// A member or cluster id, which verify writes in hexadecimal as etcd's logs do.
struct Identifier: Decodable {
  var value: UInt64

  init(from decoder: any Decoder) throws {
    let container = try decoder.singleValueContainer()
    let text = try container.decode(String.self)
    guard let value = UInt64(text, radix: 16) else {
      throw PeerError(description: "no hexadecimal id: \(text)")
    }
    self.value = value
  }
}
