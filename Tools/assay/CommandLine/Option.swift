/// An option of a verb.
///
/// Declare it once as a constant, list it in the verb's `options`, and read its value from
/// ``ParsedArguments`` with the same constant. Then the compiler finds misspelt names.
struct Option: Sendable {
  /// The kind of value that an option takes.
  enum Kind: Sendable {
    /// No value.
    case flag
    /// Any text.
    case text(placeholder: String)
    /// A whole number that is not negative, decimal or `0x` hexadecimal.
    case number(placeholder: String)
    /// One of a few words.
    case choice([String])
  }

  /// Long name, without the dashes.
  var name: String
  /// One-letter name; nil for none.
  var shorthand: Character?
  /// The kind of value it takes.
  var kind: Kind
  /// One line, lower case, without a full stop.
  var summary: String
  /// Whether it may be given more than once.
  var isRepeatable: Bool

  private init(
    _ name: String,
    _ shorthand: Character?,
    _ kind: Kind,
    _ summary: String,
    isRepeatable: Bool
  ) {
    self.name = name
    self.shorthand = shorthand
    self.kind = kind
    self.summary = summary
    self.isRepeatable = isRepeatable
  }

  /// Declares an option without a value.
  static func flag(_ name: String, shorthand: Character? = nil, _ summary: String) -> Option {
    Option(name, shorthand, .flag, summary, isRepeatable: true)
  }

  /// Declares an option that takes any text.
  static func text(
    _ name: String,
    _ placeholder: String,
    shorthand: Character? = nil,
    _ summary: String,
    isRepeatable: Bool = false
  ) -> Option {
    Option(name, shorthand, .text(placeholder: placeholder), summary, isRepeatable: isRepeatable)
  }

  /// Declares an option that takes a whole number.
  static func number(
    _ name: String,
    _ placeholder: String,
    shorthand: Character? = nil,
    _ summary: String,
    isRepeatable: Bool = false
  ) -> Option {
    Option(name, shorthand, .number(placeholder: placeholder), summary, isRepeatable: isRepeatable)
  }

  /// Declares an option that takes one of a few words.
  static func choice(
    _ name: String,
    _ words: [String],
    shorthand: Character? = nil,
    _ summary: String,
    isRepeatable: Bool = false
  ) -> Option {
    Option(name, shorthand, .choice(words), summary, isRepeatable: isRepeatable)
  }

  /// Whether a value follows the name.
  var takesValue: Bool {
    switch kind {
    case .flag: false
    case .text, .number, .choice: true
    }
  }

  /// The placeholder for the value in help texts; nil for flags.
  var placeholder: String? {
    switch kind {
    case .flag: nil
    case .text(let placeholder), .number(let placeholder): placeholder
    case .choice(let words): words.joined(separator: "|")
    }
  }

  /// The names and the placeholder as the help lists them: `-w, --write-out simple|table|json`.
  var usage: String {
    let short = shorthand.map { "-\($0), " } ?? "    "
    return short + "--\(name)" + (placeholder.map { " \($0)" } ?? "")
  }
}

extension Option {
  /// `-h`, which every verb and group accepts.
  static let help = Option.flag("help", shorthand: "h", "show this help")
  /// `--version`, which only the tool itself accepts.
  static let version = Option.flag("version", "show the version")
  /// `--wal-dir`, as in etcd.
  static let logDirectory = Option.text(
    "wal-dir",
    "DIR",
    "directory of the WAL, if etcd runs with --wal-dir"
  )
  /// `-w`, the output format.
  static let writeOut = Option.choice(
    "write-out",
    OutputFormat.allCases.map(\.rawValue),
    shorthand: "w",
    "output format (default: simple)"
  )
}

/// An output format.
enum OutputFormat: String, CaseIterable, Sendable {
  /// Lines for people and for `grep`.
  case simple
  /// Aligned columns under a heading.
  case table
  /// One JSON value.
  case json
}
