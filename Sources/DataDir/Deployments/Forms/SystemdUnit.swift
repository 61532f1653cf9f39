internal import DataDirReading
internal import Environment

/// A service of systemd with its drop-ins.
///
/// > Source: systemd.unit(5), systemd.service(5) "Command lines", systemd.exec(5), systemd.syntax(7).
struct SystemdUnit {
  /// What decides the command and its environment, with the specifiers replaced.
  struct Settings {
    /// The variables, as `NAME=VALUE`.
    var variables: [String]
    /// The files of variables.
    var variableFiles: [(path: String, isOptional: Bool)]
    /// The working directory; nil if none is set.
    var directory: String?
    /// The command, with the names of variables still in it.
    var words: [String]
    /// Whether those are replaced.
    var expands: Bool
    /// Why the unit may have other settings.
    var doubts: [String]
  }

  /// Variables that systemd sets itself.
  private static let givenVariables =
    ["HOME", "USER", "LOGNAME"]
    + ["STATE", "RUNTIME", "CACHE", "LOGS", "CONFIGURATION", "CREDENTIALS"].map {
      $0 + "_DIRECTORY"
    }

  /// Its name without `.service`; not that of an alias.
  let name: String
  /// Its file, and then its drop-ins in the order in which they count.
  let paths: [String]
  private let host: Host
  /// The values of each setting of the section `Service`; an empty value drops those before it.
  private var values: [String: [String]] = [:]
  /// Its files and folders that cannot be read.
  private var unreadPaths: [String] = []

  /// Its files that old and new releases of systemd read differently.
  private var ambiguousPaths: [String] = []

  /// Reads a unit; nil if it has no file.
  ///
  /// - Parameters:
  ///   - given: Its name, with or without `.service`.
  ///   - file: Its file; nil to look for it in the folders of the host.
  ///   - host: The machine.
  ///   - files: Its files.
  init?(_ given: String, file: String? = nil, host: Host, _ files: SettingFiles) {
    let stem = given.hasSuffix(".service") ? String(given.dropLast(8)) : given
    guard let main = file ?? Self.file(of: stem, host, files) else { return nil }
    let target = files.realPath(main) ?? main
    let real = target.fileName
    // A link to another unit is an alias of that one; a link to a file elsewhere keeps its own name.
    let isAlias =
      real != main.fileName && real.hasSuffix(".service") && !real.contains("@")
      && host.unitFolders.contains { files.realPath($0) == target.folder }
    let name = isAlias ? String(real.dropLast(8)) : stem
    (self.name, self.host) = (name, host)
    let folders = host.unitFolders + [main.folder]
    let aliases = files.distinct(host.unitFolders).flatMap { folder in
      files.names(in: folder, ofSizeOf: main).filter { alias in
        alias.hasSuffix(".service") && !real.contains("@") && alias != real
          && files.realPath(alias.below(folder))?.fileName == real
      }
    }
    let stems = ([name] + aliases.map { String($0.dropLast(8)) }).map(Self.dropInStems)
    var dropIns: [String: String] = [:]
    for names in stems.map({ $0.map { $0 + ".service.d" } }) + [["service.d"]] {
      for own in folders.flatMap({ folder in names.map { $0.below(folder) } }) {
        do throws(FileError) {
          for file in try files.disk.list(own).map(\.name) where file.hasSuffix(".conf") {
            dropIns[file] = dropIns[file] ?? file.below(own)
          }
        } catch {
          if error != .notFound(path: own) { unreadPaths.append(own) }
        }
      }
    }
    // A link to /dev/null hides the drop-ins of its name.
    paths =
      [main]
      + dropIns.sorted { $0.key < $1.key }.map(\.value).filter { files.realPath($0) != "/dev/null" }
    for path in paths {
      if let text = files.readableText(path) {
        read(text, of: path)
      } else {
        unreadPaths.append(path)
      }
    }
  }

  /// Returns the file of a unit or of its template; nil if the host has none.
  private static func file(of name: String, _ host: Host, _ files: SettingFiles) -> String? {
    let template = name.firstIndex(of: "@").map { [String(name[...$0])] } ?? []
    return ([name] + template).flatMap { own in host.unitFolders.map { "\($0)/\(own).service" } }
      .first { files.realPath($0) != nil }
  }

  /// Returns the names whose drop-ins a unit gets: its own, its template's, and those up to a dash.
  private static func dropInStems(of name: String) -> [String] {
    let prefix = name.prefix { $0 != "@" }
    let instance = String(name.dropFirst(prefix.count))
    let dashes = prefix.indices.dropFirst().dropLast().filter { prefix[$0] == "-" }
    let stems: [String] = [String(prefix)] + dashes.reversed().map { String(prefix[...$0]) }
    guard !instance.isEmpty else { return stems }
    return stems.flatMap { stem -> [String] in
      let names = [stem + instance, stem + "@"]
      return stem == prefix ? names : names + [stem]
    }
  }

  /// Returns the services of a host whose commands name a program, each once.
  static func all(running programs: [String], host: Host, _ files: SettingFiles) -> [SystemdUnit] {
    let entries = files.distinct(host.unitFolders).flatMap { folder in
      files.names(in: folder).map { folder + "/" + $0 }
    }
    // An alias is a link to the file of another unit, and a drop-in may be all that an instance has.
    let names = entries.compactMap { path -> String? in
      let name = path.hasSuffix(".service.d") ? String(path.fileName.dropLast(2)) : path.fileName
      guard name.hasSuffix(".service"), !name.hasSuffix("@.service") else { return nil }
      guard programs.contains(where: { name.contains($0) }) || files.mentions(programs, in: path)
      else { return nil }
      return path.hasSuffix(".d") || files.realPath(path)?.fileName == name ? name : nil
    }
    return Set(names).sorted().compactMap { SystemdUnit($0, host: host, files) }
      .filter { files.realPath($0.paths[0]) != "/dev/null" }
  }

  private mutating func read(_ text: String, of path: String) {
    var (section, line, mayBeComment) = ("", "", false)
    for raw in (text + "\n").split(separator: "\n", omittingEmptySubsequences: false) {
      let part = Self.trimmed(raw)
      let scalars = part[...].unicodeScalars
      // Before systemd 240, a comment that ends in a backslash goes on in the next line.
      if mayBeComment, !scalars.isComment,
        part.hasPrefix("[") || section == "[Service]" && part.contains("=")
      {
        ambiguousPaths.append(path)
      }
      mayBeComment = line.isEmpty && scalars.isComment && scalars.isContinued
      if scalars.isComment { continue }
      guard !scalars.isContinued else {
        line += part.dropLast() + " "
        continue
      }
      let whole = exchange(&line, with: "") + part
      if whole.hasPrefix("[") { section = whole }
      guard section == "[Service]", let equals = whole.firstIndex(of: "=") else { continue }
      let (key, value) = (
        Self.trimmed(whole[..<equals]), Self.trimmed(whole[equals...].dropFirst())
      )
      if value.isEmpty { values[key] = [] } else { values[key, default: []].append(value) }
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

  /// Returns the settings that the files show.
  func settings() throws(DeploymentError) -> Settings {
    let lines = values["ExecStart"] ?? []
    guard lines.count == 1 || !unreadPaths.isEmpty else {
      throw DeploymentError(paths[0], "the unit has no ExecStart, or several")
    }
    let line = lines.last ?? ""
    let prefix = line.prefix { "@-:+!".contains($0) }
    var words = quotedWords(String(line.dropFirst(prefix.count))).map(specified)
    if prefix.contains("@"), words.count > 1 { words.remove(at: 1) }
    return Settings(
      variables: values["Environment", default: []].flatMap(quotedWords).map(specified),
      variableFiles: values["EnvironmentFile", default: []].map {
        (specified(String($0.trimmingPrefix("-"))), $0.hasPrefix("-"))
      },
      directory: values["WorkingDirectory"]?.last.map { specified(String($0.trimmingPrefix("-"))) },
      words: words,
      expands: !prefix.contains(":"),
      doubts: unreadPaths.map { "\(shown($0)) cannot be read as text in UTF-8" }
        + ambiguousPaths.map {
          "a comment in \(shown($0)) ends in a backslash, which hides the next line before systemd 240"
        }
    )
  }

  /// Returns the environment of the service, and its command; the variables in it are replaced.
  func command(_ files: SettingFiles, as loaded: LoadedUnit? = nil) throws
    -> (start: ServerStart, words: [String])
  {
    let own = try settings()
    let settings = loaded?.settings(for: own) ?? own
    var start = ServerStart()
    start.sources = paths.map { ServerStart.Source(path: $0, form: .other) }
    start.doubts = settings.doubts
    start.directory = settings.directory == "~" ? nil : settings.directory ?? "/"
    let passed = values["PassEnvironment", default: []].flatMap(quotedWords)
    for name in Self.givenVariables + passed { start.variables[name] = .unknown }
    for (name, value) in settings.variables.compactMap(\.assignment) {
      start.variables[name] = value
    }
    // A file counts more than `Environment=`, wherever it is named.
    for (path, isOptional) in settings.variableFiles {
      if path.isUnknown || path.contains(where: "*?[".contains) {
        start.doubts.append("the name of an EnvironmentFile is not known")
      } else if try !isOptional || files.disk.exists(path) {
        try start.read(path, by: .systemd, files)
      }
    }
    for word in values["UnsetEnvironment", default: []].flatMap(quotedWords) {
      let (name, value) = word.assignment ?? (word, start.variables[word] ?? "")
      if start.variables[name] == value { start.variables[name] = nil }
    }
    let moving = ["RootDirectory", "RootImage", "BindPaths", "MountImages"]
    if moving.contains(where: { values[$0]?.first != nil }) { start.mounts = [] }
    guard settings.expands else { return (start, settings.words) }
    var budget = ExpansionBudget()
    return (start, settings.words.flatMap { Self.expanded($0, start.variables, &budget) })
  }

  /// Replaces `$NAME` as a word of its own by any number of words, and `${NAME}` in any word.
  private static func expanded(
    _ word: String,
    _ variables: [String: String],
    _ budget: inout ExpansionBudget
  ) -> [String] {
    if word.hasPrefix("$"), word.unicodeScalars.dropFirst().allSatisfy(\.isOfName) {
      return quotedWords(budget.take(variables[String(word.dropFirst())] ?? ""))
    }
    var (result, rest) = ("", word[...])
    while let letter = rest.popFirst() {
      if letter == "$", rest.first == "{",
        case let name = rest.dropFirst().prefix(while: { $0 != "}" }),
        !name.contains(":")
      {
        result += budget.take(variables[String(name)] ?? "")
        rest = rest.dropFirst(name.count + 2)
      } else {
        result.append(letter)
        if letter == "$", rest.first == "$" { rest = rest.dropFirst() }
      }
    }
    return [result]
  }

  /// Returns what the service hands to etcd, by its files or by what systemd has loaded.
  func start(_ files: SettingFiles, as loaded: LoadedUnit? = nil) throws -> ServerStart {
    var (start, words) = try command(files, as: loaded)
    try start.run(words, files)
    // A command before the start may write the files that the server reads.
    let before = values["ExecStartPre", default: []].flatMap(quotedWords)
    for source in start.sources where before.contains(where: { $0.contains(source.path) }) {
      start.doubts.append("ExecStartPre may write \(shown(source.path))")
    }
    return start
  }

  /// Returns the start by the files, beside that by the systemd of the host if that has the unit.
  func resolution(_ files: SettingFiles) throws -> Resolution {
    var found = Resolution(try start(files), .systemd(unit: name))
    guard let loaded = LoadedUnit(name, host: host, files) else { return found }
    found.take(try start(files, as: loaded), of: "what systemd has loaded")
    (found.countsStarts, found.dependents) = (
      loaded.countsStarts, LoadedUnit.dependents(of: name, host: host)
    )
    try found.compare(withProcess: loaded.processID, on: host, files)
    return found
  }
}
