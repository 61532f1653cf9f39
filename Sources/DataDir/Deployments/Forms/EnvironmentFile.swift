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
    /// `docker run --env-file`, which takes the rest of the line as it is.
    case docker
  }

  /// The variables that the file sets.
  private(set) var variables: [String: String] = [:]
  private var budget = ExpansionBudget()

  /// Whether the first line of a text that is no comment is an assignment; nil if there is none.
  static func begins(_ text: String) -> Bool? {
    text.split(separator: "\n").lazy.map { $0.drop { $0 == " " || $0 == "\t" } }
      .first { $0.first.map { !"#;".contains($0) } ?? false }
      .map { line in
        var rest = line.unicodeScalars
        return name(&rest) != nil
      }
  }

  /// Reads a text.
  ///
  /// - Throws: ``DeploymentError`` for a line that is neither an assignment nor a comment.
  init(_ text: String, path: String, by reader: Reader) throws(DeploymentError) {
    var rest = text[...].unicodeScalars
    func failure(at start: String.Index, _ reason: String) -> DeploymentError {
      DeploymentError(path, "line \(text.utf8[..<start].count { $0 == 0x0A } + 1)\(reason)")
    }
    while !rest.isEmpty {
      let start = rest.startIndex
      rest = rest.drop(while: \.isBlank)
      // systemd skips a line with `export`, because the name then has a space in it.
      let isSkipped = reader == .systemd && rest.starts(with: "export ".unicodeScalars)
      if let name = Self.name(&rest) {
        let found = reader == .docker ? String(rest.prefix { $0 != "\n" }) : value(&rest, reader)
        guard let found else { throw failure(at: start, ": a quote is not closed") }
        if !isSkipped { variables[name] = found }
      } else if reader == .shell, let first = rest.first, !"#;\n".unicodeScalars.contains(first) {
        throw failure(at: start, " is not NAME=VALUE")
      }
      rest = rest.drop { $0 != "\n" }.dropFirst()
    }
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
      if reader == .shell, quote == nil, followsBlank, scalar == "#" { break }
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
        if reader == .shell, quote != "'", scalar == "$" || scalar == "`" {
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
