internal import AssayKit

/// The man page of one node of the command tree, in the macros of man(7).
struct ManPage {
  /// The day of `Version.current`, for the foot of each page.
  private static let date = "2026-12-26"

  /// The words that lead to the node, such as `assay`, `wal`, `dump`.
  private let path: [String]
  private let command: Command

  /// Creates the page of the root of a tree.
  init(_ root: Command) { self.init(path: [root.name], root) }

  private init(path: [String], _ command: Command) {
    self.path = path
    self.command = command
  }

  /// The name by which `man` finds it, such as `assay-wal-dump`.
  var name: String { path.joined(separator: "-") }

  /// The pages of the verbs of a group.
  var children: [ManPage] { command.verbs.map { ManPage(path: path + [$0.name], $0) } }

  /// This page and all below it.
  var withDescendants: [ManPage] { [self] + children.flatMap(\.withDescendants) }

  /// Returns the page of a verb of this group; nil if there is no such verb.
  func child(called word: String) -> ManPage? { children.first { $0.command.isCalled(word) } }

  /// All lines of the page.
  var lines: [String] {
    let help = HelpText(path: path.joined(separator: " "), command)
    let title = Roff.escaped(name.uppercased())
    var lines = [
      ".TH \(title) 1 \(Self.date) \"assay \(Version.current)\" \"Assay Manual\"",
      // A hyphen at the end of a line would look like a part of an option.
      ".nh", ".ad l",
    ]
    lines += section("NAME", Roff.filled("\(name) - \(command.summary)"))
    lines += section("SYNOPSIS", [Roff.bold(help.usage)])
    lines += section("DESCRIPTION", description)
    lines += section("VERBS", children.flatMap { item("\($0.name)(1)", $0.command.summary) })
    lines += section("ARGUMENTS", command.arguments.flatMap { item($0.usage, $0.summary) })
    lines += section(
      "OPTIONS",
      help.options.flatMap { item($0.usage.drop { $0 == " " }, $0.summary) }
    )
    lines += section(
      "EXIT STATUS",
      ExitStatus.allCases.flatMap { item("\($0.rawValue)", $0.meaning) }
    )
    lines += section("EXAMPLES", command.examples.flatMap { item("assay \($0.line)", $0.purpose) })
    let groups = path.indices.dropFirst().map { "`\(path[..<$0].joined(separator: "-"))`(1)" }
    return lines + section("SEE ALSO", Roff.filled(groups.joined(separator: ", ")))
  }

  /// The paragraphs of the discussion; those that are indented or have columns keep their lines.
  private var description: [String] {
    let paragraphs = command.discussion.split(separator: "\n\n").map { paragraph in
      paragraph.contains("  ") ? Roff.verbatim(paragraph) : Roff.filled(paragraph)
    }
    return Array(paragraphs.joined(separator: [".PP"]))
  }

  private func section(_ heading: String, _ body: [String]) -> [String] {
    body.isEmpty ? [] : [".SH \(heading)"] + body
  }

  private func item(_ tag: some StringProtocol, _ text: String) -> [String] {
    [".TP", Roff.bold(tag)] + Roff.filled(text)
  }
}

/// Text as lines of roff.
enum Roff {
  /// mandoc's limit for the style of a source line.
  private static let lineByteCountMax = 80

  /// Returns text that the formatter wraps; what stands between backquotes becomes bold.
  static func filled(_ text: some StringProtocol) -> [String] {
    let pieces = text.split(separator: "`", omittingEmptySubsequences: false).enumerated()
    let marked = pieces.map { $0.isMultiple(of: 2) ? escaped($1) : bold($1) }.joined()
    var lines: [String] = []
    for word in marked.split(whereSeparator: \.isWhitespace) {
      if let last = lines.last, last.utf8.count + 1 + word.utf8.count <= lineByteCountMax {
        lines[lines.count - 1] += " " + word
      } else {
        lines.append(textLine(String(word)))
      }
    }
    return lines
  }

  /// Returns text whose lines and spaces stay as they are.
  static func verbatim(_ text: some StringProtocol) -> [String] {
    [".nf"] + text.split(separator: "\n").map { textLine(escaped($0)) } + [".fi"]
  }

  /// Returns text in bold.
  static func bold(_ text: some StringProtocol) -> String { "\\fB\(escaped(text))\\fR" }

  /// Returns text that is shown as it is; groff would replace some of ASCII by typographic signs,
  /// which a shell does not take.
  static func escaped(_ text: some StringProtocol) -> String {
    text.unicodeScalars.map { scalar in
      switch scalar {
      case "\\": return "\\e"
      case "-": return "\\-"
      case "'": return "\\(aq"
      case "`": return "\\(ga"
      case "^": return "\\(ha"
      case "~": return "\\(ti"
      case _ where scalar.isASCII: return String(scalar)
      default:
        let digits = String(scalar.value, radix: 16, uppercase: true)
        return "\\[u\(String(repeating: "0", count: max(0, 4 - digits.count)))\(digits)]"
      }
    }.joined()
  }

  /// Keeps a line that begins with a full stop from being read as a macro.
  private static func textLine(_ line: String) -> String {
    line.hasPrefix(".") ? "\\&" + line : line
  }
}
