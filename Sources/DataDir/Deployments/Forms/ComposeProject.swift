/// The files of a project of Docker Compose.
///
/// > Source: Compose's manual, "Merge Compose files" and "Pre-defined environment variables".
struct ComposeProject {
  /// The names that Compose looks for; of each list it takes the first one that exists.
  private static let usualNames = [
    ["compose.yaml", "compose.yml", "docker-compose.yml", "docker-compose.yaml"],
    [
      "compose.override.yml", "compose.override.yaml", "docker-compose.override.yml",
      "docker-compose.override.yaml",
    ],
  ]

  /// Its name; nil if it is not known.
  var name: String?
  /// Where relative paths begin.
  let folder: String
  /// Its Compose files; a later one counts more.
  let paths: [String]
  /// The files that `--env-file` has named in the place of `.env`.
  let variableFiles: [String]

  /// The options with which Compose takes this project, wherever it is started.
  var options: [String] {
    (name.map { ["-p", $0] } ?? [])
      + (paths.first?.folder == folder ? [] : ["--project-directory", folder])
      + variableFiles.flatMap { ["--env-file", $0] } + paths.flatMap { ["-f", $0] }
  }

  /// Returns the variables that its files may use.
  func variables(_ files: SettingFiles) throws -> [String: String] {
    var start = ServerStart()
    let usual = [folder + "/.env"].filter { files.realPath($0) != nil }
    for path in variableFiles.isEmpty ? usual : variableFiles {
      try start.read(path, by: .shell, files)
    }
    return start.variables
  }
}

extension ComposeProject {
  /// Takes the files that a plain `docker compose` takes in the folder of one, if that is among them.
  init(around given: String, _ files: SettingFiles) throws {
    let folder = files.realPath(given.folder) ?? given.folder
    let path = given.fileName.below(folder)
    let alone = ComposeProject(folder: folder, paths: [path], variableFiles: [])
    let variables = try alone.variables(files)
    let separator = variables["COMPOSE_PATH_SEPARATOR"].flatMap { $0.isEmpty ? nil : $0 } ?? ":"
    let named = (variables["COMPOSE_FILE"] ?? "").split(separator: separator).map(String.init)
    guard !named.contains(where: \.isUnknown) else {
      throw DeploymentError(folder + "/.env", "the files do not show the value of COMPOSE_FILE")
    }
    let present = files.names(in: folder)
    let usual = Self.usualNames.compactMap { $0.first(where: present.contains) }
    let paths = (named.isEmpty ? usual : named).map { $0.below(folder) }
    guard paths.contains(where: { files.realPath($0) == files.realPath(path) }) else {
      self = alone
      return
    }
    self.init(folder: paths[0].folder, paths: paths, variableFiles: [])
  }
}
