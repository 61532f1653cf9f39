internal import AssayKit
internal import ByteCoding
internal import DataDirReading
internal import Environment
internal import SystemIO

/// The steps of a recovery as lines for a shell, and how far they have come.
struct RecoveryNotes: JSONRecord {
  /// One step.
  struct Step: JSONRecord {
    /// Its number and purpose; empty for one that is not shown.
    var title = ""
    /// What the operator must know before agreeing to it.
    var hints = ""
    /// The command.
    var command = ""
    /// What the operator is asked to do after it; nil for nothing.
    var request: String?
    /// Whether the operator runs the command, or does the same otherwise.
    var isByHand = false
    /// The highest status that counts as success.
    var statusMax = 0
    /// Whether it only waits, so that it is repeated if its time is up.
    var waits = false
    /// A command whose output changes once this one has done its work; nil if this can run twice.
    var witness: String?

    static var blank: Self { Self() }

    mutating func visit(_ fields: inout JSONFields) {
      fields("title", &title)
      fields("hints", &hints)
      fields("command", &command)
      fields("request", &request)
      fields("isByHand", &isByHand)
      fields("statusMax", &statusMax)
      fields("waits", &waits)
      fields("witness", &witness)
    }
  }

  /// The working directory and the paths of the command.
  var paths: [String] = []
  /// The options that have chosen the steps.
  var request = ""
  var steps: [Step] = []
  /// Position of the first step that is not known to be done.
  var next = 0
  /// The lines of that step's witness before its first run, in base64; nil if it was not asked yet.
  var before: [String]?
  /// What the operator is told at the end.
  var lastLines: [String] = []

  /// Whether nothing is left but to take the marks away.
  var hasEnded: Bool { next > 0 && steps.dropFirst(next).allSatisfy(\.title.isEmpty) }

  static var blank: Self { Self() }

  mutating func visit(_ fields: inout JSONFields) {
    fields("paths", &paths)
    fields("request", &request)
    fields("steps", &steps)
    fields("next", &next)
    fields("before", &before)
    fields("lastLines", &lastLines)
    fields.require(next <= steps.count)
  }
}

/// The folder with the notes of one recovery.
///
/// It belongs to the operator. In a data directory, the user of etcd could put commands into the
/// notes, so there is only an empty file with the name of this folder.
struct NotesFolder {
  /// The name of that file.
  let markName: String
  let path: String

  private let disk = DiskFileSystem()

  /// The output of all steps.
  var logPath: String { path + "/log" }
  /// The file with the process id of the last step that was started.
  var processPath: String { path + "/pid" }
  var notes: NotesFile<RecoveryNotes> { NotesFile(path + "/notes.json", on: disk) }

  /// Chooses a new name, and creates nothing.
  init() throws {
    try self.init(
      named: DataDirLayout.recoveryMarkPrefix
        + hexadecimal(UInt64.random(in: 0 ... .max), digits: 16)
    )
  }

  private init(named name: String) throws {
    let home = ThisProcess.environment("HOME").map { $0 + "/.local/state" }
    guard
      let state = [ThisProcess.environment("XDG_STATE_HOME"), home].compactMap({ $0 }).first(
        where: { $0.hasPrefix("/") })
    else {
      throw UsageError("set HOME or XDG_STATE_HOME: the notes of a recovery are kept there")
    }
    (markName, path) = (name, "\(state)/assay/\(name)")
  }

  /// Returns the notes that one of some marks names; nil if this user has none.
  static func find(by marks: [String]) throws -> (NotesFolder, RecoveryNotes)? {
    for name in marks.compactMap({ $0.split(separator: "/").last }) {
      let folder = try NotesFolder(named: String(name))
      if let notes = try folder.notes.read() { return (folder, notes) }
    }
    return nil
  }

  /// Finds the notes of an earlier run by its command-line paths.
  ///
  /// If a run is killed at its start or end, its notes exist but no marker file points to them.
  static func find(on paths: [String]) throws -> (folder: NotesFolder, notes: RecoveryNotes)? {
    let (disk, state) = (DiskFileSystem(), try NotesFolder().path.parentDirectory)
    for entry in try disk.exists(state) ? disk.list(state) : [] {
      guard entry.name.hasPrefix(DataDirLayout.recoveryMarkPrefix),
        let found = try find(by: [entry.name]), found.1.paths == paths
      else { continue }
      return found
    }
    return nil
  }

  /// Creates the folder if it is missing, and keeps other runs out of it.
  func lock() throws -> any FileLock {
    var folder = ""
    for name in path.split(separator: "/") {
      folder += "/" + name
      guard try !disk.exists(folder) else { continue }
      try disk.createDirectory(folder)
      try disk.syncDirectory(folder.parentDirectory)
    }
    return try disk.lockDirectory(path)
  }

  /// Removes all but the log.
  func close() throws {
    if try disk.exists(processPath) { try disk.remove(processPath) }
    try notes.remove()
  }
}
