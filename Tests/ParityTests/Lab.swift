import Foundation
import TestSupport

/// How much runs of the suites that can start hundreds of servers.
///
/// `Tools/check lab` runs all their cases. `Tools/check peers` runs each test on a sample.
enum Lab {
  /// Whether all cases run.
  static let isWhole = ProcessInfo.processInfo.environment["ASSAY_PEERS"] == "lab"

  /// Decides the samples and the random damage; `ASSAY_LAB_SEED` sets it.
  ///
  /// Samples have a fixed seed otherwise, so that a failure in CI comes from the change under test.
  static let seed: UInt64 = {
    let given = ProcessInfo.processInfo.environment["ASSAY_LAB_SEED"].map { text in
      guard let seed = UInt64(text) else {
        preconditionFailure("ASSAY_LAB_SEED=\(text): no number")
      }
      return seed
    }
    let seed = given ?? (isWhole ? UInt64.random(in: 0...UInt64.max) : 1)
    if Release.isWanted { print("ASSAY_LAB_SEED=\(seed) repeats the cases with real servers") }
    return seed
  }()

  /// Returns all cases in the lab, and otherwise some of them, in their order.
  ///
  /// - Parameters:
  ///   - count: Size of the sample.
  ///   - cases: All cases.
  ///   - caller: Makes the samples of different tests differ.
  /// - Returns: The cases to run.
  static func sample<Case>(
    _ count: Int,
    of cases: [Case],
    caller: String = #function
  ) -> [Case] {
    guard !isWhole else { return cases }
    var random = SeededGenerator(seed: caller.utf8.reduce(seed) { $0 &* 31 &+ UInt64($1) })
    var left = Array(cases.indices)
    let chosen = (0..<min(count, cases.count)).map { _ in
      left.remove(at: random.below(left.count))
    }
    return chosen.sorted().map { cases[$0] }
  }

  /// Returns all releases in the lab, and otherwise one.
  ///
  /// Tests with different turns get different releases, and the next seed swaps them.
  static func releases(turn: Int) -> [Release] {
    let all = Release.allCases
    return isWhole ? all : [all[(Int(seed % UInt64(all.count)) + turn) % all.count]]
  }
}
