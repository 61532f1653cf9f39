/// The rest of a text that is being read.
typealias Scalars = Substring.UnicodeScalarView

extension String {
  /// What stands for text that the files do not show; U+FFFF is no character.
  static let unknown = "\u{FFFF}"

  /// Whether the files do not show all of this text.
  var isUnknown: Bool { unicodeScalars.contains("\u{FFFF}") }

  /// The parts of `NAME=VALUE`; nil for any other text.
  var assignment: (name: String, value: String)? {
    let name = unicodeScalars.prefix(while: \.isOfName)
    let rest = unicodeScalars.dropFirst(name.count)
    return name.isEmpty || rest.first != "=" ? nil : (String(name), String(rest.dropFirst()))
  }

  /// The variable that sets the flag of this name.
  var variableOfFlag: String { "ETCD_" + uppercased().map { $0 == "-" ? "_" : $0 } }

  /// The flag that the variable of this name sets; nil if etcd does not read the variable.
  var flagOfVariable: String? {
    let flag = String(dropFirst(5).lowercased().map { $0 == "_" ? "-" : $0 })
    return flag.variableOfFlag == self ? flag : nil
  }
}

extension Unicode.Scalar {
  /// Whether it may be in the name of a variable.
  var isOfName: Bool { self == "_" || isASCII && properties.isXIDContinue }

  /// Whether it is a space or a tab.
  var isBlank: Bool { self == " " || self == "\t" }
}

/// The bytes that variables may still add to a file; without a limit, each line could double them.
struct ExpansionBudget {
  /// Twice what Linux usually allows for the arguments and variables of a program.
  private var byteCount = 4 << 20

  /// Returns a value, or the unknown text if there is no room for it.
  mutating func take(_ value: String) -> String {
    guard value.utf8.count <= byteCount else { return .unknown }
    byteCount -= value.utf8.count
    return value
  }

  /// Returns words, or one unknown word if there is no room for them.
  mutating func take(_ words: [String]) -> [String] {
    guard words.count <= byteCount else { return [.unknown] }
    byteCount -= words.reduce(0) { $0 + $1.utf8.count + 1 }
    return byteCount < 0 ? [.unknown] : words
  }
}

extension String? {
  /// Appends text without copying the string; nil counts as the empty string.
  mutating func extend(_ text: String) { if self?.append(text) == nil { self = text } }
}

extension Scalars {
  /// Whether a line without its leading blanks is a comment for systemd.
  var isComment: Bool { first == "#" || first == ";" }

  /// Whether a line ends in a backslash that no other one escapes.
  var isContinued: Bool { !reversed().prefix { $0 == "\\" }.count.isMultiple(of: 2) }

  /// Reads what follows a `$` in a shell or in Compose, and returns its value.
  ///
  /// The output of a command is unknown, and so is a variable that is not set and has no default.
  /// So is a value that does not fit into `budget`.
  ///
  /// > Source: POSIX, "Parameter Expansion"; Compose file reference, "Interpolation".
  mutating func expansion(_ variables: [String: String], _ budget: inout ExpansionBudget) -> String
  {
    budget.take(expansion(variables))
  }

  private mutating func expansion(_ variables: [String: String]) -> String {
    if first == "(" {
      _ = enclosed("(", ")")
      return .unknown
    }
    guard first == "{" else {
      let name = prefix(while: \.isOfName)
      self = dropFirst(name.count)
      return name.isEmpty ? "$" : variables[String(name)] ?? .unknown
    }
    let inner = enclosed("{", "}")
    let name = inner.prefix(while: \.isOfName)
    var (rule, value) = (inner.dropFirst(name.count), variables[String(name)])
    if rule.first == ":" { (rule, value) = (rule.dropFirst(), value == "" ? nil : value) }
    switch rule.popFirst() {
    case nil, "?": return value ?? .unknown
    case "-": return value ?? (rule.contains { $0 == "$" || $0 == "\"" } ? .unknown : String(rule))
    case _: return .unknown
    }
  }

  /// Reads up to the bracket that closes the first one, and returns what is between them.
  private mutating func enclosed(_ open: Unicode.Scalar, _ close: Unicode.Scalar) -> Scalars {
    let inner = dropFirst()
    var depth = 0
    while let scalar = first {
      depth += scalar == open ? 1 : scalar == close ? -1 : 0
      let end = startIndex
      self = dropFirst()
      if depth == 0 { return inner[..<end] }
    }
    return inner
  }
}

/// Splits a text at white space, as systemd and Compose split a command; quotes hold words together.
///
/// > Source: systemd.syntax(7), "Quoting".
func quotedWords(_ text: String) -> [String] {
  var (words, word, quote) = ([String](), String?.none, Unicode.Scalar?.none)
  var rest = text[...].unicodeScalars
  while let scalar = rest.popFirst() {
    if scalar == quote {
      quote = nil
    } else if quote == nil, scalar == "'" || scalar == "\"" {
      (quote, word) = (scalar, word ?? "")
    } else if quote == nil, scalar.isBlank || scalar == "\n" {
      if let whole = word.take() { words.append(whole) }
    } else if scalar == "\\", let next = rest.popFirst() {
      let escapes: [Unicode.Scalar: String] = ["n": "\n", "t": "\t", "s": " "]
      if next != "\n" {
        word.extend(escapes[next] ?? (next.isOfName ? .unknown : String(next)))
      }
    } else {
      word.extend(String(scalar))
    }
  }
  return words + (word.map { [$0] } ?? [])
}
