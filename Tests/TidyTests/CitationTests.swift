import Foundation
import TestRunning
import TestSupport
import Testing
import ToolDriver

/// Citations of our own specifications, as in `features.md RAFT-12` or `wire.md §4.2, §9`.
@Suite(.deadline)
struct CitationTests {
  /// A specification that lies beside its readers.
  private struct Document {
    var text: String

    /// Whether a heading has this number.
    func hasSection(_ number: Substring) -> Bool {
      text.contains("# \(number). ") || text.contains("# \(number) ")
    }

    /// Whether there is an item or a row of this name.
    func hasItem(_ name: Substring) -> Bool {
      text.contains("**\(name)**") || text.contains("**\(name) ") || text.contains("| \(name) ")
    }
  }

  private let documents: [String: Document]

  init() throws {
    var documents: [String: Document] = [:]
    for path in try ["Sources", "Tests", "Tools"].flatMap({ try Repository.files(below: $0) })
    where path.hasSuffix(".md") && !path.hasSuffix("README.md") {
      let text = try String(
        contentsOf: Repository.root.appendingPathComponent(path),
        encoding: .utf8
      )
      documents[String(path.split(separator: "/").last ?? "")] = Document(text: text)
    }
    self.documents = documents
  }

  @Test func `every citation of a document leads to a document, a section and an item`() throws {
    var wrong: [String] = []
    var count = 0
    for source in try Sources.all() where !source.path.hasPrefix("Tests/TidyTests") {
      let file = try String(
        contentsOf: Repository.root.appendingPathComponent(source.path),
        encoding: .utf8
      )
      // A citation may go on in the next lines of a comment; the rest is slow to search.
      let parts = file.components(separatedBy: ".md")
      let near = zip(parts, parts.dropFirst()).map { "\($0.suffix(24)).md\($1.prefix(300))" }
      let text = near.joined(separator: "|").replacing(/\n\s*\/\/\/? ?(> )?/, with: " ")
      for citation in text.matches(of: Self.citation) {
        count += 1
        guard let document = documents[String(citation.output.1)] else {
          wrong.append("\(source.path): no \(citation.output.1)")
          continue
        }
        let places = citation.output.2
        let sections = places.matches(of: /§(\d+(?:\.\d+)?)/).map(\.output.1)
        wrong += sections.filter { !document.hasSection($0) }
          .map { "\(source.path): no section \($0) in \(citation.output.1)" }
        let items = places.matches(of: /\b([A-Z][A-Z0-9]*-?\d+)\b/).map(\.output.1)
        wrong += items.filter { !document.hasItem($0) }
          .map { "\(source.path): no item \($0) in \(citation.output.1)" }
      }
    }
    #expect(count > 300)
    expectNone(wrong)
  }

  /// The name of a document, and what of it is cited.
  private static var citation: Regex<(Substring, Substring, Substring)> {
    /\b([a-z-]+\.md)((?:,? (?:and |to )?(?:§\d+(?:\.\d+)?|[A-Z][A-Z0-9]*-?\d+))*)/
  }
}
