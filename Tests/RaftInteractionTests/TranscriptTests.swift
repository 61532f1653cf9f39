internal import DataDriven
import Foundation
internal import RaftInteraction
import TestRunning
internal import TestSupport
import Testing

/// A file of commands with their expected answers.
struct Transcript: Sendable, CustomTestStringConvertible {
  var suite: CommandSuite
  var folder: String
  var name: String

  var testDescription: String { "\(folder)/\(name)" }
  var text: String {
    get throws { try String(contentsOfFile: Repository.path(testDescription), encoding: .utf8) }
  }

  /// Returns the transcripts of all suites; none for a folder that does not exist.
  static func all(in folders: [CommandSuite: String]) throws -> [Transcript] {
    try CommandSuite.allCases.flatMap { suite in
      guard let folder = folders[suite], isThere(folder) else { return [Transcript]() }
      return try FileManager.default.contentsOfDirectory(atPath: Repository.path(folder))
        .filter { $0.hasSuffix(".txt") }.sorted()
        .map { Transcript(suite: suite, folder: folder, name: $0) }
    }
  }

  static func isThere(_ folder: String) -> Bool {
    FileManager.default.fileExists(atPath: Repository.path(folder))
  }

  /// Runs the commands and compares the answers.
  func expectAnswers() throws {
    let file = try DirectiveFile(parsing: text)
    #expect(!file.directives.isEmpty)
    let run = file.run(suite.begin())
    #expect(run.faults.map(\.description) == [])
    for (directive, answer) in run.changes {
      let place = "\(testDescription):\(directive.line)"
      #expect(answer == directive.expected, "\(place): \(directive.command)")
    }
  }
}

/// Our scenarios with the answers of etcd-io/raft; see `Fixtures/README.md` for their origin.
@Suite(.deadline)
struct TranscriptTests {
  private static let folders: [CommandSuite: String] = [
    .interaction: "Fixtures/raft/interaction", .quorum: "Fixtures/raft/quorum",
    .confchange: "Fixtures/raft/confchange",
  ]

  @Test(arguments: try Transcript.all(in: folders))
  func `commands have the answers of etcd-io/raft, log lines included`(
    transcript: Transcript
  ) throws {
    try transcript.expectAnswers()
  }

  @Test(arguments: CommandSuite.allCases)
  func `each scenario begins with what it shows`(suite: CommandSuite) throws {
    let transcripts = try Transcript.all(in: Self.folders).filter { $0.suite == suite }
    #expect(!transcripts.isEmpty)
    for transcript in transcripts {
      let first = try transcript.text.prefix { $0 != "\n" }
      #expect(first.hasPrefix("# "), "\(transcript.testDescription)")
    }
  }
}

/// Transcripts outside the repository, which need not exist.
@Suite(
  .deadline,
  .enabled(if: Transcript.isThere("../shared/vectors"), "there is no ../shared/vectors")
)
struct SharedTranscriptTests {
  private static let folders: [CommandSuite: String] = [
    .interaction: "../shared/vectors/raft", .quorum: "../shared/vectors/quorum",
    .confchange: "../shared/vectors/confchange",
  ]

  @Test(arguments: try Transcript.all(in: folders))
  func `commands have the answers that these say`(transcript: Transcript) throws {
    try transcript.expectAnswers()
  }
}
