internal import DataDirReading

/// What the files of a deployment say, beside what its supervisor says.
struct Resolution: Equatable, Sendable {
  /// Flags that our own edits change; a supervisor has the old values until it reads the files again.
  private static let joiningFlags =
    Deployment.discoveryFlags + ["force-new-cluster", "initial-cluster", "initial-cluster-state"]

  /// What our reader makes of the files; edits are tried against it.
  var read: ServerStart
  /// What stops and starts the member; nil if that is not known.
  var supervisor: Supervisor?
  /// What the supervisor says that it will start; nil if it was not asked.
  private(set) var answer: ServerStart?
  /// Why the supervisor may not read changed files as our reader does.
  var objections: [String] = []
  /// Why there is no supervisor, if naming a unit does not help.
  var remark: String?

  /// Whether the unit may hit its start limit, unless `systemctl reset-failed` runs first.
  var countsStarts = false
  /// The running units that systemd stops together with it.
  var dependents: [String] = []

  /// Takes the files alone.
  init(_ read: ServerStart, _ supervisor: Supervisor?) {
    (self.read, self.supervisor) = (read, supervisor)
  }

  /// What the next start hands to etcd.
  var next: ServerStart { answer ?? read }

  /// Takes the answer of a supervisor, and holds our reading to it.
  mutating func take(_ answer: ServerStart, of source: String) {
    self.answer = answer
    let (own, other) = (read.flagsOnHost, answer.flagsOnHost)
    let names = Set(own.keys).union(other.keys).subtracting(Self.joiningFlags)
      .filter { own[$0] ?? "" != other[$0] ?? "" }.sorted().map { "--" + shown($0) }
    guard !names.isEmpty else { return }
    objections.append("\(source) and the files differ in \(listed(Array(names.prefix(4))))")
  }

  /// Takes the flags of the running server where the next start is not known.
  ///
  /// If the next start would use another directory, no step may stop and start the member.
  mutating func compare(withProcess id: Int, on host: Host, _ files: SettingFiles) throws {
    guard id > 0, let words = host.programs?.entries("cmdline", ofProcess: id),
      let program = words.first, ServerStart.isServer(program),
      let variables = host.programs?.entries("environ", ofProcess: id)
    else { return }
    var running = ServerStart()
    (running.mounts, running.image) = (next.mounts, next.image)
    running.directory = next.mounts == nil ? files.realPath("/proc/\(id)/cwd") : next.directory
    running.variables = Dictionary(variables.compactMap(\.assignment)) { $1 }
    try running.run(words, files)
    guard let current = running.dataDirectory else { return }
    guard let coming = next.dataDirectory else {
      if read.doubts.isEmpty { objections.append("only the running etcd shows them all") }
      return answer = running
    }
    guard files.realPath(current) ?? current != files.realPath(coming) ?? coming else { return }
    running.doubts = [
      "etcd runs on \(shown(current)), but its next start would be on \(shown(coming))"
    ]
    (answer, supervisor) = (running, nil)
  }
}
