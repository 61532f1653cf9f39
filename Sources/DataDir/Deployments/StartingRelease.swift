internal import Environment

/// Finds the release of etcd that a deployment will start.
enum StartingRelease {
  /// Returns the release by the tag of the image, or by the program of a unit; nil if neither tells.
  static func of(_ resolution: Resolution, on host: Host, _ files: SettingFiles) -> String? {
    let start = resolution.next
    guard start.hasServer, start.program?.fileName != "assayd" else { return nil }
    if let image = start.image?.fileName {
      // A digest counts more than the tag before it.
      let parts = image.split(separator: ":")
      guard parts.count == 2, parts[0].contains("etcd"), !image.contains("@") else { return nil }
      return version(in: parts[1].trimmingPrefix("v"))
    }
    // Only a program that the systemd of this host starts is run, and not one that a copy names.
    guard resolution.answer != nil, start.mounts == nil, let program = start.program,
      program.hasPrefix("/"), isOfRoot(program, files),
      let text = host.programs?.output(of: [program, "--version"]), text.hasPrefix("etcd Version: ")
    else { return nil }
    return version(in: text.trimmingPrefix("etcd Version: "))
  }

  /// Returns the two or three numbers with which a text begins.
  private static func version(in text: Substring) -> String? {
    let parts = text.prefix { "0123456789.".contains($0) }.split(separator: ".")
    return (2...3).contains(parts.count) && parts[0] == "3" ? parts.joined(separator: ".") : nil
  }

  /// Whether only root can change a program; another user must not get the rights of the operator.
  private static func isOfRoot(_ program: String, _ files: SettingFiles) -> Bool {
    guard let real = files.realPath(program) else { return false }
    return [program, real].allSatisfy { whole in
      sequence(first: whole) { $0 == "/" ? nil : $0.folder }.allSatisfy { path in
        guard case .success(let details?) = Result(catching: { try files.disk.details(path) })
        else { return false }
        return details.owner == 0 && details.permissions & 0o022 == 0
      }
    }
  }
}
