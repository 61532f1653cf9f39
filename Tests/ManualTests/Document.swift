import Foundation
import TestSupport
import Testing

/// A Markdown file of the repository.
struct Document: Sendable, CustomTestStringConvertible {
  /// Its path from the top of the repository.
  var path: String
  var lines: [String]

  var testDescription: String { path }
  var text: String { lines.joined(separator: "\n") }

  init(path: String, text: String) {
    self.path = path
    lines = text.components(separatedBy: "\n")
  }

  /// Reads a file of the repository.
  init(_ path: String) throws {
    self.init(path: path, text: try String(contentsOfFile: Repository.path(path), encoding: .utf8))
  }

  /// Whether stale files are written anew, instead of failing a test.
  static let isRewriting = ProcessInfo.processInfo.environment["REWRITE"] == "1"

  /// Replaces the file.
  func write() throws {
    try text.write(toFile: Repository.path(path), atomically: true, encoding: .utf8)
  }

  /// The pages of the manual.
  static func manual() throws -> [Document] { try below("Tools/Manual") }

  /// The documents whose examples are run.
  static func withExamples() throws -> [Document] {
    try ["README.md", "Sources/DataDir/verify.md"].map(Document.init) + manual()
  }

  /// Every Markdown file.
  static func all() throws -> [Document] {
    try [Document("README.md")] + ["Fixtures", "Sources", "Tests", "Tools"].flatMap(below)
  }

  private static func below(_ folder: String) throws -> [Document] {
    try FileManager.default.subpathsOfDirectory(atPath: Repository.path(folder))
      .filter { $0.hasSuffix(".md") }.sorted().map { try Document("\(folder)/\($0)") }
  }

  /// The fenced blocks, in order.
  var blocks: [CodeBlock] {
    let fences = lines.indices.filter { lines[$0].drop { $0 == " " }.hasPrefix("```") }
    return stride(from: 0, to: fences.count, by: 2).map { place in
      let end = place + 1 < fences.count ? fences[place + 1] : lines.count
      return CodeBlock(in: lines, body: fences[place] + 1..<end)
    }
  }

  /// The lines outside of fenced blocks.
  var prose: [String] {
    let fenced = Set(blocks.flatMap { $0.body.lowerBound - 1...$0.body.upperBound })
    return lines.indices.filter { !fenced.contains($0) }.map { lines[$0] }
  }

  /// The names by which links reach the headings, as GitHub makes them.
  var anchors: Set<String> {
    Set(
      prose.filter { $0.hasPrefix("#") }.map { heading in
        heading.drop { $0 == "#" }.dropFirst().lowercased()
          .filter { $0.isLetter || $0.isNumber || "-_ ".contains($0) }.replacing(" ", with: "-")
      }
    )
  }
}

/// A fenced block of a document.
struct CodeBlock: Sendable {
  /// The numbers of the lines between the fences, from 0.
  var body: Range<Int>
  /// The spaces before each line, as in an item of a list.
  var indentation: String
  /// The word after the opening fence.
  var language: String
  /// The reason in a comment `<!-- not run: REASON -->` on the line before the block.
  var reasonNotRun: String?
  /// The commands after `$ `, each with the lines that follow it.
  var examples: [Example] = []

  init(in lines: [String], body: Range<Int>) {
    let fence = lines[body.lowerBound - 1]
    self.body = body
    indentation = String(fence.prefix { $0 == " " })
    language = String(fence.dropFirst(indentation.count + 3))
    reasonNotRun = lines[..<(body.lowerBound - 1)].last?
      .wholeMatch(of: /\s*<!-- not run: (.+) -->/).map { String($0.output.1) }
    for number in body {
      let line = String(lines[number].dropFirst(indentation.count))
      if let last = examples.indices.last, examples[last].command.hasSuffix("\\") {
        examples[last].command += "\n" + line
        examples[last].outputStart = number + 1
      } else if line.hasPrefix("$ ") {
        examples.append(Example(command: String(line.dropFirst(2)), outputStart: number + 1))
      } else if let last = examples.indices.last {
        examples[last].output.append(line)
      }
    }
  }

  /// Whether it consists of commands with their output.
  var isSession: Bool {
    guard language == "console", let first = examples.first else { return false }
    return first.outputStart - first.command.split(separator: "\n").count == body.lowerBound
  }

  /// Whether a command starts a server, or calls one of etcd's own programs.
  var needsPeers: Bool {
    examples.contains { $0.command.contains(/(?:^|[\s;(|])(?:etcd|etcdctl|etcdutl|assayd)\s/) }
  }
}

/// A command in a document, and the output that the document shows for it.
struct Example: Sendable {
  /// Stands for any text in a line; alone in its line, for any lines.
  static let omission = "[...]"

  var command: String
  /// The number of the line after the command, from 0.
  var outputStart: Int
  var output: [String] = []

  /// Whether the document shows these lines.
  func shows(_ printed: [String]) -> Bool {
    Self.matches(output[...], printed[...], isWildcard: { $0 == Self.omission }) { shown, line in
      let pieces = shown.components(separatedBy: Self.omission).map { $0.map(Optional.some) }
      let pattern = Array(pieces.joined(separator: [nil]))
      return Self.matches(pattern[...], Array(line)[...], isWildcard: { $0 == nil }) { $0 == $1 }
    }
  }

  /// Matches as a shell's `*` does: after a mismatch, the last wildcard takes one element more.
  private static func matches<Part, Element>(
    _ whole: ArraySlice<Part>,
    _ elements: ArraySlice<Element>,
    isWildcard: (Part) -> Bool,
    fits: (Part, Element) -> Bool
  ) -> Bool {
    var (pattern, rest) = (whole, elements)
    var retry: (pattern: ArraySlice<Part>, rest: ArraySlice<Element>)?
    while let element = rest.first {
      if let part = pattern.first, isWildcard(part) {
        pattern.removeFirst()
        retry = (pattern, rest)
      } else if let part = pattern.first, fits(part, element) {
        pattern.removeFirst()
        rest.removeFirst()
      } else if let last = retry {
        (pattern, rest) = (last.pattern, last.rest.dropFirst())
        retry = (pattern, rest)
      } else {
        return false
      }
    }
    return pattern.allSatisfy(isWildcard)
  }
}
