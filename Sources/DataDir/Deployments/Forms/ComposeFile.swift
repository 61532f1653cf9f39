internal import ByteCoding
internal import DataDirReading
internal import YAMLReading

/// A service of Docker Compose that runs etcd, in all files of its project.
///
/// > Source: Compose file reference, "Services", "Merge" and "Interpolation".
struct ComposeFile {
  /// Settings of a service that bring in flags or mounts, and that this reader does not follow.
  private static let unreadSettings = ["extends", "volumes_from", "provider"]

  /// The name of the service.
  let name: String
  private let project: ComposeProject
  /// The files; a later one counts more.
  private let documents: [JSONValue]
  private var defaults: [String: String] = [:]
  private var doubts: [String] = []

  /// Reads the files, and finds a service by its name, or else the only one that runs etcd.
  init(_ project: ComposeProject, service wanted: String?, _ files: SettingFiles) throws {
    (self.project, documents) = (project, try project.paths.map(files.document))
    let all = documents.flatMap { $0["services"]?.objectValue ?? [] }
    let servers = all.filter { service in
      ServerStart.isServer(
        image: service.value["image"]?.stringValue ?? "",
        words: ["entrypoint", "command"].flatMap { Self.words(service.value[$0]) { $0 } }
      )
    }
    let found = Set((wanted == nil ? servers : all.filter { $0.name == wanted }).map(\.name))
    guard let name = found.first, found.count == 1 else {
      let names = Set((servers.isEmpty ? all : servers).map { shown($0.name) }).sorted()
      let reason = "name one of its services with --unit: \(listed(names))"
      throw DeploymentError(project.paths.first ?? project.folder, reason)
    }
    self.name = name
    defaults = try project.variables(files)
    let texts = try project.paths.map(files.text)
    let unread =
      ["!reset", "!override"].filter { tag in texts.contains { $0.contains(tag) } }
      + Self.unreadSettings.filter { last($0) != nil }
      + (documents.contains { $0["include"] != nil } ? ["include"] : [])
    doubts = unread.map { "its files use `\($0)`, which only Compose itself follows" }
  }

  /// Takes what `docker compose config` has printed.
  init(merged document: JSONValue, _ project: ComposeProject, service: String) {
    (name, self.project, documents) = (service, project, [document])
    if last("volumes_from") != nil { doubts = ["it has the volumes of another container"] }
  }

  /// Returns the value of a setting in each file that has it.
  private func all(_ key: String) -> [JSONValue] {
    documents.compactMap { $0["services"]?[name]?[key] }
  }

  private func last(_ key: String) -> JSONValue? { all(key).last }

  private static func words(_ value: JSONValue?, _ text: (String) -> String) -> [String] {
    value?.arrayValue?.map { text($0.scalarText ?? "") }
      ?? quotedWords(text(value?.stringValue ?? ""))
  }

  /// Returns variables as `NAME=VALUE`, or as `NAME` if Compose takes the value from its own shell.
  private static func variables(_ value: JSONValue?) -> [String] {
    value?.arrayValue?.compactMap(\.scalarText)
      ?? (value?.objectValue ?? []).map { $0.name + ($0.value.scalarText.map { "=" + $0 } ?? "") }
  }

  /// Returns what Compose hands to etcd, if the shell of the operator sets none of the variables.
  ///
  /// - Parameters:
  ///   - volumes: Where the volumes of Docker are on the host, by their names.
  ///   - files: The files of the host.
  /// - Returns: The start.
  /// - Throws: ``DeploymentError`` or `FileError` if a file of variables cannot be read.
  func start(_ volumes: [String: String], _ files: SettingFiles) throws -> ServerStart {
    var budget = ExpansionBudget()
    func text(_ raw: String) -> String {
      var (result, rest) = ("", raw[...].unicodeScalars)
      while let scalar = rest.popFirst() {
        let isExpanded = scalar == "$" && rest.first != "$" && rest.first != "("
        if scalar == "$", rest.first == "$" { rest = rest.dropFirst() }
        result += isExpanded ? rest.expansion(defaults, &budget) : String(scalar)
      }
      return result
    }
    var start = ServerStart()
    start.doubts = doubts
    start.directory = last("working_dir")?.stringValue.map(text)
    // Of two mounts at one place, the first one of this list counts.
    start.mounts =
      all("tmpfs").flatMap { $0.arrayValue ?? [$0] }.map {
        ServerStart.Mount(inner: String(text($0.stringValue ?? "").prefix { $0 != ":" }))
      } + all("volumes").flatMap { $0.arrayValue ?? [] }.reversed().map { mount($0, volumes, text) }
    for file in all("env_file").flatMap({ $0.arrayValue ?? [$0] }) {
      let own = text(file.stringValue ?? file["path"]?.stringValue ?? "").below(project.folder)
      if file["required"] == .bool(false), files.realPath(own) == nil { continue }
      try start.read(own, by: file["format"] == .string("raw") ? .docker : .shell, files)
    }
    // Other services may read the same files, so a flag is changed in the service itself.
    start.sources = zip(project.paths, documents).filter { $1["services"]?[name] != nil }
      .map { path, _ in ServerStart.Source(path: path, form: .compose(service: name)) }
    for word in all("environment").flatMap(Self.variables).map(text) {
      start.variables[word.assignment?.name ?? word] =
        word.assignment?.value ?? defaults[word] ?? .unknown
    }
    start.surroundings = .array(
      documents.map { document in
        let rest = document["services"]?[name]?.setting("command", to: nil)
          .setting("entrypoint", to: nil).setting("environment", to: nil)
        return document.setting("services", to: document["services"]?.setting(name, to: rest))
      }
    )
    let words = ["entrypoint", "command"].flatMap { Self.words(last($0), text) }
    try start.run(words, image: text(last("image")?.stringValue ?? ""), files)
    return start
  }

  private func mount(_ volume: JSONValue, _ volumes: [String: String], _ text: (String) -> String)
    -> ServerStart.Mount
  {
    let parts = volume.stringValue.map { text($0).split(separator: ":").map(String.init) }
    let source =
      parts.map { $0.count > 1 ? $0[0] : "" } ?? text(volume["source"]?.stringValue ?? "")
    let target = parts?.prefix(2).last ?? text(volume["target"]?.stringValue ?? "")
    let declared = documents.compactMap { $0["volumes"]?[source] }.last
    guard let declared else {
      return ServerStart.Mount(source: source, target: target, in: project.folder)
    }
    let isExternal = declared["external"] ?? .bool(false) != .bool(false)
    let full =
      declared["name"]?.stringValue.map(text)
      ?? (isExternal ? source : "\(project.name ?? "")_\(source)")
    let part = text(volume["volume"]?["subpath"]?.stringValue ?? "")
    return ServerStart.Mount(inner: target, outer: volumes[full].map(part.below))
  }

  /// Returns a file with a variable of a service that sets a flag.
  static func setting(_ flag: String, to value: String, of name: String, in document: JSONValue)
    -> JSONValue
  {
    let (variable, service) = (flag.variableOfFlag, document["services"]?[name])
    let kept = variables(service?["environment"]).filter { $0.assignment?.name ?? $0 != variable }
    let all = kept + [variable + "=" + value.replacing("$", with: "$$")]
    let changed = service?.setting("environment", to: .array(all.map(JSONValue.string)))
    return document.setting("services", to: document["services"]?.setting(name, to: changed))
  }
}
