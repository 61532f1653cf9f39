import Foundation
import TestRunning
import TestSupport
import Testing

@testable import assay

/// What the documents say of the repository and of the command line is there.
@Suite(.deadline)
struct DocumentTests {
  @Test func `the README opens with one sentence, and has at most 900 words`() throws {
    let readme = try Document("README.md")
    let lines = readme.lines.filter { !$0.isEmpty }
    #expect(lines[0] == "# Assay")
    #expect(lines[1].hasSuffix(".") && !lines[1].contains(". "))
    #expect(readme.text.split(whereSeparator: \.isWhitespace).count <= 900)
  }

  @Test func `the README links every page of the manual`() throws {
    let readme = try Document("README.md").text
    let pages = try Document.manual().map(\.path)
    #expect(pages.count >= 10)
    #expect(pages.filter { !readme.contains("](\($0))") } == [])
  }

  @Test(arguments: try Document.all())
  func `every link leads to a file and a heading`(document: Document) throws {
    let folder = (document.path as NSString).deletingLastPathComponent
    for line in document.prose where line.contains("](") {
      for link in line.matches(of: /\]\(([\w.\/+-]*)(?:#([\w-]+))?\)/) {
        let (whole, file, anchor) = link.output
        let path = file.isEmpty ? document.path : "./\(folder)/\(file)"
        #expect(FileManager.default.fileExists(atPath: Repository.path(path)), "\(whole)")
        guard let anchor else { continue }
        let isThere = try Document(path).anchors.contains(String(anchor))
        #expect(isThere, "\(whole)")
      }
    }
  }

  /// The examples that are run prove this of themselves.
  @Test(arguments: try Document.withExamples())
  func `every verb and option in the text exists`(document: Document) {
    let quoted = document.prose.joined(separator: " ").components(separatedBy: "`").enumerated()
      .filter { !$0.offset.isMultiple(of: 2) }.map(\.element)
    let notRun = document.blocks.filter { $0.reasonNotRun != nil }.flatMap(\.examples)
    for line in quoted + notRun.map(\.command) where line.hasPrefix("assay ") {
      let words = line.prefix { !"|>".contains($0) }.split(whereSeparator: \.isWhitespace)
      #expect(Self.unknown(in: words.dropFirst().map(String.init)) == [], "\(line)")
    }
  }

  @Test func `an unknown verb or option is noticed`() {
    #expect(Self.unknown(in: ["wal", "mend", "DIR"]) == ["mend"])
    #expect(Self.unknown(in: ["repair", "DIR", "--in-place", "--force"]) == ["--force"])
  }

  /// Returns the verbs and long options that `assay` does not have; placeholders are upper case.
  private static func unknown(in words: [String]) -> [String] {
    var (command, rest) = (Command.assay, words[...])
    while !command.verbs.isEmpty, let word = rest.first, word.first?.isLowercase == true {
      guard let verb = command.verbs.first(where: { $0.isCalled(word) }) else { return [word] }
      (command, rest) = (verb, rest.dropFirst())
    }
    let options = (command.options + [.help, .version]).map { "--" + $0.name }
    return rest.filter { $0.hasPrefix("--") && !options.contains($0) }
  }
}
