/// What the systemd of this host says about a unit.
///
/// > Source: systemctl(1), `show`; `systemctl-show.c`, `print_property`, in systemd.
struct LoadedUnit {
  private static let names = [
    "LoadState", "ActiveState", "MainPID", "ExecStart", "Environment", "EnvironmentFiles",
    "WorkingDirectory",
  ]

  /// The values of each property; a list has a line for each.
  private var properties: [String: [String]] = [:]
  /// The variables that systemd gives to every unit.
  private let common: [String]

  /// Asks for a unit; nil if no systemd runs here, or it does not have the unit.
  init?(_ name: String, host: Host, _ files: SettingFiles) {
    let question = ["systemctl", "show", "--property", Self.names.joined(separator: ","), "--"]
    guard host.hasOwnUnits, files.realPath("/run/systemd/system") != nil,
      let text = host.programs?.output(of: question + [name + ".service"])
    else { return nil }
    for (name, value) in text.split(separator: "\n").compactMap({ String($0).assignment }) {
      properties[name, default: []].append(value)
    }
    guard properties["LoadState"] == ["loaded"] else { return nil }
    common = quotedWords(host.programs?.output(of: ["systemctl", "show-environment"]) ?? "")
  }

  /// The main process; 0 if the unit does not run.
  var processID: Int { properties["MainPID"]?.first.flatMap { Int($0) } ?? 0 }

  /// Whether the unit is running or has failed, so that its recent starts count against `StartLimitBurst`.
  var countsStarts: Bool {
    ["failed", "activating", "active"].contains(properties["ActiveState"]?.first)
  }

  /// Returns the running units that a stop of a unit stops too, and that its start does not start.
  ///
  /// > Source: systemd.unit(5), `Requires=`, `Requisite=`, `BindsTo=` and `PartOf=`.
  static func dependents(of name: String, host: Host) -> [String] {
    let kinds = ["RequiredBy", "RequisiteOf", "BoundBy", "ConsistsOf"]
    let question = [
      "systemctl", "show", "--property", (["ActiveState"] + kinds).joined(separator: ","), "--",
    ]
    var (units, running, position) = ([name + ".service"], [String](), 0)
    while position < units.count {
      let lines = host.programs?.output(of: question + [units[position]])?.split(separator: "\n")
      let values = Dictionary((lines ?? []).compactMap { String($0).assignment }) { $1 }
      let isRunning = ["active", "activating", "reloading"].contains(values["ActiveState"])
      if position > 0, isRunning { running.append(units[position]) }
      for unit in kinds.flatMap({ quotedWords(values[$0] ?? "") }) where !units.contains(unit) {
        units.append(unit)
      }
      position += 1
    }
    return running
  }

  /// Returns its settings in the place of those that were read from the files.
  func settings(for read: SystemdUnit.Settings) -> SystemdUnit.Settings {
    var settings = read
    settings.doubts = []
    settings.variables = common + properties["Environment", default: []].flatMap(quotedWords)
    settings.variableFiles = properties["EnvironmentFiles", default: []].compactMap { line in
      line.firstRange(of: " (ignore_errors=").map {
        (String(line[..<$0.lowerBound]), line.hasSuffix("=yes)"))
      }
    }
    settings.directory = properties["WorkingDirectory"]?.first
      .flatMap { $0.isEmpty ? nil : String($0.trimmingPrefix("!")) }
    let lines = properties["ExecStart", default: []]
    guard lines.count == 1, let start = lines[0].firstRange(of: " ; argv[]="),
      let end = lines[0].ranges(of: " ; ignore_errors=").last, start.upperBound <= end.lowerBound
    else {
      settings.doubts = ["systemd shows no ExecStart, or several"]
      return settings
    }
    let line = lines[0][start.upperBound..<end.lowerBound]
    guard line != read.words.joined(separator: " ") else { return settings }
    // systemd shows the words without quotes. That loses nothing if each is plainly a word of its own.
    settings.words = line.split(separator: " ").map(String.init)
    let isPlain = zip(settings.words, settings.words.dropFirst()).allSatisfy { before, word in
      word.hasPrefix("-") || word.hasPrefix("$") || before.hasPrefix("-") && !before.contains("=")
    }
    if !isPlain || settings.words.first.map(ServerStart.isServer) != true {
      settings.doubts = ["systemd has another ExecStart than its files show"]
    }
    return settings
  }
}
