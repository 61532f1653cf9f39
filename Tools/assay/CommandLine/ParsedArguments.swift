internal import DataDirReading
internal import Unpacking

/// The arguments and options of a verb's command line; every value is valid for its option.
struct ParsedArguments: Sendable {
  /// Values by option name, in the order given; a flag has an empty text each time it was given.
  private var values: [String: [String]] = [:]
  /// Words by argument name.
  private var words: [String: [String]] = [:]

  /// Creates an empty command line.
  init() {}

  /// Whether an option was given.
  func has(_ option: Option) -> Bool { values[option.name] != nil }

  /// Throws if one of some options was given, because they do not go with another option or word.
  func refuse(_ options: [Option], with other: String) throws(UsageError) {
    for option in options where has(option) {
      throw UsageError("option '--\(option.name)' cannot be used with \(other)")
    }
  }

  /// The value of an option; nil if it was not given.
  func text(_ option: Option) -> String? { values[option.name]?.last }

  /// All values of a repeatable option, in the order given.
  func texts(_ option: Option) -> [String] { values[option.name] ?? [] }

  /// The number of an option; nil if it was not given.
  func number(_ option: Option) -> UInt64? { text(option).flatMap(UInt64.init(commandLine:)) }

  /// The number of an option as an `Int`; nil if it was not given.
  ///
  /// - Throws: ``UsageError`` if it does not fit.
  func integer(_ option: Option) throws(UsageError) -> Int? {
    guard let number = number(option) else { return nil }
    guard let integer = Int(exactly: number) else {
      throw UsageError("--\(option.name) \(number) is too large")
    }
    return integer
  }

  /// The seconds of a time such as `90s`, `5m` or `2h`.
  func timeSeconds(_ option: Option) throws(UsageError) -> Double? {
    guard let text = text(option) else { return nil }
    let units: [Character?: Double] = ["s": 1, "m": 60, "h": 3_600]
    guard let unit = units[text.last], let count = UInt32(text.dropLast()) else {
      throw UsageError(
        "option '--\(option.name)' takes a time such as 90s, 5m or 2h, not '\(text)'"
      )
    }
    return Double(count) * unit
  }

  /// The first word of an argument; empty if it was not given.
  func one(_ argument: Argument) -> String { words[argument.name]?.first ?? "" }

  /// All words of an argument, in the order given.
  func all(_ argument: Argument) -> [String] { words[argument.name] ?? [] }

  /// The output format that `-w` selects.
  var writeOut: OutputFormat { text(.writeOut).flatMap(OutputFormat.init) ?? .simple }

  /// Adds a value of an option.
  mutating func append(_ value: String, to option: Option) {
    let kind = WordKind(placeholder: option.placeholder ?? "")
    values[option.name, default: []].append(kind.value(of: value))
  }

  /// Adds a word of an argument.
  mutating func append(_ word: String, to argument: Argument) {
    words[argument.name, default: []].append(WordKind.of(argument).value(of: word))
  }
}

extension UInt64 {
  /// Reads a whole number: decimal, also with commas between thousands as reports print it, or
  /// hexadecimal with `0x`.
  init?(commandLine text: String) {
    guard text.first?.isNumber == true else { return nil }
    if text.hasPrefix("0x") || text.hasPrefix("0X") {
      self.init(text.dropFirst(2), radix: 16)
      return
    }
    let groups = text.split(separator: ",", omittingEmptySubsequences: false)
    guard groups.count == 1 || groups[0].count <= 3,
      groups.dropFirst().allSatisfy({ $0.count == 3 })
    else { return nil }
    self.init(groups.joined())
  }
}

extension ParsedArguments {
  /// Returns the path of an argument, or the only data directory below that path.
  func located(_ argument: Argument) throws -> String {
    try DataDirLayout.located(one(argument), on: userFiles)
  }
}
