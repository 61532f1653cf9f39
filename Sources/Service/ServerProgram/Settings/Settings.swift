internal import ByteCoding
internal import YAMLReading

/// An invalid setting.
struct SettingsProblem: Error, Equatable {
  /// What is wrong.
  let message: String
  /// Exit status of the server: 2 for a flag that it cannot read, else 1.
  var status: Int32 = 1
}

/// The values of a program's flags: from the command line and the environment, or from a file.
///
/// A value is read by the key path of its ``Setting``, as in `settings[\.member.dataDir]`.
struct Settings<Flags: ProgramFlags> {
  private let declared = Flags()
  /// All flags of the program.
  let flags: [Flag]
  private var values: [String: String] = [:]
  /// The names by which flags were given, in their order.
  private(set) var givenNames: [String] = []
  /// Environment variables that begin with `ETCD_` and belong to no flag.
  private(set) var unknownVariables: [String] = []

  /// Reads a command line without the program.
  init(_ words: [String]) throws(SettingsProblem) {
    flags = declared.flags
    try take(words[...])
  }

  /// The value of a flag, or its default.
  subscript<Value>(path: KeyPath<Flags, Setting<Value>>) -> Value {
    let setting = declared[keyPath: path]
    return setting.value(values[setting.flag.name] ?? setting.flag.initial)
  }

  /// The value of a number, or of a time in milliseconds, for which 0 stands for the default.
  func positive(_ path: KeyPath<Flags, Setting<Int64>>) -> Int64 {
    let setting = declared[keyPath: path]
    return self[path] > 0 ? self[path] : setting.value(setting.flag.initial)
  }

  /// Whether a flag was given.
  func isSet<Value>(_ path: KeyPath<Flags, Setting<Value>>) -> Bool { values[name(path)] != nil }

  /// The name of a flag, for messages.
  func name<Value>(_ path: KeyPath<Flags, Setting<Value>>) -> String {
    declared[keyPath: path].flag.name
  }

  /// The flags without effect that were given, with their values.
  var ignored: [(flag: Flag, value: String)] {
    flags.filter { $0.help == nil }.compactMap { flag in values[flag.name].map { (flag, $0) } }
  }

  /// Finds a flag by its name, or by the `experimental-` name before 3.6.
  func flag(named name: String) -> Flag? {
    let late = name.hasPrefix("experimental-") ? String(name.dropFirst(13)) : name
    return flags.first { $0.name == name || $0.name == late }
  }

  // MARK: Reading flags and environment variables

  private mutating func take(_ words: ArraySlice<String>) throws(SettingsProblem) {
    var rest = words
    while let word = rest.popFirst() {
      guard word.hasPrefix("-"), word != "-", word != "--" else {
        throw SettingsProblem(message: "'\(word)' is not a valid flag")
      }
      let text = word.dropFirst(word.hasPrefix("--") ? 2 : 1)
      let parts = text.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
      let name = parts[0] == "h" ? "help" : String(parts[0])
      guard let flag = flag(named: name) else {
        throw SettingsProblem(message: "flag provided but not defined: -\(name)", status: 2)
      }
      givenNames.append(name)
      if parts.count == 2 {
        try set(flag, String(parts[1]), "flag -\(name)")
      } else if flag.kind == .bool {
        try set(flag, "true", "flag -\(name)")
      } else if let value = rest.popFirst() {
        try set(flag, value, "flag -\(name)")
      } else {
        throw SettingsProblem(message: "flag needs an argument: -\(name)", status: 2)
      }
    }
  }

  private mutating func take(
    _ environment: [(name: String, value: String)]
  ) throws(SettingsProblem) {
    for (variable, value) in environment where variable.hasPrefix("ETCD_") && !value.isEmpty {
      let name = variable.dropFirst(5).lowercased().replacing("_", with: "-")
      guard let flag = flag(named: name), name != "version", name != "help"
      else {
        if !Self.otherVariables.contains(variable) { unknownVariables.append(variable) }
        continue
      }
      guard values[flag.name] == nil else {
        throw SettingsProblem(
          message: "conflicting environment variable \"\(variable)\" is shadowed by corresponding "
            + "command-line flag (either unset environment variable or disable flag)"
        )
      }
      givenNames.append(name)
      try set(flag, value, "environment variable \(variable)")
    }
  }

  /// Variables that etcd or its tests use, and that belong to no flag.
  private static var otherVariables: Set<String> {
    ["ETCD_VERIFY", "ETCD_UNSUPPORTED_ARCH", "ETCD_VERSION", "ETCD_HELP"]
  }

  private mutating func set(_ flag: Flag, _ value: String, _ place: String) throws(SettingsProblem)
  {
    let isValid =
      switch flag.kind {
      case .text, .list: true
      case .bool: Bool(goText: value) != nil
      case .number(let range): Int64(value).map(range.contains) ?? false
      case .duration: GoValue.milliseconds(value) != nil
      }
    guard isValid else {
      throw SettingsProblem(
        message: "invalid value \"\(value)\" for \(place): parse error",
        status: 2
      )
    }
    let earlier = flag.kind == .list ? values[flag.name].map { $0 + "," } : nil
    values[flag.name] = (earlier ?? "") + value
  }
}

extension Settings<ServerFlags> {
  /// Reads the settings of the server.
  ///
  /// - Parameters:
  ///   - words: The command line without the program.
  ///   - environment: Names and values of environment variables.
  ///   - read: Reads a file.
  /// - Throws: ``SettingsProblem``
  init(
    _ words: [String],
    _ environment: [(name: String, value: String)],
    read: (String) throws(SettingsProblem) -> [UInt8]
  ) throws(SettingsProblem) {
    try self.init(words)
    try take(environment)
    guard let file = self[\.member.configFile] else { return }
    // A file that was written for etcd cannot name the release.
    let release = name(\.member.etcdVersion)
    values = values.filter { $0.key == release }
    givenNames = []
    for setting in try Self.configuration(in: try read(file)) {
      let (name, value) = (setting.flag, setting.text)
      // A group that is no mapping would leave TLS off in silence.
      let isGroup = name.hasSuffix("-transport-security")
      guard !isGroup, flag(named: name) == nil || setting.value.objectValue == nil else {
        throw SettingsProblem(message: "config file: \(name) has the wrong type")
      }
      guard let flag = flag(named: name), !value.isEmpty else { continue }
      givenNames.append(name)
      // In a file, a time can also be a number of nanoseconds.
      let isBareTime = flag.kind == .duration && Int64(value) != nil
      try set(flag, isBareTime ? value + "ns" : value, "config file: \(name)")
    }
  }

  /// Reads a configuration file; as for etcd, only its first document counts.
  private static func configuration(in bytes: [UInt8]) throws(SettingsProblem)
    -> [ConfigurationSetting]
  {
    let document: JSONValue
    do throws(YAMLError) {
      document = try YAMLReader.documents(in: bytes, limit: 1).first ?? .null
    } catch {
      throw SettingsProblem(message: "config file: \(error.message)")
    }
    guard document == .null || document.objectValue != nil else {
      throw SettingsProblem(message: "config file: expected lines of the form `name: value`")
    }
    return ConfigurationSetting.all(in: document)
  }
}

/// The settings of the server.
typealias ServerSettings = Settings<ServerFlags>
