internal import Environment
internal import SystemIO

extension Command {
  /// `assay man`: the man pages of the tool.
  static let man = Command(
    "man",
    "prints or writes the man pages",
    discussion: """
      There is a page for the tool and one for each verb, such as assay-wal-dump(1). They say
      what -h says. Without --output, the page of VERB is printed. With --output, that page and
      those of all verbs below it are written to a new folder; `man` finds them once they lie
      in a folder such as /usr/local/share/man/man1.
      """,
    arguments: [verb],
    options: [outputFolder],
    examples: [
      Example("man snap backup | man -l -", "reads one page"),
      Example("man --output man1", "writes all pages"),
    ],
    run: writeManPages
  )
}

private let verb = Argument("VERB", "words of a verb (default: the tool itself)", count: .any)
private let outputFolder = Option.text("output", "NEW", "folder to write; must not exist")

private func writeManPages(_ arguments: ParsedArguments, _ output: Output) throws -> ExitStatus {
  let words = arguments.all(verb)
  var page = ManPage(.assay)
  for word in words {
    guard let child = page.child(called: word) else {
      throw UsageError("unknown verb '\(words.joined(separator: " "))'")
    }
    page = child
  }
  guard let folder = arguments.text(outputFolder) else {
    for line in page.lines { output.line(line) }
    return .clean
  }
  let disk = DiskFileSystem()
  try disk.createDirectory(folder)
  for page in page.withDescendants {
    let text = page.lines.map { $0 + "\n" }.joined()
    try disk.create("\(folder)/\(page.name).1").write(Array(text.utf8), at: 0)
  }
  output.line("wrote the man pages to \(folder)")
  return .clean
}
