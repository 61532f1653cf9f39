import Foundation
import PropertyTesting
import TestRunning
import Testing

/// Random lives of real servers: `verify` never accuses a healthy member.
@Suite(
  .deadline,
  .serialized,
  .enabled(
    if: ["1", "lab"].contains(ProcessInfo.processInfo.environment["ASSAY_PEERS"]),
    "needs real etcd: run Tools/check peers"
  )
)
struct LifeTests {
  /// Folder for a survey, which keeps the directories of all lives that fail.
  private static let survey = ProcessInfo.processInfo.environment["ASSAY_LIVES"]

  private static func law(keepingFailuresIn folder: String? = nil) throws -> Law {
    let releases = try InstalledRelease.all()
    try #require(!releases.isEmpty)
    return Law(
      "an error in an undamaged directory names a known bug of etcd",
      cases: 12,
      reaching: [
        "a directory is verified", "a request is answered", "a request is refused",
        "a hash is compared with the server's", "a life is lived to its end",
      ]
    ) { choices in
      let life = Life(choices, releases: releases)
      do {
        try LifeRun(choices, keepingFailuresIn: folder).live(life)
      } catch let failure as ServerFailure where folder == nil {
        // The directories were judged when their servers stopped.
        choices.note(failure.description)
        choices.tally("a server does not start")
      }
    }
  }

  /// The seed is fixed, so that a failure in CI comes from the change under test.
  @Test(.disabled(if: survey != nil))
  func `an error in an undamaged directory names a known bug of etcd`() throws {
    let seed = ProcessInfo.processInfo.environment["ASSAY_LAB_SEED"].flatMap { UInt64($0) } ?? 1
    let report = try Self.law().run(RunSettings(seed: seed, cases: 12, shrinkRuns: 30))
    if case .falsified(_, let failure) = report {
      Issue.record(
        "\((["seed \(seed): \(failure.message)"] + failure.notes).joined(separator: "\n"))"
      )
    } else {
      #expect(report.isPassed, "seed \(seed): \(report)")
    }
  }

  /// Goes on after a failure and does not shrink; also reports servers that do not start.
  @Test(.enabled(if: survey != nil))
  func `a survey of many lives finds no false error`() throws {
    let variables = ProcessInfo.processInfo.environment
    let seed = variables["ASSAY_SEED"].flatMap { UInt64($0) } ?? 1
    let end = Date(timeIntervalSinceNow: variables["ASSAY_TIME"].flatMap { Double($0) } ?? 600)
    var number = variables["ASSAY_CASE"].flatMap { Int($0) } ?? 0
    while Date() < end {
      let law = try Self.law(keepingFailuresIn: "\(Self.survey ?? "")/\(seed)-\(number)")
      if let failure = law.search(seed: seed, case: number, shrinkRuns: 0) {
        let lines = ["seed \(seed), case \(number): \(failure.message)"] + failure.notes
        Issue.record("\(lines.joined(separator: "\n"))")
      }
      number += 1
    }
    print("lives of seed \(seed) up to case \(number - 1)")
  }
}
