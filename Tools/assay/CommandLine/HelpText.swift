/// The help text of one node of the command tree.
struct HelpText {
  private let path: String
  private let command: Command

  /// Creates the help of a command reached by a path such as `assay wal dump`.
  init(path: String, _ command: Command) {
    self.path = path
    self.command = command
  }

  /// All lines of the help, without trailing spaces.
  var lines: [String] {
    var lines = ["\(path): \(command.summary)", "", "USAGE", "  \(usage)"]
    if !command.discussion.isEmpty {
      lines.append("")
      lines += command.discussion.split(separator: "\n", omittingEmptySubsequences: false)
        .map(String.init)
    }
    var headings: [String] = []
    for verb in command.verbs where !headings.contains(verb.heading) {
      headings.append(verb.heading)
    }
    for heading in headings {
      let rows = command.verbs.filter { $0.heading == heading }.map { (verbUsage($0), $0.summary) }
      lines += section(heading, rows, alignedWith: command.verbs.map(verbUsage))
    }
    lines += section("ARGUMENTS", command.arguments.map { ($0.usage, $0.summary) })
    lines += section("OPTIONS", options.map { ($0.usage, $0.summary) })
    for (position, example) in command.examples.enumerated() {
      if position == 0 { lines += ["", "EXAMPLES"] }
      lines += ["  assay \(example.line)", "      \(example.purpose)"]
    }
    let statuses = ExitStatus.allCases.map { "\($0.rawValue) \($0.meaning)" }
    return lines + ["", "EXIT STATUS", "  " + statuses.joined(separator: ", ")]
  }

  /// The options that the node takes, `-h` included.
  var options: [Option] {
    path == Command.assay.name ? [.version, .help] : command.options + [.help]
  }

  /// The form of the command line, such as `assay wal list [OPTIONS] PATH`.
  var usage: String {
    switch command.body {
    case .group: "\(path) VERB ..."
    case .verb:
      ([path] + (command.options.isEmpty ? [] : ["[OPTIONS]"]) + command.arguments.map(\.usage))
        .joined(separator: " ")
    }
  }

  /// Returns a verb with its arguments, or a group with its verbs.
  private func verbUsage(_ verb: Command) -> String {
    switch verb.body {
    case .group(let verbs): verb.name + " " + verbs.map(\.name).joined(separator: "|")
    case .verb: ([verb.name] + verb.arguments.map(\.usage)).joined(separator: " ")
    }
  }

  /// Returns a heading and two columns; where the first column is too wide, the second one starts
  /// on the next line.
  private func section(
    _ heading: String,
    _ rows: [(String, String)],
    alignedWith names: [String] = []
  ) -> [String] {
    guard !rows.isEmpty else { return [] }
    let widthMax = 34
    let width = (rows.map(\.0) + names).map(\.count).filter { $0 <= widthMax }.max() ?? widthMax
    return ["", heading]
      + rows.flatMap { name, summary in
        guard name.count <= width else {
          return ["  " + name, String(repeating: " ", count: width + 4) + summary]
        }
        let padding = String(repeating: " ", count: width - name.count)
        return ["  \(name)\(padding)  \(summary)"]
      }
  }
}
