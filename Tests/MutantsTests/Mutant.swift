internal import Foundation
internal import TestSupport

/// A known bug, as a file in `Tests/MutantsTests/Mutants` describes it.
///
/// `Tools/mutants` reads the same files and switches the bugs on; `Tests/mutants.md` describes them.
struct Mutant {
  /// A change of a source file, in whole lines.
  struct Edit {
    /// Path from the root of the checkout.
    var file: String
    /// The lines as they stand.
    var old = ""
  }

  /// Suite and name, such as `raft votesForStaleLog`.
  var name: String
  /// What goes wrong, in a sentence.
  var bug = ""
  /// Names of the laws that notice it, as in `LawCatalog`.
  var laws: [String] = []
  /// The changes that make the bug.
  var edits: [Edit] = []

  /// Reads all mutants.
  static func all() throws -> [Mutant] {
    let folder = Repository.path("Tests/MutantsTests/Mutants")
    return try FileManager.default.contentsOfDirectory(atPath: folder).sorted().flatMap { file in
      let text = try String(contentsOfFile: "\(folder)/\(file)", encoding: .utf8)
      return read(text, suite: file.replacing(".diff", with: ""))
    }
  }

  private static func read(_ text: String, suite: String) -> [Mutant] {
    var mutants: [Mutant] = []
    for line in text.split(separator: "\n") {
      if let name = value(of: "mutant", in: line) {
        mutants.append(Mutant(name: "\(suite) \(name)"))
        continue
      }
      guard let last = mutants.indices.last else { continue }
      if let bug = value(of: "bug", in: line) {
        mutants[last].bug = bug
      } else if let law = value(of: "law", in: line) {
        mutants[last].laws.append(law)
      } else if let file = value(of: "file", in: line) {
        mutants[last].edits.append(Edit(file: file))
      } else if let edit = mutants[last].edits.indices.last, line.first != "+" {
        mutants[last].edits[edit].old += line.dropFirst() + "\n"
      }
    }
    return mutants
  }

  private static func value(of key: String, in line: Substring) -> String? {
    line.hasPrefix("\(key): ") ? String(line.dropFirst(key.count + 2)) : nil
  }
}
