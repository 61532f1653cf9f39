/// A file of variables such as `ETCD_NAME=m1`.
///
/// > Source: systemd.exec(5), `EnvironmentFile=`; Docker's manual, "Set environment variables".
struct EnvironmentFile {
  /// The programs that read such a file, each by its own rules.
  enum Reader {
    /// It removes quotes, and knows neither `$NAME` nor a comment after a value.
    case systemd
    /// A shell or Compose, which knows both.
    case shell
    /// Any of these, for a file of which nothing shows who reads it.
    case any
    /// `docker run --env-file`, which takes the rest of the line as it is.
    case docker
  }

  /// The variables that the file sets.
  private(set) var variables: [String: String] = [:]
  private var budget = ExpansionBudget()

  /// Words with which a line of a shell can change variables, or start the server.
  private static let commands: Set = [
    ".", "source", "eval", "exec", "set", "unset", "export", "declare", "readonly", "read", "if",
    "case", "for", "while", "until", "test", "[", "[[", "{", "function",
  ]

  /// Whether a text begins with an assignment, or has one of etcd; nil if it has only comments.
  static func begins(_ text: String) -> Bool? {
    let lines = text.split(separator: "\n")
    guard
      let first = lines.lazy.map({ $0.unicodeScalars.drop(while: \.isBlank) })
        .first(where: { $0.first != nil && !$0.isComment })
    else { return nil }
    var rest = first
    return name(&rest) != nil
      || !text.hasPrefix("#!")
        && lines.contains { line in
          var rest = line.unicodeScalars
          return name(&rest)?.hasPrefix("ETCD_") == true
        }
  }

  /// Reads a text.
  ///
  /// - Throws: ``DeploymentError`` for a line that a shell may carry out, if one may read the file.
  init(_ text: String, path: String, by reader: Reader) throws(DeploymentError) {
    var rest = text[...].unicodeScalars
    func failure(at start: String.Index, _ reason: String) -> DeploymentError {
      DeploymentError(path, "line \(text.utf8[..<start].count { $0 == 0x0A } + 1)\(reason)")
    }
    // Before systemd 254, a comment that ends in a backslash goes on in the next line.
    var mayBeComment = false
    while !rest.isEmpty {
      let start = rest.startIndex
      rest = rest.drop(while: \.isBlank)
      let line = rest.prefix { $0 != "\n" }
      // systemd skips a line with `export`, because the name then has a space in it.
      let isSkipped = reader == .systemd && rest.starts(with: "export ".unicodeScalars)
      if let name = Self.name(&rest) {
        let found = reader == .docker ? String(rest.prefix { $0 != "\n" }) : value(&rest, reader)
        guard let found else { throw failure(at: start, ": a quote is not closed") }
        if !isSkipped {
          variables[name] = mayBeComment && variables[name] != found ? .unknown : found
        }
      } else if !line.isEmpty, !line.isComment,
        reader == .shell || reader == .any && Self.isCommand(line)
      {
        throw failure(at: start, " is not NAME=VALUE")
      }
      mayBeComment = (reader == .systemd || reader == .any) && line.isComment && line.isContinued
      rest = rest.drop { $0 != "\n" }.dropFirst()
    }
  }

  /// Whether a line that systemd ignores has an effect in a shell.
  private static func isCommand(_ line: Scalars) -> Bool {
    let words = line.split(whereSeparator: \.isBlank).map { String($0) }
    return commands.contains(words.first ?? "")
      || words.contains { $0.hasPrefix("--") || $0.contains("ETCD_") || $0.hasSuffix("/etcd") }
  }

  /// Reads up to the value of an assignment, and returns its name; nil if the line is none.
  private static func name(_ rest: inout Scalars) -> String? {
    let start = rest.starts(with: "export ".unicodeScalars) ? rest.dropFirst(7) : rest
    let name = start.prefix(while: \.isOfName)
    let after = start.dropFirst(name.count).drop(while: \.isBlank)
    guard !name.isEmpty, after.first == "=" else { return nil }
    rest = after.dropFirst()
    return String(name)
  }

  /// Reads up to the end of a value; nil if a quote is not closed.
  private mutating func value(_ rest: inout Scalars, _ reader: Reader) -> String? {
    var (value, blanks, followsBlank) = ("", "", false)
    // A quote is one only at the beginning, or after another quoted part.
    var (quote, isBare) = (Unicode.Scalar?.none, false)
    while let scalar = rest.first, scalar != "\n" || quote != nil {
      if reader != .systemd, quote == nil, followsBlank, scalar == "#" { break }
      (rest, followsBlank) = (rest.dropFirst(), scalar.isBlank)
      if scalar == quote {
        quote = nil
      } else if quote == nil, scalar.isBlank {
        if isBare { blanks.unicodeScalars.append(scalar) }
      } else if quote == nil, !isBare, scalar == "'" || scalar == "\"" {
        quote = scalar
      } else {
        value += blanks
        (blanks, isBare) = ("", quote == nil)
        if reader != .systemd, quote != "'", scalar == "$" || scalar == "`" {
          value += scalar == "$" ? rest.expansion(variables, &budget) : .unknown
        } else if scalar == "\\", quote != "'", let next = rest.popFirst() {
          if quote != nil, !"\"\\`$\n".unicodeScalars.contains(next) { value += "\\" }
          if next != "\n" { value.unicodeScalars.append(next) }
        } else {
          value.unicodeScalars.append(scalar)
        }
      }
    }
    return quote == nil ? value : nil
  }

  /// Returns a line that sets a flag, with quotes only if the value needs them.
  static func line(setting flag: String, to value: String) -> String {
    let escaped = value.unicodeScalars.map {
      ("\"\\`$".unicodeScalars.contains($0) ? "\\" : "") + String($0)
    }
    return flag.variableOfFlag + "=" + (value.needsQuotes ? "\"\(escaped.joined())\"" : value)
  }
}

extension ServerStart {
  /// Adds the variables of a file.
  mutating func read(_ path: String, by reader: EnvironmentFile.Reader, _ files: SettingFiles)
    throws
  {
    let file = try EnvironmentFile(try files.text(path), path: path, by: reader)
    variables.merge(file.variables) { $1 }
    sources.append(Source(path: path, form: .environment))
  }
}
