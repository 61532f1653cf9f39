/// `docker run` and `podman run`, as the command of a unit or a script.
///
/// > Source: Docker's command-line reference, `docker container run`.
extension ServerStart {
  /// The options that take no value.
  private static let switches: Set = [
    "--rm", "--detach", "--interactive", "--tty", "--init", "--privileged", "--read-only",
    "--replace", "--oom-kill-disable", "--no-healthcheck", "-d", "-i", "-t", "-it", "-ti", "-P",
  ]

  /// Follows the arguments after `run` to the server in the container.
  mutating func runContainer(_ arguments: [String], _ files: SettingFiles) throws {
    let outside = self
    (variables, mounts, directory) = ([:], [], nil)
    var (rest, own, program) = (arguments[...], [String: String](), [String]())
    while let word = rest.first, word.hasPrefix("-") {
      rest = rest.dropFirst()
      guard !Self.switches.contains(word) else { continue }
      let option = String(word.prefix { $0 != "=" })
      let value = option == word ? rest.popFirst() ?? "" : String(word.dropFirst(option.count + 1))
      switch option {
      case "-e", "--env":
        own[value.assignment?.name ?? value] = value.assignment?.value ?? outside.variables[value]
      case "--env-file":
        guard let path = outside.hostPath(value) else {
          doubts.append("the name of its --env-file is not known")
          continue
        }
        try read(path, by: .docker, files)
      case "-v", "--volume": mounts?.append(Mount(volume: value))
      case "--mount": mounts?.append(Mount(fields: value))
      case "--tmpfs": mounts?.append(Mount(inner: String(value.prefix { $0 != ":" })))
      case "--volumes-from": doubts.append("it has the volumes of another container")
      case "-w", "--workdir": directory = value
      case "--entrypoint": program = [value]
      case _ where option.hasPrefix("--") || option.count == 2: break
      case _: doubts.append("a short option of its container is joined with more")
      }
    }
    variables.merge(own) { $1 }
    let image = rest.popFirst() ?? ""
    try run(program + rest, image: image, files)
  }
}

extension ServerStart.Mount {
  /// Reads `SOURCE:TARGET[:MODE]`; only Docker knows where a named volume is.
  fileprivate init(volume: String) {
    let parts = volume.split(separator: ":").map(String.init)
    self.init(
      source: parts.count > 1 ? parts[0] : "",
      target: parts.prefix(2).last ?? "",
      in: nil
    )
  }

  /// Takes a source that is a path or the name of a volume.
  init(source: String, target: String, in folder: String?) {
    let outer =
      source.hasPrefix(".") ? folder.map(source.below) : source.hasPrefix("/") ? source : nil
    self.init(inner: target, outer: outer)
  }

  /// Reads `type=bind,source=…,target=…`.
  fileprivate init(fields: String) {
    let pairs = fields.split(separator: ",").compactMap { String($0).assignment }
    self.init(
      source: pairs.first { ["source", "src"].contains($0.name) }?.value ?? "",
      target: pairs.first { ["target", "destination", "dst"].contains($0.name) }?.value ?? "",
      in: nil
    )
  }
}
