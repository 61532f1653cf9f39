internal import ByteCoding
internal import SystemIO

// Where and how the server logs.
//
// > Source: wire.md §20.
extension ServerOptions {
  /// Opens the log of the server.
  func openLog() throws(SettingsProblem) -> ServerLog {
    var streams: [StandardStream] = []
    var files: [LogFile] = []
    let hasOldName = settings.isSet(\.monitoring.logOutput)
    for output in settings[hasOldName ? \.monitoring.logOutput : \.monitoring.logOutputs] {
      switch output {
      case "stdout": streams.append(.output)
      // Under systemd, standard error goes to the journal.
      case "default", "stderr", "systemd/journal": streams.append(.error)
      default:
        guard let file = LogFile(output, rotation: try rotation()) else {
          throw SettingsProblem(message: "cannot open the log file \(output)")
        }
        files.append(file)
      }
    }
    var log = ServerLog(logLevel, to: streams.isEmpty && files.isEmpty ? [.error] : streams)
    (log.files, log.isConsoleFormat) = (files, settings[\.monitoring.logFormat] == "console")
    return log
  }

  private func rotation() throws(SettingsProblem) -> LogFile.Rotation? {
    guard settings[\.monitoring.enableLogRotation] else { return nil }
    let bytes = Array(settings[\.monitoring.logRotationConfigJSON].utf8)
    let json: JSONValue
    do { json = try JSONValue(parsing: bytes.rawSpan) } catch {
      throw SettingsProblem(message: "improperly formatted log rotation config: \(error.message)")
    }
    func number(_ name: String) -> Int { Int(UInt32(clamping: json[name]?.int64Value ?? 0)) }
    return LogFile.Rotation(
      byteCountMax: (number("maxsize") > 0 ? number("maxsize") : 100) << 20,
      fileCountMax: number("maxbackups"),
      dayCountMax: number("maxage")
    )
  }

  /// The flags without effect that were given another value than their default.
  var ignoredFlags: [String] {
    settings.ignored.filter { $0.value != $0.flag.initial }.map(\.flag.name)
  }
}
