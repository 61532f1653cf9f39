import Foundation
import Testing
import ToolDriver

/// An exact upstream release whose server is at hand.
struct ServerRelease: Sendable, CustomTestStringConvertible {
  /// Version, such as `3.5.1`.
  var version: String
  /// Path of its server.
  var program: String

  var testDescription: String { version }

  /// The releases of the suite; in the lab, also any other that lies beside them.
  static let all: [ServerRelease] = {
    guard Release.isWanted else { return [] }
    let given = Release.allCases.map {
      ServerRelease(version: $0.rawValue, program: $0.program("etcd"))
    }
    let folder = URL(fileURLWithPath: given[0].program).deletingLastPathComponent()
      .deletingLastPathComponent().path
    let names = Lab.isWhole ? FileManager.default.subpaths(atPath: folder) ?? [] : []
    return names.filter { $0.hasSuffix("/etcd") }.sorted().reduce(into: given) { all, name in
      let program = "\(folder)/\(name)"
      let answer = try? Tool.run(program, ["--version"]).output
      guard let version = answer?.firstMatch(of: /etcd Version: (\S+)/)?.output.1,
        !all.contains(where: { $0.version == version })
      else { return }
      all.append(ServerRelease(version: String(version), program: program))
    }
  }()
}
