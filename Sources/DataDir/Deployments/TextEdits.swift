/// Proposes texts in which a flag may have a new value, and all else is as it was.
///
/// It knows no syntax beyond the spellings of a flag, so most proposals are wrong. The caller reads
/// each one as the supervisor would, and takes the first that is right.
struct TextEdits {
  /// A place that looks like a flag with its value.
  private struct Setting {
    /// How the flag is written.
    enum Spelling { case option, variable, key }

    var line: Int
    var spelling: Spelling
    var flag: String
    /// The parts of its line; quotes around the value belong to `separator` and `after`.
    var before: Substring, name: Substring, separator: Substring, after: Substring
  }

  /// Maximum number of places that are tried in each way.
  private static let placeCountMax = 32

  private let lines: [Substring]
  private let flag: String
  private let value: String

  /// Prepares the change of a flag in a text.
  init(_ text: String, _ change: FlagChange) {
    lines = text.split(separator: "\n", omittingEmptySubsequences: false)
    (flag, value) = change
  }

  /// The proposals, the least intrusive first.
  var all: [String] {
    guard !value.needsQuotes else { return [] }
    let found = lines.indices.flatMap(settings)
    let own = found.filter { $0.flag == flag }.suffix(Self.placeCountMax)
    guard !value.isEmpty else {
      return own.map { text(replacing: $0.line, by: []) }
        + own.map {
          text(replacing: $0.line, by: [$0.before + $0.after.trimmingPrefix(closing($0))])
        }
    }
    let replaced = own.map {
      text(replacing: $0.line, by: [$0.before + $0.name + $0.separator + value + $0.after])
    }
    // Only these flags show where others belong: each member has one, and no group holds them.
    let patterns = found.filter { ["name", "data-dir", "initial-cluster"].contains($0.flag) }
    let isGrouped = ["-file", "cert-auth", "auto-tls"].contains(where: flag.hasSuffix)
    return replaced
      + patterns.suffix(Self.placeCountMax).reversed()
      .filter { $0.spelling != .key || !isGrouped }.flatMap(insertions)
  }

  /// Returns texts with the flag beside another one, written in the same way.
  private func insertions(beside other: Setting) -> [String] {
    let name =
      switch other.spelling {
      case .option: "--" + flag
      case .variable: flag.variableOfFlag
      case .key: flag
      }
    let (line, new) = (lines[other.line], name + other.separator + value)
    let end = other.after.prefix { "\"', \\".contains($0) }
    let isAlone = end == other.after || other.after[end.endIndex...].hasPrefix("#")
    let start = other.before.drop { " \t-\"'".contains($0) }
    guard isAlone, ["", "export ", "Environment=", "Environment=\""].contains(start) else {
      guard other.spelling == .option else { return [] }
      let rest = line[other.name.startIndex...]
      return [text(replacing: other.line, by: [other.before + new + closing(other) + " " + rest])]
    }
    let own = other.before + new + (end == other.after ? end : end.prefix { $0 != " " })
    // The last line of a command that is continued has no backslash, and may close a quote.
    let continued = other.before + new + closing(other) + " \\"
    return [[line, own], [continued, line]].map { text(replacing: other.line, by: $0) }
  }

  /// Returns the quote that ends the value of a setting; empty if it has none.
  private func closing(_ setting: Setting) -> Substring {
    setting.separator.suffix(1).filter { "\"'".contains($0) }[...]
  }

  private func text(replacing place: Int, by new: [Substring]) -> String {
    (lines[..<place] + new[...] + lines[(place + 1)...]).joined(separator: "\n")
  }

  /// Finds `--name=value`, `--name value`, `ETCD_NAME=value`, `ETCD_NAME: value` and `name: value`.
  private func settings(inLine place: Int) -> [Setting] {
    let line = lines[place]
    var (found, rest) = ([Setting](), line)
    guard !line.drop(while: \.isWhitespace).hasPrefix("#") else { return [] }
    while !rest.isEmpty {
      let name = rest.prefix { $0.isLetter || $0.isNumber || $0 == "-" || $0 == "_" }
      rest = rest.dropFirst(max(name.count, 1))
      let (spelling, flag): (Setting.Spelling, String) =
        name.hasPrefix("--")
        ? (.option, String(name.dropFirst(2)))
        : String(name).flagOfVariable.map { (.variable, $0) } ?? (.key, String(name))
      let marks = spelling == .option ? "= " : spelling == .variable ? "=:" : ":"
      guard !name.isEmpty, let mark = rest.first, marks.contains(mark) else { continue }
      var start = mark == "=" ? rest.dropFirst() : rest.dropFirst().drop { $0 == " " }
      let quote = start.first.flatMap { "\"'".contains($0) ? $0 : nil }
      start = start.dropFirst(quote == nil ? 0 : 1)
      let after = start.drop { letter in quote.map { $0 != letter } ?? !" \t\"'\\".contains(letter)
      }
      found.append(
        Setting(
          line: place,
          spelling: spelling,
          flag: flag,
          before: line[..<name.startIndex],
          name: name,
          separator: rest[..<start.startIndex],
          after: after
        )
      )
    }
    return found
  }
}

extension String {
  /// Whether it has a character that a shell, systemd or YAML may take for syntax.
  var needsQuotes: Bool {
    !unicodeScalars.allSatisfy { $0.isOfName || "/.-+:=,[]".unicodeScalars.contains($0) }
  }
}
