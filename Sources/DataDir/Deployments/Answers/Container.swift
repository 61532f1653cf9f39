internal import ByteCoding

/// A container that Compose has made, as the Docker of this host describes it.
///
/// > Source: Docker Engine API, `ContainerInspect`; `pkg/api/labels.go` in Compose.
struct Container {
  private let description: JSONValue
  private let programs: any HostPrograms

  /// Returns the containers of all services; nil if no engine of this host answers.
  ///
  /// An engine that is not behind a local socket has its volumes on another host.
  static func all(on host: Host, _ files: SettingFiles) -> [Container]? {
    let context = ["docker", "context", "inspect", "--format", "{{.Endpoints.docker.Host}}"]
    let filter = "label=com.docker.compose.oneoff=False"
    guard let programs = host.programs,
      let address = programs.output(of: context)?.split(separator: "\n").first,
      address.hasPrefix("unix://"), files.realPath(String(address.dropFirst(7))) != nil,
      let list = programs.output(of: ["docker", "ps", "--all", "--quiet", "--filter", filter])
    else { return nil }
    let ids = list.split(separator: "\n").map(String.init)
    guard !ids.isEmpty else { return [] }
    return programs.document(of: ["docker", "container", "inspect"] + ids)?.arrayValue?
      .map { Container(description: $0, programs: programs) }
  }

  private func label(_ name: String) -> String? {
    description["Config"]?["Labels"]?["com.docker.compose." + name]?.stringValue
  }

  private func paths(_ name: String) -> [String] {
    (label(name) ?? "").split(separator: ",").map { String($0).below(folder) }
  }

  private var folder: String { label("project.working_dir") ?? "/" }
  private var image: String { description["Config"]?["Image"]?.stringValue ?? "" }
  private var words: [String] {
    ([description["Path"]].compactMap { $0 } + (description["Args"]?.arrayValue ?? []))
      .compactMap(\.stringValue)
  }

  /// Its name, which it keeps when Compose makes it anew.
  var name: String { String((description["Name"]?.stringValue ?? "").trimmingPrefix("/")) }
  /// The name of its service.
  var service: String { label("service") ?? "" }
  /// Its main process; 0 if it does not run.
  var processID: Int { description["State"]?["Pid"]?.int64Value.map { Int($0) } ?? 0 }
  /// Whether its image or its command names the server.
  var runsServer: Bool { ServerStart.isServer(image: image, words: words) }

  /// The project with which it was made.
  var project: ComposeProject {
    ComposeProject(
      name: label("project") ?? "",
      folder: folder,
      paths: paths("project.config_files"),
      variableFiles: paths("project.environment_file")
    )
  }

  /// The host path of each volume, by name; a volume whose path is unknown is left out.
  var volumes: [String: String] {
    let names = (description["Mounts"]?.arrayValue ?? []).compactMap { $0["Name"]?.stringValue }
    let all = names.isEmpty ? nil : programs.document(of: ["docker", "volume", "inspect"] + names)
    var places: [String: String] = [:]
    for volume in all?.arrayValue ?? [] where volume["Driver"] == .string("local") {
      // A volume with options is at its mount point only while a container runs.
      let options = volume["Options"]
      let isBind = options?["o"]?.stringValue?.split(separator: ",").contains("bind") == true
      let isPlain = options?.objectValue?.isEmpty != false
      places[volume["Name"]?.stringValue ?? ""] =
        (isPlain ? volume["Mountpoint"] : isBind ? options?["device"] : nil)?.stringValue
    }
    return places
  }

  /// Returns what it hands to etcd at each start.
  func start(_ files: SettingFiles) throws -> ServerStart {
    var start = ServerStart()
    let (settings, volumes) = (description["Config"], volumes)
    start.variables = Dictionary(
      (settings?["Env"]?.arrayValue ?? []).compactMap { $0.stringValue?.assignment }
    ) { $1 }
    start.directory = settings?["WorkingDir"]?.stringValue.map { $0.isEmpty ? "/" : $0 }
    let options = description["HostConfig"]?["Mounts"]?.arrayValue ?? []
    start.mounts = (description["Mounts"]?.arrayValue ?? []).map { mount in
      let part = options.first { $0["Target"] == mount["Destination"] }?["VolumeOptions"]?[
        "Subpath"
      ]
      let outer =
        mount["Type"] == .string("bind")
        ? mount["Source"]?.stringValue : mount["Name"]?.stringValue.flatMap { volumes[$0] }
      return ServerStart.Mount(
        inner: mount["Destination"]?.stringValue ?? "",
        outer: outer.map((part?.stringValue ?? "").below)
      )
    }
    for path in description["HostConfig"]?["Tmpfs"]?.objectValue ?? [] {
      start.mounts?.append(ServerStart.Mount(inner: path.name, outer: nil))
    }
    try start.run(words, image: image, files)
    return start
  }
}

extension HostPrograms {
  /// Returns the JSON that a program prints; nil if it prints none.
  func document(of words: [String]) -> JSONValue? {
    guard let bytes = output(of: words).map({ Array($0.utf8) }) else { return nil }
    do throws(JSONError) {
      return try JSONValue(parsing: bytes.rawSpan)
    } catch {
      return nil
    }
  }
}
