internal import ByteCoding

/// The values of all flags: from the command line and the environment, or from a file.
struct Settings {
  private var groups = FlagGroup.all
  private var values: [String: String] = [:]
  /// Environment variables that begin with `ETCD_` and belong to no flag.
  private(set) var unknownVariables: [String] = []

  /// An invalid setting.
  struct Problem: Error, Equatable {
    /// What is wrong.
    let message: String
    /// Exit status of the server: 2 for a flag that it cannot read, else 1.
    var status: Int32 = 1
  }

  /// Reads the settings.
  ///
  /// - Parameters:
  ///   - words: The command line without the program.
  ///   - environment: Names and values of environment variables.
  ///   - read: Reads a file.
  /// - Throws: ``Problem``
  init(
    _ words: [String],
    _ environment: [(name: String, value: String)],
    read: (String) throws(Problem) -> [UInt8]
  ) throws(Problem) {
    try take(words[...])
    try take(environment)
    let file = self["config-file"]
    if !file.isEmpty {
      // A file that was written for etcd cannot name the release.
      values = values.filter { $0.key == "etcd-version" }
      for (name, value) in try ConfigurationFile.settings(in: try read(file)) {
        guard let flag = FlagGroup.flag(named: name, in: groups) else { continue }
        // In a file, a time can also be a number of nanoseconds.
        let isBareTime = flag.kind == .duration && Int64(value) != nil
        try set(flag, isBareTime ? value + "ns" : value, "config file: \(name)")
      }
    }
  }

  /// Reads the command line of a subcommand, which has flags of its own and no variables.
  init(_ words: [String], of groups: [FlagGroup]) throws(Problem) {
    self.groups = groups
    try take(words[...])
  }

  /// The value of a flag, or its default.
  subscript(name: String) -> String {
    if let value = values[name] { return value }
    guard let flag = FlagGroup.flag(named: name, in: groups) else {
      preconditionFailure("no flag \(name)")
    }
    return flag.initial
  }

  /// Whether a flag was given.
  func isSet(_ name: String) -> Bool { values[name] != nil }

  /// The value of a flag that is true or false.
  func bool(_ name: String) -> Bool { GoValue.bool(self[name]) ?? false }

  /// The value of a flag that is a number.
  func number(_ name: String) -> Int64 { Int64(self[name]) ?? 0 }

  /// The value of a flag that is a time, in milliseconds.
  func milliseconds(_ name: String) -> Int64 { GoValue.milliseconds(self[name]) ?? 0 }

  /// The value of a number, or of a time in milliseconds, for which 0 stands for the default.
  func positive(_ name: String) -> Int64 {
    let values = [self[name], FlagGroup.flag(named: name, in: groups)?.initial ?? ""]
    return values.compactMap { Int64($0) ?? GoValue.milliseconds($0) }.first { $0 > 0 } ?? 0
  }

  /// The value of a flag that names a file; nil if it is empty.
  func file(_ name: String) -> String? { self[name].isEmpty ? nil : self[name] }

  /// The parts of a comma-separated value.
  func list(_ name: String) -> [String] { self[name].split(separator: ",").map(String.init) }

  // MARK: Reading flags and environment variables

  private mutating func take(_ words: ArraySlice<String>) throws(Problem) {
    var rest = words
    while let word = rest.popFirst() {
      guard word.hasPrefix("-"), word != "-", word != "--" else {
        throw Problem(message: "'\(word)' is not a valid flag")
      }
      let text = word.dropFirst(word.hasPrefix("--") ? 2 : 1)
      let parts = text.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
      let name = parts[0] == "h" ? "help" : String(parts[0])
      guard let flag = FlagGroup.flag(named: name, in: groups) else {
        throw Problem(message: "flag provided but not defined: -\(name)", status: 2)
      }
      if parts.count == 2 {
        try set(flag, String(parts[1]), "flag -\(name)")
      } else if flag.kind == .bool {
        try set(flag, "true", "flag -\(name)")
      } else if let value = rest.popFirst() {
        try set(flag, value, "flag -\(name)")
      } else {
        throw Problem(message: "flag needs an argument: -\(name)", status: 2)
      }
    }
  }

  private mutating func take(
    _ environment: [(name: String, value: String)]
  ) throws(Problem) {
    for (variable, value) in environment where variable.hasPrefix("ETCD_") && !value.isEmpty {
      let name = variable.dropFirst(5).lowercased().replacing("_", with: "-")
      guard let flag = FlagGroup.flag(named: name, in: groups), name != "version", name != "help"
      else {
        if !Self.otherVariables.contains(variable) { unknownVariables.append(variable) }
        continue
      }
      guard !isSet(flag.name) else {
        throw Problem(
          message: "conflicting environment variable \"\(variable)\" is shadowed by corresponding "
            + "command-line flag (either unset environment variable or disable flag)"
        )
      }
      try set(flag, value, "environment variable \(variable)")
    }
  }

  /// Variables that etcd or its tests use, and that belong to no flag.
  private static let otherVariables: Set<String> = [
    "ETCD_VERIFY", "ETCD_UNSUPPORTED_ARCH", "ETCD_VERSION", "ETCD_HELP",
  ]

  private mutating func set(_ flag: Flag, _ value: String, _ place: String) throws(Problem) {
    let isValid =
      switch flag.kind {
      case .text, .list: true
      case .bool: GoValue.bool(value) != nil
      case .number(let range): Int64(value).map(range.contains) ?? false
      case .duration: GoValue.milliseconds(value) != nil
      }
    guard isValid else {
      throw Problem(message: "invalid value \"\(value)\" for \(place): parse error", status: 2)
    }
    let earlier = flag.kind == .list ? values[flag.name].map { $0 + "," } : nil
    values[flag.name] = (earlier ?? "") + value
  }
}

/// Parses values in the syntax of Go.
enum GoValue {
  /// Parses `true` or `false` in the forms that Go accepts; nil for anything else.
  static func bool(_ text: String) -> Bool? {
    switch text {
    case "1", "t", "T", "true", "TRUE", "True": true
    case "0", "f", "F", "false", "FALSE", "False": false
    default: nil
    }
  }

  /// A time such as `1h0m0s`, `1.5s` or `100ms`, in whole milliseconds; nil for any other text.
  static func milliseconds(_ text: String) -> Int64? {
    if text == "0" { return 0 }
    var rest = text[...]
    var sum = 0.0
    while !rest.isEmpty {
      let digits = rest.prefix { $0.isNumber || $0 == "." }
      rest = rest.dropFirst(digits.count)
      let letters = rest.prefix { !$0.isNumber && $0 != "." }
      rest = rest.dropFirst(letters.count)
      guard let number = Double(digits), let unit = units[String(letters)] else { return nil }
      sum += number * unit
    }
    return text.isEmpty || sum >= 9e15 ? nil : Int64(sum)
  }

  private static let units = [
    "h": 3_600_000, "m": 60_000, "s": 1_000, "ms": 1, "us": 0.001, "µs": 0.001, "μs": 0.001,
    "ns": 0.000_001,
  ]
}
