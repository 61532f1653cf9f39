import Foundation
import TestRunning
import TestSupport
import Testing
import ToolDriver

private let archive = Repository.path("../shared/histories/histories.tar.xz")

/// Public histories with their published verdicts; they are outside the repository and may be missing.
@Suite(
  .deadline,
  .enabled(if: FileManager.default.fileExists(atPath: archive), "there is no ../shared/histories")
)
struct SharedHistoryTests {
  @Test func `each history has its published verdict`() throws {
    let scratch = try Scratch()
    let unpacked = try Tool.run("/bin/tar", ["xf", archive, "-C", scratch.path])
    try #require(unpacked.status == 0, "\(unpacked.errors)")
    let published = try String(contentsOfFile: "\(scratch.path)/verdicts.txt", encoding: .utf8)
      .split(separator: "\n").map { $0.split(separator: " ").map(String.init) }
    #expect(!published.isEmpty)
    for line in published {
      let run = Verb.run("history", "check", "\(scratch.path)/\(line[0])")
      #expect(run.status == (line[1] == "true" ? 0 : 4), "\(line[0]): \(run.output)")
    }
  }
}
