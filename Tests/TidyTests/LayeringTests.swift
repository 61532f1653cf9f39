import Foundation
import TestRunning
import TestSupport
import Testing
import ToolDriver

/// The modules in the order of `Package.swift`, which names the lowest layer first.
///
/// SwiftPM holds each module to the imports that are declared there; `Tools/check build` asks it to.
private struct Layering {
  /// Modules, each able to import those before it.
  let modules: [String]
  /// Folders of `Sources`, as the manifest goes through them.
  let folders: [String]

  /// What modules may import of the system.
  ///
  /// The file system in memory and the runs of laws keep what threads share in a `Mutex`.
  static let system: [String: Set] = [
    "Environment": ["Synchronization"], "PropertyTesting": ["Synchronization"],
    "SystemIO": ["Glibc", "Musl", "Synchronization"], "Networking": ["Glibc", "Synchronization"],
    "Monitoring": ["Synchronization"], "Cryptography": ["Synchronization"],
    "PeerTransport": ["Synchronization"], "ClientV3": ["Synchronization"],
    "Unpacking": ["Synchronization"], "ImplementationLaws": ["Synchronization"],
    "DataDirCheck": ["Synchronization"], "Histories": ["Synchronization"],
    "RemoteFiles": ["Synchronization"],
    "AssayKit": ["Synchronization"], "Deployments": ["Synchronization"],
  ]

  init() throws {
    let manifest = Repository.root.appendingPathComponent("Package.swift")
    let paths = try String(contentsOf: manifest, encoding: .utf8)
      .matches(of: /"(?:Sources\/)?([A-Z]\w+)\/([A-Z]\w+)"/)
    modules = paths.map { String($0.output.2) }
    folders = paths.map { String($0.output.1) }
  }

  /// Whether a module may import a name.
  func allows(_ name: String, in module: String) -> Bool {
    if Self.system[module]?.contains(name) == true { return true }
    guard let place = modules.firstIndex(of: name) else { return false }
    return place < modules.firstIndex(of: module) ?? modules.count
  }
}

/// An import line, read from code.
private struct Import {
  var access: String
  var module: String
  var place: String

  static func all(in source: SwiftSource) -> [Import] {
    source.code.enumerated().compactMap { position, line in
      let words = line.split(separator: " ").map(String.init)
      guard let keyword = words.firstIndex(of: "import"), keyword + 1 < words.count,
        words[..<keyword].allSatisfy({ $0.hasPrefix("@") || levels.contains($0) })
      else { return nil }
      let access = words[..<keyword].first(where: levels.contains) ?? ""
      return Import(
        access: access,
        module: words[keyword + 1],
        place: "\(source.path):\(position + 1)"
      )
    }
  }

  private static let levels: Set = ["public", "package", "internal", "fileprivate", "private"]
}

@Suite(.deadline)
struct LayeringTests {
  private let layering: Layering

  init() throws { layering = try Layering() }

  @Test func `the manifest goes through the folders of the sources one by one`() {
    let folders = Repository.names(in: "Sources").filter { !$0.hasSuffix(".md") }
    for folder in folders {
      let modules = zip(layering.folders, layering.modules).filter { $0.0 == folder }.map(\.1)
      let found = Repository.names(in: "Sources/" + folder).filter { !$0.hasSuffix(".md") }
      #expect(modules.sorted() == found, "\(folder)")
    }
    let changes = zip(layering.folders, layering.folders.dropFirst()).count { $0 != $1 }
    #expect(changes + 1 == folders.count, "\(layering.folders)")
  }

  @Test func `modules import only what stands before them in the manifest`() throws {
    let wrong = try Sources.modules.get().flatMap { source in
      Import.all(in: source).filter { !layering.allows($0.module, in: source.module) }
        .map { "\($0.place): \(source.module) imports \($0.module)" }
    }
    expectNone(wrong)
  }

  /// What contributors' tools may import besides: they damage what is sound, try the decoders, and
  /// run laws.
  private static let forContributors: Set = [
    "DamageRecipes", "FuzzEngine", "LawCatalog", "TestedPrograms",
  ]

  @Test func `tools import our modules and nothing of the system`() throws {
    let wrong = try Sources.tools.get().flatMap(Import.all)
      .filter { line in
        line.place.hasPrefix("Tools/assay/") || !Self.forContributors.contains(line.module)
      }
      .filter { !layering.allows($0.module, in: "") }
      .map { "\($0.place): import \($0.module)" }
    expectNone(wrong)
  }

  @Test func `every import says how far it reaches`() throws {
    let wrong = try Sources.shipped().flatMap(Import.all).filter { $0.access.isEmpty }.map(\.place)
    expectNone(wrong)
  }
}
