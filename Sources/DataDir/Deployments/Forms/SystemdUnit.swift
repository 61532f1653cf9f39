internal import DataDirReading
internal import Environment

/// A service of systemd with its drop-ins.
///
/// > Source: systemd.unit(5), systemd.service(5) "Command lines", systemd.exec(5), systemd.syntax(7).
struct SystemdUnit {
  /// Its name without `.service`.
  let name: String
  /// Its file, and then its drop-ins in the order in which they count.
  let paths: [String]
  private let host: Host
  /// The values of each setting of the section `Service`; an empty value drops those before it.
  private var settings: [String: [String]] = [:]

  /// Reads a unit; nil if it has no file.
  ///
  /// - Parameters:
  ///   - given: Its name, with or without `.service`.
  ///   - file: Its file; nil to look for it in the folders of the host.
  ///   - host: The machine.
  ///   - files: Its files.
  init?(_ given: String, file: String? = nil, host: Host, _ files: SettingFiles) {
    let name = given.hasSuffix(".service") ? String(given.dropLast(8)) : given
    (self.name, self.host) = (name, host)
    let template = name.firstIndex(of: "@").map { [String(name[...$0])] } ?? []
    let names = ([name] + template).map { $0 + ".service" }
    let usual = names.flatMap { name in host.unitFolders.map { $0 + "/" + name } }
    guard let main = file ?? usual.first(where: { files.realPath($0) != nil }) else { return nil }
    var dropIns: [String: String] = [:]
    for folder in host.unitFolders + [main.folder] {
      for own in (names + ["service"]).map({ "\(folder)/\($0).d" }) {
        for file in files.names(in: own) where file.hasSuffix(".conf") && dropIns[file] == nil {
          dropIns[file] = own + "/" + file
        }
      }
    }
    paths = [main] + dropIns.sorted { $0.key < $1.key }.map(\.value)
    for path in paths { read(files.readableText(path) ?? "") }
  }

  /// Returns the services of a host whose commands name a program, each once.
  static func all(running programs: [String], host: Host, _ files: SettingFiles) -> [SystemdUnit] {
    let entries = host.unitFolders.flatMap { folder in
      files.names(in: folder).map { folder + "/" + $0 }
    }
    // An alias is a link to the file of another unit, and a drop-in may be all that an instance has.
    let names = entries.compactMap { path -> String? in
      let name = path.hasSuffix(".service.d") ? String(path.fileName.dropLast(2)) : path.fileName
      guard name.hasSuffix(".service"), !name.hasSuffix("@.service") else { return nil }
      let text = files.readableText(path) ?? ""
      guard programs.contains(where: { name.contains($0) || text.contains($0) }) else { return nil }
      return path.hasSuffix(".d") || files.realPath(path)?.fileName == name ? name : nil
    }
    return Set(names).sorted().compactMap { SystemdUnit($0, host: host, files) }
  }

  private mutating func read(_ text: String) {
    var (section, line) = ("", "")
    for raw in (text + "\n").split(separator: "\n", omittingEmptySubsequences: false) {
      let part = Self.trimmed(raw)
      if part.hasPrefix("#") || part.hasPrefix(";") { continue }
      guard !part.hasSuffix("\\") else {
        line += part.dropLast() + " "
        continue
      }
      let whole = exchange(&line, with: "") + part
      if whole.hasPrefix("[") { section = whole }
      guard section == "[Service]", let equals = whole.firstIndex(of: "=") else { continue }
      let (key, value) = (
        Self.trimmed(whole[..<equals]), Self.trimmed(whole[equals...].dropFirst())
      )
      settings[key] = value.isEmpty ? [] : settings[key, default: []] + [value]
    }
  }

  private static func trimmed(_ text: Substring) -> String {
    String(text.drop(while: \.isWhitespace).reversed().drop(while: \.isWhitespace).reversed())
  }

  /// Replaces specifiers such as `%H`.
  private func specified(_ text: String) -> String {
    let prefix = String(name.prefix { $0 != "@" })
    let values: [Character: String?] = [
      "%": "%", "n": name + ".service", "N": name, "p": prefix,
      "i": String(name.dropFirst(prefix.count + 1)), "H": host.name,
      "l": host.name.map { String($0.prefix { $0 != "." }) }, "S": "/var/lib", "E": "/etc",
      "t": "/run",
    ]
    var (result, rest) = ("", text[...])
    while let letter = rest.popFirst() {
      guard letter == "%", let next = rest.popFirst() else {
        result.append(letter)
        continue
      }
      result += values[next].flatMap { $0 } ?? .unknown
    }
    return result
  }

  /// Returns the environment of the service, and its command; the variables in it are replaced.
  func command(_ files: SettingFiles) throws -> (start: ServerStart, words: [String]) {
    var start = ServerStart()
    start.sources = paths.map { ServerStart.Source(path: $0, form: .other) }
    let directory = settings["WorkingDirectory"]?.last.map {
      specified(String($0.trimmingPrefix("-")))
    }
    start.directory = directory == "~" ? nil : directory ?? "/"
    for word in settings["Environment", default: []].flatMap(quotedWords) {
      if let (name, value) = specified(word).assignment { start.variables[name] = value }
    }
    // A file counts more than `Environment=`, wherever it is named.
    for setting in settings["EnvironmentFile", default: []] {
      let path = specified(String(setting.trimmingPrefix("-")))
      if path.isUnknown || path.contains("*") {
        start.doubts.append("the name of an EnvironmentFile is not known")
      } else if try !setting.hasPrefix("-") || files.disk.exists(path) {
        try start.read(path, by: .systemd, files)
      }
    }
    for name in settings["UnsetEnvironment", default: []].flatMap(quotedWords) {
      start.variables[name] = nil
    }
    if ["RootDirectory", "RootImage", "BindPaths"].contains(where: { settings[$0]?.first != nil }) {
      start.mounts = []
    }
    guard let lines = settings["ExecStart"], lines.count == 1 else {
      throw DeploymentError(paths[0], "the unit has no ExecStart, or several")
    }
    let prefix = lines[0].prefix { "@-:+!".contains($0) }
    var words = quotedWords(String(lines[0].dropFirst(prefix.count))).map(specified)
    if prefix.contains("@"), words.count > 1 { words.remove(at: 1) }
    guard !prefix.contains(":") else { return (start, words) }
    return (start, words.flatMap { Self.expanded($0, start.variables) })
  }

  /// Replaces `$NAME` as a word of its own by any number of words, and `${NAME}` in any word.
  private static func expanded(_ word: String, _ variables: [String: String]) -> [String] {
    if word.hasPrefix("$"), word.unicodeScalars.dropFirst().allSatisfy(\.isOfName) {
      return quotedWords(variables[String(word.dropFirst())] ?? "")
    }
    var (result, rest) = ("", word[...])
    while let letter = rest.popFirst() {
      let name = rest.dropFirst().prefix { $0 != "}" }
      if letter == "$", rest.first == "{", !name.contains(":") {
        result += variables[String(name)] ?? ""
        rest = rest.dropFirst(name.count + 2)
      } else {
        result.append(letter)
        if letter == "$", rest.first == "$" { rest = rest.dropFirst() }
      }
    }
    return [result]
  }

  /// Returns what the service hands to etcd.
  func start(_ files: SettingFiles) throws -> ServerStart {
    var (start, words) = try command(files)
    try start.run(words, files)
    // A command before the start may write the files that the server reads.
    let before = settings["ExecStartPre", default: []].flatMap(quotedWords)
    for source in start.sources where before.contains(where: { $0.contains(source.path) }) {
      start.doubts.append("ExecStartPre may write \(shown(source.path))")
    }
    return start
  }
}
