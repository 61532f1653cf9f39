import DamageRecipes
import Foundation
import TestRunning
import TestSupport
import Testing
import ToolDriver

/// `assay preflight` beside the starts of real servers, of every release that is at hand.
@Suite(.deadline, .serialized, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct UpgradeTests {
  private func expectAgreement(_ release: ServerRelease, on path: String, _ name: String) throws {
    let run = try Tool.assay("preflight", path, "--to", release.version)
    // Without a quorum, a server that has started answers nothing.
    if run.status == 0, run.output.contains(/other\s+members?\s+running/) { return }
    var trial = StartTrial(release: release, path: path)
    trial.options = ["--heartbeat-interval", "10", "--election-timeout", "50"]
    trial.patience = 120
    switch try trial.run() {
    case .serves: #expect(run.status == 0, "\(name) starts: \(run.output)")
    case .ends(_, let log): #expect(run.status == 4, "\(name) ends: \(log.suffix(2000))")
    case .waits:
      // On a busy machine, a server that has started can miss the deadline of the first request.
      let log = try String(contentsOfFile: path + ".log", encoding: .utf8)
      #expect(run.status == 0 && log.contains("serving client traffic"), "\(name): \(run.output)")
    }
  }

  @Test(arguments: ServerRelease.all)
  func `a release starts on a directory exactly if preflight passes it`(
    release: ServerRelease
  ) throws {
    let scratch = try Scratch()
    for name in ["etcd-3.4", "etcd-3.5", "etcd-3.5-restored", "etcd-3.8-alpha"] {
      let copy = try scratch.copy(of: Repository.path("Fixtures/" + name), as: name)
      try expectAgreement(release, on: copy, name)
    }
    for (place, recipe) in UpgradeRecipe.all.enumerated() {
      let path = try scratch.write(recipe.image.files(), below: "\(place)")
      try expectAgreement(release, on: path, recipe.description)
    }
  }
}
