internal import ByteCoding

/// What a word of the command line stands for, which its placeholder in the help tells.
enum WordKind {
  /// A path with data of etcd, which may be compressed, in an archive, or `-`.
  case source
  /// Any other path.
  case path
  /// A message or a path, which the verb tells apart.
  case either
  /// A key or a bucket, which may have any bytes.
  case key
  /// Any other text.
  case text

  init(placeholder: String) {
    switch placeholder {
    case "PATH", "OTHER": self = .source
    case "DIR", "FILE", "NEW", "SCRIPT", "merge FILE": self = .path
    case "KEY", "PREFIX", "BUCKET": self = .key
    default: self = .text
    }
  }

  /// Returns the kind of the words of an argument.
  static func of(_ argument: Argument) -> WordKind {
    argument.name == "TEXT" ? .either : WordKind(placeholder: argument.name)
  }

  /// Returns a word as verbs get it.
  ///
  /// A path keeps its bytes, and gets `./` before a dash, so that no printed command takes it for
  /// an option.
  func value(of word: String) -> String {
    switch self {
    case .source, .path: word.utf8.first == UInt8(ascii: "-") && word != "-" ? "./" + word : word
    case .either, .key: word
    case .text: String(decoding: word.systemBytes, as: UTF8.self)
    }
  }
}
