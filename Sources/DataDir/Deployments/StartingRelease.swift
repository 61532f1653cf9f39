internal import Environment

/// Finds the release of etcd that a deployment will start.
enum StartingRelease {
  /// What `etcd --version` prints first.
  private static let versionHead = "etcd Version: "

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
      program.hasPrefix("/"), isOfRoot(program, files), isServer(program, files),
      let text = host.programs?.output(of: [program, "--version"]), text.hasPrefix(versionHead)
    else { return nil }
    return version(in: text.trimmingPrefix(versionHead))
  }

  /// Returns the two or three numbers with which a text begins.
  private static func version(in text: Substring) -> String? {
    let parts = text.prefix { "0123456789.".contains($0) }.split(separator: ".")
    return (2...3).contains(parts.count) && parts[0] == "3" ? parts.joined(separator: ".") : nil
  }

  /// Whether a file is etcd itself: machine code that has the text with which it tells its version.
  ///
  /// A script or another wrapper may ignore `--version`, and start the server.
  private static func isServer(_ program: String, _ files: SettingFiles) -> Bool {
    let (head, pieceByteCount) = (Array(versionHead.utf8), 1 << 20)
    do throws(FileError) {
      let file = try files.disk.open(program)
      guard try file.bytes(at: 0, byteCount: 4) == Array("\u{7F}ELF".utf8) else { return false }
      for offset in stride(from: 0, to: file.byteCount, by: pieceByteCount) {
        let piece = try file.bytes(at: offset, byteCount: pieceByteCount + head.count)
        if piece.indices.contains(where: { piece[$0] == head[0] && piece[$0...].starts(with: head) }
        ) {
          return true
        }
      }
      return false
    } catch {
      return false
    }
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
