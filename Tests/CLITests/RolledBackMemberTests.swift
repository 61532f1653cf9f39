import Foundation
import TestRunning
import TestSupport
import Testing
import ToolDriver

/// A healthy but old member, and a newer one whose database and WAL are truncated.
@Suite(.deadline)
struct RolledBackMemberTests {
  private struct Pair: Decodable {
    let key: Data
    let modRevision: Int64
  }

  private static let unpack = "tar -xzf '\(Repository.path("Fixtures/rolled-back.tar.gz"))'"

  @Test(arguments: ["m2 m3", "m3 m2"])
  func `a member that goes on alone keeps the later keys, whichever is named first`(paths: String)
    throws
  {
    let desk = try Desk(Self.unpack)
    let repair = try desk.run("assay repair \(paths) --alone --accept-loss --output new")
    try #require(repair.status == 1, "\(repair)")
    let decoder = JSONDecoder()
    decoder.keyDecodingStrategy = .convertFromSnakeCase
    let pairs = try desk.run("assay export new").output.split(separator: "\n").map {
      try decoder.decode(Pair.self, from: Data($0.utf8))
    }
    let kept = pairs.filter { $0.modRevision > 520 }.map { String(decoding: $0.key, as: UTF8.self) }
    let later = try desk.run("cat later-keys").output.split(separator: "\n").map(String.init)
    #expect(later.count > 30 && Set(later).isSubset(of: kept))
  }
}
