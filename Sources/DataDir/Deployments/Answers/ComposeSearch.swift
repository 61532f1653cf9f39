internal import ByteCoding
internal import DataDirReading

/// Finds out what a Compose file runs: from its container, else from Compose, else from the files.
struct ComposeSearch {
  private let path: String
  private let host: Host
  private let files: SettingFiles
  /// The containers of all projects; nil if no engine answers.
  private let containers: [Container]?

  /// Prepares the search for a file.
  init(_ path: String, host: Host, _ files: SettingFiles) {
    (self.path, self.host, self.files) = (path, host, files)
    containers = Container.all(on: host, files)
  }

  /// The words that start Compose 2 or later; nil if this host has none.
  private var program: [String]? {
    [["docker", "compose"], ["docker-compose"]].first {
      host.programs?.output(of: $0 + ["version", "--short"])?.hasPrefix("1.") == false
    }
  }

  /// Resolves a service, or a container, by its name; nil stands for the only one that runs etcd.
  func resolution(of name: String?) throws -> Resolution {
    let real = files.realPath(path)
    let own = (containers ?? []).filter { container in
      container.project.paths.contains { files.realPath($0) == real }
        && name.map([container.service, container.name].contains) ?? container.runsServer
    }
    guard own.count <= 1 else {
      let names = listed(own.map { shown($0.name) }.sorted())
      throw DeploymentError(path, "name one of its containers with --unit: \(names)")
    }
    return try own.first.map(resolution(by:)) ?? resolutionWithoutContainer(of: name)
  }

  private func resolution(by container: Container) throws -> Resolution {
    let (project, volumes) = (container.project, container.volumes)
    let command = (program ?? ["docker", "compose"]) + project.options
    let answer = try container.start(files)
    var read = ServerStart()
    do {
      read = try ComposeFile(project, service: container.service, files).start(volumes, files)
    } catch {
      read.doubts = ["the files from which the container was made cannot all be read"]
    }
    var found = Resolution(
      read,
      .compose(command: command, service: container.service, container: container.name)
    )
    // Changed flags need a new container, which must differ from the old one in nothing else.
    if let said = try startByCompose(project, container.service, volumes) {
      found.take(said, of: "Compose")
    } else {
      found.objections.append("no Compose of this host reads its files")
    }
    found.take(answer, of: "the container")
    if read.image != answer.image {
      found.objections.append("the container has another image than the files name")
    }
    if read.dataDirectory == nil {
      found.objections.append("a new container may not get the same data directory")
    }
    try found.compare(withProcess: container.processID, on: host, files)
    return found
  }

  private func resolutionWithoutContainer(of name: String?) throws -> Resolution {
    var project = try ComposeProject(around: path, files)
    let file = try ComposeFile(project, service: name, files)
    var found = Resolution(try file.start([:], files), nil)
    let said = try startByCompose(project, file.name, [:])
    if let said { found.take(said, of: "Compose") }
    project.name = configuration(project)?["name"]?.stringValue
    let namesake = containers?.first { $0.project.name == project.name && $0.service == file.name }
    if let namesake {
      var doubted = found.next
      doubted.doubts = ["the container \(shown(namesake.name)) was made from other files"]
      found.take(doubted, of: "Compose")
    } else if containers == nil {
      found.remark = "no Docker of this host says which project and container it has"
    } else if let program, said?.dataDirectory != nil {
      let command = program + project.options
      found.supervisor = .compose(command: command, service: file.name, container: nil)
    } else {
      found.remark = "it has no container, and a new one may get another volume"
    }
    return found
  }

  /// Returns the project as Compose has merged it; nil if that is missing, or refuses the files.
  private func configuration(_ project: ComposeProject) -> JSONValue? {
    let question = project.options + ["--profile", "*", "config", "--format", "json"]
    return program.flatMap { host.programs?.document(of: $0 + question) }
  }

  private func startByCompose(
    _ project: ComposeProject,
    _ service: String,
    _ volumes: [String: String]
  ) throws -> ServerStart? {
    guard let document = configuration(project), document["services"]?[service] != nil else {
      return nil
    }
    return try ComposeFile(merged: document, project, service: service).start(volumes, files)
  }
}
