import Foundation
import LawCatalog
import PropertyTesting
import TestSupport
import Testing

/// A case of a repair law with a rare combination of life and damage.
struct RareCase: CustomTestStringConvertible, Sendable {
  let testDescription: String
  let law: Law
  let seed: UInt64
  let number: Int

  /// Parses a line of the form `SUITE LAW SEED CASE DESCRIPTION`.
  private init(_ line: Substring) throws {
    let words = line.split(separator: " ")
    let name = words.prefix(2).joined(separator: " ")
    law = try #require(LawCatalog.suites.flatMap(\.members).first { $0.name == name }).law
    seed = try #require(UInt64(words[2].dropFirst(2), radix: 16))
    number = try #require(Int(words[3]))
    testDescription = words[4...].joined(separator: " ")
  }

  /// Returns every eighth case; `Tools/check laws` runs all of them, in an optimized build.
  static func sample() throws -> [RareCase] {
    let path = Repository.path("Tests/RepairPropertyTests/rare-cases.txt")
    let all = try String(contentsOfFile: path, encoding: .utf8).split(separator: "\n").map(
      Self.init
    )
    return stride(from: 0, to: all.count, by: 8).map { all[$0] }
  }
}
