internal import ByteCoding
internal import DataDirReading
internal import YAMLReading

/// A service of Docker Compose that runs etcd.
///
/// > Source: Compose file reference, "Services" and "Interpolation".
struct ComposeFile {
  /// The name of the service.
  let name: String
  private let path: String
  private let document: JSONValue
  private let service: JSONValue

  /// Finds a service by its name, or else the only one that runs etcd.
  init(_ document: JSONValue, _ path: String, service wanted: String?) throws(DeploymentError) {
    let all = document["services"]?.objectValue ?? []
    let servers = all.filter { service in
      let image = service.value["image"]?.stringValue?.fileName ?? ""
      return ServerStart.isServer(String(image.prefix { $0 != ":" && $0 != "@" }))
        || Self.words(of: service.value).contains(where: ServerStart.isServer)
    }
    let found = wanted == nil ? servers : all.filter { $0.name == wanted }
    guard found.count == 1 else {
      let names = (servers.isEmpty ? all : servers).map { shown($0.name) }
      throw DeploymentError(path, "name one of its services with --unit: \(listed(names))")
    }
    (name, self.path, self.document, service) = (found[0].name, path, document, found[0].value)
  }

  private static func words(of service: JSONValue, _ text: (String) -> String = { $0 }) -> [String]
  {
    ["entrypoint", "command"].flatMap { key in
      service[key]?.arrayValue?.map { text($0.scalarText ?? "") }
        ?? quotedWords(text(service[key]?.stringValue ?? ""))
    }
  }

  /// The variables as `NAME=VALUE`, or as `NAME` if Compose takes the value from its own shell.
  private var environment: [String] {
    service["environment"]?.arrayValue?.compactMap(\.scalarText)
      ?? (service["environment"]?.objectValue ?? []).map { variable in
        variable.name + (variable.value.scalarText.map { "=" + $0 } ?? "")
      }
  }

  /// Returns what Compose hands to etcd, if the shell of the operator sets none of the variables.
  func start(_ files: SettingFiles) throws -> ServerStart {
    let folder = files.realPath(path.folder) ?? path.folder
    let defaults = try EnvironmentFile(
      files.readableText(folder + "/.env") ?? "",
      path: folder + "/.env",
      by: .shell
    ).variables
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
    start.directory = service["working_dir"]?.stringValue.map(text)
    start.mounts = (service["volumes"]?.arrayValue ?? []).map { volume in
      volume.stringValue.map { ServerStart.Mount(volume: text($0), in: folder) }
        ?? ServerStart.Mount(
          source: text(volume["source"]?.stringValue ?? ""),
          target: text(volume["target"]?.stringValue ?? ""),
          in: folder
        )
    }
    for file in service["env_file"].map({ $0.arrayValue ?? [$0] }) ?? [] {
      let own = text(file.stringValue ?? file["path"]?.stringValue ?? "").below(folder)
      if file["required"] == .bool(false), files.realPath(own) == nil { continue }
      try start.read(own, by: file["format"] == .string("raw") ? .docker : .shell, files)
    }
    // Other services may read the same files, so a flag is changed in the service itself.
    start.sources = [ServerStart.Source(path: path, form: .compose(service: name))]
    for word in environment.map(text) {
      start.variables[word.assignment?.name ?? word] =
        word.assignment?.value ?? defaults[word] ?? .unknown
    }
    if service["extends"] != nil { start.doubts.append("the service extends another one") }
    if files.names(in: folder).contains(where: { $0.contains("compose.override.y") }) {
      start.doubts.append("Compose may merge it with the override file beside it")
    }
    start.surroundings = replacing(
      service.setting("command", to: nil).setting("entrypoint", to: nil)
        .setting("environment", to: nil)
    )
    try start.run(Self.words(of: service, text), image: service["image"]?.stringValue ?? "", files)
    return start
  }

  /// Returns the document with a variable of the service that sets a flag.
  func setting(_ flag: String, to value: String) -> JSONValue {
    let variable = flag.variableOfFlag
    let kept = environment.filter { $0.assignment?.name ?? $0 != variable }
    let all = kept + [variable + "=" + value.replacing("$", with: "$$")]
    return replacing(service.setting("environment", to: .array(all.map(JSONValue.string))))
  }

  private func replacing(_ service: JSONValue) -> JSONValue {
    document.setting("services", to: document["services"]?.setting(name, to: service))
  }
}
