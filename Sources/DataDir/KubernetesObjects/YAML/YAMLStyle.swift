internal import ByteCoding

/// The style in which a string is written in YAML.
enum YAMLStyle {
  /// As it is.
  case plain
  /// Single-quoted, because a character would have a meaning in a plain string.
  case singleQuoted
  /// Double-quoted, because it needs escapes or would be read as another type.
  case doubleQuoted
  /// A literal block, after `|`.
  case literal

  /// Chooses the style of a text.
  ///
  /// - Complexity: O(*n*)
  init(of text: String, _ scalars: [Unicode.Scalar]) {
    let hasEscapes = scalars.contains { $0 != "\n" && $0.needsYAMLEscape }
    if scalars.contains("\n") {
      let hasSpaceAtLineEnd = zip(scalars, scalars.dropFirst() + ["\n"])
        .contains { $0 == " " && $1 == "\n" }
      self = hasEscapes || hasSpaceAtLineEnd ? .doubleQuoted : .literal
    } else if hasEscapes || text.isReadAsOtherYAML {
      self = .doubleQuoted
    } else {
      self = Self.hasIndicator(scalars) ? .singleQuoted : .plain
    }
  }

  /// Whether a character of a line has a special meaning in YAML.
  private static func hasIndicator(_ scalars: [Unicode.Scalar]) -> Bool {
    guard let first = scalars.first, let last = scalars.last else { return false }
    if first == " " || last == " " || "#,[]{}&*!|>'\"%@`".unicodeScalars.contains(first) {
      return true
    }
    if first == "?" || first == "-", scalars.count == 1 || scalars[1] == " " { return true }
    if ["---", "..."].contains(where: { scalars.starts(with: $0.unicodeScalars) }) { return true }
    if last == ":" { return true }
    return zip(scalars, scalars.dropFirst()).contains { (one: Unicode.Scalar, next) -> Bool in
      one == ":" ? next == " " : one == " " && next == "#"
    }
  }
}

extension Unicode.Scalar {
  /// Whether the character can only be written as an escape.
  var needsYAMLEscape: Bool {
    switch value {
    case 0x0a, 0x20...0x7e, 0xa0...0x2027, 0x202a...0xfefe, 0xff00...0xfffd: false
    default: true
    }
  }
}

extension String {
  /// Whether YAML 1.1 reads the plain text as a number, a Boolean, a date or `null`.
  fileprivate var isReadAsOtherYAML: Bool {
    guard let first = utf8.first else { return true }
    switch first {
    case UInt8(ascii: "0")...UInt8(ascii: "9"), UInt8(ascii: "+"), UInt8(ascii: "-"):
      return isYAMLInfinity || isYAMLNumber || isSexagesimal || isYAMLDate
    case UInt8(ascii: "."):
      return isYAMLInfinity || [".nan", ".NaN", ".NAN"].contains(self)
        || (isDecimal && Double(self)?.isFinite == true)
    default: return Self.wordsOfYAML.contains(self)
    }
  }

  private static let wordsOfYAML: Set<String> = {
    let words = ["y", "yes", "on", "true", "n", "no", "off", "false", "null"]
    let forms = words.flatMap { [$0, $0.prefix(1).uppercased() + $0.dropFirst(), $0.uppercased()] }
    return Set(forms + ["~", "<<"])
  }()

  private var isYAMLInfinity: Bool {
    let magnitude = first == "+" || first == "-" ? String(dropFirst()) : self
    return [".inf", ".Inf", ".INF"].contains(magnitude)
  }

  /// Whether it is a number, in which `_` may separate digits.
  private var isYAMLNumber: Bool {
    let plain = filter { $0 != "_" }
    var digits = plain.first == "+" || plain.first == "-" ? plain.dropFirst() : plain[...]
    var radix = 10
    if digits.hasPrefix("0"), digits.count > 1 {
      switch digits.dropFirst().first?.lowercased() {
      case "x": radix = 16
      case "o": radix = 8
      case "b": radix = 2
      default: break
      }
      if radix != 10 { digits = digits.dropFirst(2) }
    }
    if radix == 10 { return plain.isDecimal && Double(plain)?.isFinite == true }
    guard digits.first?.isHexDigit == true else { return false }
    if plain.first == "-" { return Int64("-" + digits, radix: radix) != nil }
    let isSigned = plain.first == "+"
    return isSigned ? Int64(digits, radix: radix) != nil : UInt64(digits, radix: radix) != nil
  }

  /// Whether it is a decimal number with an optional fraction and exponent.
  private var isDecimal: Bool {
    var rest = utf8[...]
    func digits() -> Int {
      let count = rest.prefix { $0 &- UInt8(ascii: "0") < 10 }.count
      rest = rest.dropFirst(count)
      return count
    }
    func skip(_ options: String) -> Bool {
      guard let next = rest.first, options.utf8.contains(next) else { return false }
      rest = rest.dropFirst()
      return true
    }
    _ = skip("+-")
    let whole = digits()
    let fraction = skip(".") ? digits() : 0
    guard whole + fraction > 0 else { return false }
    if skip("eE") {
      _ = skip("+-")
      guard digits() > 0 else { return false }
    }
    return rest.isEmpty
  }

  /// Whether it is a sexagesimal number, such as `1:30`.
  private var isSexagesimal: Bool {
    let unsigned = first == "+" || first == "-" ? dropFirst() : self[...]
    let parts = unsigned.split(separator: ":", omittingEmptySubsequences: false)
    guard parts.count > 1, parts[0].first?.isASCIIDigit == true,
      parts[0].allSatisfy({ $0.isASCIIDigit || $0 == "_" })
    else { return false }
    for (position, part) in parts.enumerated().dropFirst() {
      let isLast = position == parts.count - 1
      let pieces = part.split(separator: ".", maxSplits: 1, omittingEmptySubsequences: false)
      guard let number = Int(pieces[0]), number < 60, pieces[0].count <= 2,
        pieces[0].allSatisfy(\.isASCIIDigit), pieces.count == 1 || isLast
      else { return false }
      if pieces.count == 2, !pieces[1].allSatisfy({ $0.isASCIIDigit || $0 == "_" }) { return false }
    }
    return true
  }

  /// Whether it is a date, with or without a time of day.
  private var isYAMLDate: Bool {
    let separators = ["-", "-", "Tt ", ":", ":"]
    var rest = self[...]
    var numbers: [Int] = []
    for position in 0...separators.count {
      let digits = rest.prefix(while: \.isASCIIDigit)
      guard let number = Int(digits), position == 0 ? digits.count == 4 : digits.count <= 2 else {
        return false
      }
      numbers.append(number)
      rest = rest.dropFirst(digits.count)
      if position == 2, rest.isEmpty { break }
      guard position < separators.count else { break }
      guard let next = rest.first, separators[position].contains(next) else { return false }
      rest = rest.dropFirst()
    }
    guard (1...12).contains(numbers[1]), (1...31).contains(numbers[2]) else { return false }
    guard numbers.count > 3 else { return true }
    guard numbers[3] < 24, numbers[4] < 60, numbers[5] < 60 else { return false }
    if rest.first == "." { rest = rest.dropFirst().drop(while: \.isASCIIDigit) }
    let hasT = contains { $0 == "T" || $0 == "t" }
    if !hasT { return rest.isEmpty }
    if rest == "Z" { return true }
    let zone = rest.dropFirst().split(separator: ":", omittingEmptySubsequences: false)
    return (rest.first == "+" || rest.first == "-") && zone.count == 2
      && zone.allSatisfy { $0.count == 2 && $0.allSatisfy(\.isASCIIDigit) }
  }
}

extension Character {
  fileprivate var isASCIIDigit: Bool { "0" <= self && self <= "9" }
}
