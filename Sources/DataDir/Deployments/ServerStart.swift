internal import ByteCoding
internal import DataDirReading
internal import YAMLReading

/// What a supervisor hands to etcd, and the flags that etcd makes of it.
///
/// Each form of file fills in the variables and mounts, and then calls ``run(_:_:)`` with its command.
///
/// > Source: wire.md §20; `server/etcdmain/config.go`, `parse`, in etcd.
struct ServerStart: Equatable, Sendable {
  /// A file in which a flag can be changed.
  struct Source: Equatable, Sendable {
    /// How a flag is added to the file if no line of it can serve as a pattern.
    enum Form: Equatable, Sendable {
      case environment, configuration, pod, compose(service: String), other
    }

    var path: String
    var form: Form
  }

  /// A path in a container.
  struct Mount: Equatable, Sendable {
    var inner: String
    /// Where it is on the host; nil if the files do not show that.
    var outer: String?
  }

  /// The environment of the server.
  var variables: [String: String] = [:]
  /// The mounts of its container; nil if it runs on the host.
  var mounts: [Mount]?
  /// Its working directory; nil if it is not known.
  var directory: String?
  /// Why etcd may get flags that are not seen.
  var doubts: [String] = []
  /// The files that were read; a later one counts more.
  var sources: [Source] = []
  /// All else that the files describe, which no change of a flag may touch.
  var surroundings: JSONValue?
  /// The image of its container; nil if it runs on the host.
  var image: String?
  /// The name of a supervisor under which no step has run; nil for one under which they have.
  var untriedSupervisor: String?
  /// The server as the command names it; nil if it leaves that to the image.
  private(set) var program: String?
  /// The arguments of the server.
  private(set) var words: [String] = []
  /// Whether the command was followed as far as the server.
  private(set) var hasServer = false
  /// The flags of its configuration file; with one, etcd ignores all other flags and variables.
  private(set) var configured: [String: String]?
  /// Number of scripts and programs that were followed on the way to the server.
  private var depth = 0

  private static let depthMax = 16
  private static let shells = ["sh", "bash", "dash", "ash"]
  /// Programs that start the command in their arguments as it is.
  private static let wrappers = [
    "nice", "ionice", "taskset", "chrt", "numactl", "nohup", "tini", "dumb-init", "gosu", "su-exec",
  ]

  /// Whether a word names the server.
  static func isServer(_ program: String) -> Bool { ["etcd", "assayd"].contains(program.fileName) }

  /// Whether the image or the command of a container names the server.
  static func isServer(image: String, words: [String]) -> Bool {
    isServer(String(image.fileName.prefix { $0 != ":" && $0 != "@" }))
      || words.contains { isServer($0) }
  }

  /// Whether a program is the server, or one that is known to lead to another program.
  static func isFollowed(_ program: String) -> Bool {
    isServer(program) || (shells + wrappers + ["env"]).contains(program.fileName)
  }

  /// Counts one more script or program; false if there are too many, as in a loop.
  mutating func descend() -> Bool {
    depth += 1
    if depth > Self.depthMax { doubts.append("its scripts call each other too often") }
    return depth <= Self.depthMax
  }

  /// Follows a command to the server.
  mutating func run(_ command: [String], _ files: SettingFiles) throws {
    guard descend(), let program = command.first else { return }
    let rest = Array(command.dropFirst())
    if Self.isServer(program) {
      self.program = program
      return try runServer(rest, files)
    }
    if Self.shells.contains(program.fileName) { return try runShell(rest, files) }
    if program.fileName == "env", rest.first?.hasPrefix("-") != true {
      let own = rest.prefix { $0.assignment != nil }
      for (name, value) in own.compactMap(\.assignment) { variables[name] = value }
      return try run(Array(rest.dropFirst(own.count)), files)
    }
    if ["docker", "podman"].contains(program.fileName), rest.first == "run" {
      if program.fileName == "podman" { untriedSupervisor = "Podman" }
      return try runContainer(Array(rest.dropFirst()), files)
    }
    // `gosu` and `su-exec` name a user first, who is often called etcd.
    let inner = rest.dropFirst(["gosu", "su-exec"].contains(program.fileName) ? 1 : 0)
      .drop { !Self.isFollowed($0) }
    if Self.wrappers.contains(program.fileName), !inner.isEmpty {
      return try run(Array(inner), files)
    }
    try runScript(program, rest, files)
  }

  /// Follows the command of a container, which may leave the program to the image.
  mutating func run(_ command: [String], image: String, _ files: SettingFiles) throws {
    self.image = image
    guard command.first?.hasPrefix("-") != false else { return try run(command, files) }
    if image.contains("bitnami") {
      doubts.append("the scripts of Bitnami's image make the flags")
      variables["ETCD_DATA_DIR"] = variables["ETCD_DATA_DIR"] ?? "/bitnami/etcd/data"
    }
    try runServer(command, files)
  }

  private mutating func runShell(_ arguments: [String], _ files: SettingFiles) throws {
    var (rest, letters) = (arguments[...], "")
    while let option = rest.first, option.hasPrefix("-") {
      if !option.hasPrefix("--") { letters += option }
      rest = rest.dropFirst(option.hasSuffix("o") ? 2 : 1)
    }
    guard let first = rest.popFirst() else { return doubts.append("it starts only a shell") }
    guard letters.contains("c") else { return try runScript(first, Array(rest), files) }
    var script = ShellScript(arguments: Array(rest.dropFirst()), exportsAll: letters.contains("a"))
    try script.start(first, &self, files)
  }

  private mutating func runScript(_ path: String, _ arguments: [String], _ files: SettingFiles)
    throws
  {
    guard let outer = hostPath(path), let text = files.readableText(outer),
      text.prefix(while: { $0 != "\n" }).contains("sh")
    else { return doubts.append("it starts \(shown(path)), which is no script that can be read") }
    sources.append(Source(path: outer, form: .other))
    var script = ShellScript(arguments: arguments, exportsAll: false)
    try script.start(text, &self, files)
  }

  /// Takes the arguments of the server itself.
  mutating func runServer(_ arguments: [String], _ files: SettingFiles) throws {
    (words, hasServer) = (arguments, true)
    if parsedWords.others.contains(where: \.isUnknown) {
      doubts.append("a part of etcd's command line is made when it starts")
    }
    if variables.keys.contains(where: \.isUnknown) {
      doubts.append("the name of one of its variables is not known")
    }
    guard let file = flags["config-file"], !file.isEmpty else { return }
    guard let outer = hostPath(file) else {
      configured = [:]
      return doubts.append("its --config-file is not on this host, or its path is not known")
    }
    try configure(by: outer, files)
  }

  /// Takes all flags from a configuration file.
  mutating func configure(by path: String, _ files: SettingFiles) throws {
    let settings = ConfigurationSetting.all(in: try files.document(path))
    configured = Dictionary(settings.map { ($0.flag, $0.text) }) { $1 }
    // From 3.6 on, this group has the settings of the discovery service.
    let group = settings.last { $0.flag == Deployment.discoveryGroup }?.value.objectValue ?? []
    if group.contains(where: {
      $0.value.stringValue?.isEmpty == false || $0.value.arrayValue?.isEmpty == false
    }) {
      configured?[Deployment.discoveryGroup] = "true"
    }
    sources.append(Source(path: path, form: .configuration))
  }

  /// Returns where a path of the server is on the host; nil if that is not known.
  func hostPath(_ path: String) -> String? {
    guard !path.isUnknown else { return nil }
    let whole = directory.map(path.below) ?? path
    guard let mounts else { return whole }
    let own = whole.split(separator: "/")
    let found = mounts.map { (parts: $0.inner.split(separator: "/"), outer: $0.outer) }
      .filter { own.starts(with: $0.parts) }.max { $0.parts.count < $1.parts.count }
    guard whole.hasPrefix("/"), let found, let outer = found.outer, !outer.isUnknown else {
      return nil
    }
    return own.dropFirst(found.parts.count).joined(separator: "/").below(outer)
  }
}

// MARK: Flags

extension ServerStart {
  /// Finds `--name=value`, `--name value` and `--name`, also with one dash, as Go reads them.
  static func flags(
    in words: [String]
  ) -> [(name: String, value: String, places: ClosedRange<Int>)] {
    words.indices.filter { words[$0].hasPrefix("-") }.map { place in
      let word = words[place].drop { $0 == "-" }
      if let equals = word.firstIndex(of: "=") {
        return (String(word[..<equals]), String(word[equals...].dropFirst()), place...place)
      }
      guard place + 1 < words.count, !words[place + 1].hasPrefix("-") else {
        return (String(word), "true", place...place)
      }
      return (String(word), words[place + 1], place...place + 1)
    }
  }

  /// The flags on the command line, and the words that belong to none.
  var parsedWords: (flags: [String: String], others: [String]) {
    let found = Self.flags(in: words).filter { !$0.name.isUnknown }
    let used = Set(found.flatMap(\.places))
    let others = words.indices.filter { !used.contains($0) }.map { words[$0] }
    return (Dictionary(found.map { ($0.name, $0.value) }) { $1 }, others)
  }

  /// The flags that count, with the paths that the server sees.
  var flags: [String: String] {
    let inherited = variables.compactMap { name, value in name.flagOfVariable.map { ($0, value) } }
    return configured ?? parsedWords.flags.merging(inherited) { own, _ in own }
  }

  /// The flags that count, with the paths of the host.
  var flagsOnHost: [String: String] {
    var flags = flags
    if flags["data-dir"] ?? "" == "", directory != nil, doubts.isEmpty {
      flags["data-dir"] = (flags["name"] ?? "default") + ".etcd"
    }
    for (name, value) in flags where name.hasSuffix("-dir") || name.hasSuffix("-file") {
      if !value.isEmpty { flags[name] = hostPath(value) ?? .unknown }
    }
    return flags
  }

  /// The data directory on the host; nil if anything that may move it is not understood.
  var dataDirectory: String? {
    flagsOnHost["data-dir"].flatMap {
      doubts.isEmpty && $0.hasPrefix("/") && !$0.isUnknown ? $0 : nil
    }
  }

  /// Flags that a variable sets too; etcd refuses to start with one.
  var shadowedFlags: Set<String> {
    configured != nil
      ? [] : Set(parsedWords.flags.keys.filter { variables[$0.variableOfFlag] != nil })
  }
}
