internal import ByteCoding
internal import Environment
internal import Networking
internal import SchemaFormat
internal import SystemIO

/// The server from its command line to its exit status.
package enum Program {
  /// Runs the server until it stops.
  ///
  /// - Parameter words: The command line without the program.
  /// - Returns: The exit status: 0, 1 for settings with which it cannot start, 2 for a flag that it
  ///   cannot read.
  package static func run(_ words: [String]) -> Int32 {
    do throws(SettingsProblem) {
      if let subcommand = Subcommand.all.first(where: { $0.name == words.first }) {
        return try subcommand.run(Array(words.dropFirst()))
      }
      let settings = try ServerSettings(words, ThisProcess.environment, read: file)
      let options = try ServerOptions(settings)
      if settings[\.monitoring.help] { return show(help) }
      if settings[\.monitoring.version] { return show(version(options.release)) }
      let log = try options.openLog()
      for name in options.ignoredFlags { log(.warn, "flag has no effect", ["flag": .string(name)]) }
      for warning in options.deprecations { log(.warn, warning) }
      for name in options.gates.ignored {
        log(.warn, "feature gate has no effect", ["feature-gate": .string(name)])
      }
      for name in settings.unknownVariables {
        log(.warn, "unrecognized environment variable", ["environment-variable": .string(name)])
      }
      return Server(options, log).run()
    } catch {
      _ = StandardStream.error.write(Array((error.message + "\n").utf8))
      return error.status
    }
  }

  /// Reads a file, up to 1 MiB.
  static func file(_ path: String) throws(SettingsProblem) -> [UInt8] {
    do throws(FileError) {
      let file = try DiskFileSystem().open(path)
      return try file.bytes(at: 0, byteCount: min(file.byteCount, 1 << 20))
    } catch {
      throw SettingsProblem(message: error.message)
    }
  }

  /// Creates a directory and those above it, as far as they are missing.
  static func createDirectories(_ path: some StringProtocol) throws(FileError) {
    let (files, parts) = (
      DiskFileSystem(), path.split(separator: "/", omittingEmptySubsequences: false)
    )
    for end in parts.indices {
      let ancestor = parts[...end].joined(separator: "/")
      if !ancestor.isEmpty, try !files.exists(ancestor) { try files.createDirectory(ancestor) }
    }
  }

  /// Tells systemd that clients are served, if it has started this process.
  static func notifySystemd(_ log: ServerLog) {
    guard let socket = ThisProcess.environment("NOTIFY_SOCKET"), !socket.isEmpty else { return }
    do { try Systemd.notifyReady(at: socket) } catch {
      log(.error, "failed to notify systemd for readiness", ["error": .string("\(error)")])
    }
  }

  /// Prints lines, and returns the exit status.
  static func show(_ lines: [String]) -> Int32 {
    let text = lines.joined(separator: "\n") + "\n"
    return StandardStream.output.write(Array(text.utf8)) == .written ? 0 : 1
  }

  /// The output of `--version`, in the form that etcd's tests expect.
  private static func version(_ release: SemanticVersion) -> [String] {
    [
      "etcd Version: \(release)", "Git SHA: \(ThisProcess.commit ?? "assayd")", "Go Version: none",
      "Go OS/Arch: linux",
    ]
  }

  private static var help: [String] {
    let usage = [
      "Usage:", "", "  assayd [flags]", "    Starts a server that takes the place of etcd.", "",
      "  assayd --version", "    Prints the version of etcd that is emulated.", "",
    ]
    return usage + Subcommand.all.flatMap(\.usage) + ServerFlags().help
  }
}
