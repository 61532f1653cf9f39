internal import AssayKit
internal import ByteCoding
internal import DataDirReading
internal import Environment
internal import SystemIO

/// Runs the steps in the notes of a recovery, and notes each that is done.
///
/// A run may be killed at any moment. The next one waits until the last step has ended, and repeats
/// it unless its witness shows that it has done its work.
struct RecoveryRun {
  /// How long a step that waits is repeated.
  private static let waitSecondsMax = 600.0
  /// A step that waits has run out of time if it fails after this long.
  private static let attemptSecondsMin = 100.0
  /// The status with which a witness says that its step has begun, and must run again.
  private static let halfDone: Int32 = 3

  private var notes: RecoveryNotes
  private let folder: NotesFolder
  private let output: Output
  private let disk = DiskFileSystem()

  init(_ notes: RecoveryNotes, in folder: NotesFolder, _ output: Output) {
    (self.notes, self.folder, self.output) = (notes, folder, output)
  }

  /// Returns whether all steps are done.
  mutating func toItsEnd() throws -> Bool {
    let lock = try folder.lock()
    defer { lock.unlock() }
    try folder.notes.write(notes)
    try waitForEarlierStep()
    output.line("")
    while notes.next < notes.steps.count {
      let step = notes.steps[notes.next]
      if !step.title.isEmpty { tell(step.title) }
      if !step.isByHand, let failure = try failure(of: step) {
        for line in failure { output.remark("    " + line) }
        output.remark("assay recover: this step has failed: \(step.command)")
        output.remark(
          "the same command goes on from here; to plan anew, remove \(shown(folder.path))"
        )
        return false
      }
      if let request = step.request { tell("    " + request) }
      if step.isByHand { tell("  " + step.command) }
      (notes.next, notes.before) = (notes.next + 1, nil)
      try folder.notes.write(notes)
    }
    tell("the output of the steps is in \(shown(folder.logPath))")
    notes.lastLines.forEach(tell)
    try folder.close()
    return true
  }

  /// Returns the output of a line for the shell; nil if it fails.
  static func output(of line: String) throws -> String? {
    let (status, said) = try run(line) {}
    return status == 0 ? said : nil
  }

  private func tell(_ line: String) {
    output.line(line)
    output.flush()
  }

  /// Runs a step unless it is done; returns its last lines if it fails.
  private mutating func failure(of step: RecoveryNotes.Step) throws -> [String]? {
    if let witness = step.witness {
      let (status, said) = try Self.run(witness) {}
      let now = said.split(separator: "\n").map { Base64.encode(Array($0.utf8)) }
      guard status == 0 || status == Self.halfDone else { return ["its host does not answer"] }
      if status == 0, let before = notes.before, now != before { return nil }
      if status == 0 { notes.before = now }
      try folder.notes.write(notes)
    }
    let watch = Stopwatch()
    while true {
      let (start, offset) = (watch.seconds, try logLines(from: .max).end)
      var last = ""
      let line =
        "echo $$ >\(shellWord(folder.processPath)); { \(step.command)\n} >>\(shellWord(folder.logPath)) 2>&1; exit $?"
      let (status, _) = try Self.run(line) {
        let newest = try logLines(from: offset).lines.last ?? "it still runs"
        if newest != last { output.remark("    " + newest) }
        last = newest
      }
      if let status, status <= step.statusMax { return nil }
      guard step.waits, watch.seconds - start > Self.attemptSecondsMin,
        watch.seconds < Self.waitSecondsMax
      else {
        return Array(try logLines(from: offset).lines.suffix(20))
      }
    }
  }

  private func logLines(from offset: Int) throws -> (lines: [String], end: Int) {
    guard try disk.exists(folder.logPath) else { return ([], 0) }
    let file = try disk.open(folder.logPath)
    let first = min(max(offset, file.byteCount - (64 << 10)), file.byteCount)
    let bytes = try file.bytes(at: first, byteCount: file.byteCount - first)
    return (bytes.split(separator: 10).map { String(decoding: $0, as: UTF8.self) }, file.byteCount)
  }

  /// A step outlives the run that has started it, so that it is not cut in half.
  private func waitForEarlierStep() throws {
    let path = shellWord(folder.processPath)
    let test = "grep -qaF \(shellWord(folder.markName)) \"/proc/$(cat \(path))/cmdline\""
    guard try disk.exists(folder.processPath), try disk.status(folder.processPath).byteCount > 0,
      try Self.output(of: test) != nil
    else { return }
    output.remark("the last step of the earlier run still runs; waiting for its end")
    while try Self.output(of: test) != nil { SystemThread.sleep(milliseconds: 250) }
  }

  /// Runs a line to its end, and calls a function whenever it has been silent for some seconds.
  private static func run(_ line: String, whileSilent: () throws -> Void) throws -> (
    status: Int32?, output: String
  ) {
    let streams = try ProgramStreams(["/bin/sh", "-c", "exec </dev/null; " + line])
    var bytes: [UInt8] = []
    while true {
      do throws(ProgramStreams.Fault) {
        try streams.receive(into: &bytes, seconds: 5)
      } catch {
        guard case .ended(let ending, _) = error else {
          try whileSilent()
          continue
        }
        let status: Int32? = if case .status(let number) = ending { number } else { nil }
        return (status, String(decoding: bytes, as: UTF8.self))
      }
    }
  }
}
