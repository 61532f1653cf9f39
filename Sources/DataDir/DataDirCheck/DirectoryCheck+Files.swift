internal import ByteCoding
internal import DataDirReading
internal import Environment
internal import EtcdMessages
internal import Findings

/// Checks of the files themselves: their owner, locks, changes during the check, and format.
extension DirectoryCheck {
  /// Reads a directory, and reports who owns and uses its files.
  func checkFiles(
    of layout: DataDirLayout,
    _ read: () throws -> TargetReport
  ) throws -> TargetReport {
    let first = try DirectoryState(layout, on: fileSystem)
    var report = try read()
    let last = try DirectoryState(layout, on: fileSystem)
    report.add([last.ownershipFinding, last.changeFinding(since: first)].compactMap { $0 })
    try addLocks(layout, &report)
    if let shortage = try SpaceShortage(layout, on: fileSystem) { report.add([shortage.finding]) }
    return report
  }

  /// D2: reports the process that has locked the database, or else the last segment.
  private func addLocks(_ layout: DataDirLayout, _ report: inout TargetReport) throws {
    for part in [layout.lockedDatabase, layout.lockedSegment(on: fileSystem)] {
      guard let part, try fileSystem.exists(part.path),
        let holder = try fileSystem.lockHolders(of: part.path).first
      else { continue }
      // A server deletes old `db.tmp.*` files at its start, so it is making this one now.
      report.revise { finding in
        guard finding.problem == .laterDatabase, finding.severity == .error else { return }
        finding.severity = .notice
        finding.consequence = "the running server is defragmenting its database"
      }
      return report.add([
        Finding(
          .inUse,
          at: Place(file: part.name),
          observed: "locked by \(holder.text)",
          expected: "no running process that uses it"
        )
      ])
    }
  }

  /// D4, D5, D7: reports a database file that was transferred in text mode, belongs to another
  /// program, or is another kind of file.
  func findings(
    aboutFileOf database: DatabaseFile,
    _ part: DataDirLayout.Part,
    _ kind: TargetKind
  ) throws(FileError) -> [Finding] {
    if let transfer = try TextModeTransfer(database.file) {
      return [try transfer.finding(at: part, kind, on: fileSystem)]
    }
    let place = Place(file: part.name)
    guard database.looksLikeBolt else {
      let finding = try otherFormat(.otherFormat, at: part, isInDirectory: kind == .dataDir)
      return [finding].compactMap { $0 }
    }

    guard case .other(let buckets, let program) = try owner(of: database, at: part.path) else {
      return []
    }
    let names = buckets.prefix(5).joined(separator: ", ")
    return [
      Finding(
        .otherProgram,
        at: place,
        observed: "buckets \(names)" + (program.map { " (\($0))" } ?? ""),
        expected: "the buckets of etcd"
      )
    ]
  }

  /// Returns the program that owns a database; etcd if damage hides it, because the later checks
  /// report that damage.
  private func owner(of database: DatabaseFile, at path: String) throws(FileError) -> BoltOwner {
    do {
      return try BoltOwner(try BoltBrowser(file: database.file, path: path))
    } catch let error as FileError {
      throw error
    } catch {
      return .etcd
    }
  }

  /// Checks a single segment or a single snapshot file.
  func readLoneFile(_ layout: DataDirLayout) throws -> TargetReport {
    guard let part = layout.snap else {
      var report = try WALCheck.run(
        layout.path,
        on: fileSystem,
        runner: runner,
        progress: progress
      )
      report.kind = layout.kind
      return report
    }
    let file = try SnapScanner(fileSystem).file(part.path, name: part.name)
    if case .unreadable(let error) = file.fault { throw error }
    var snap = SnapReport(directory: "")
    snap.files = [file]
    snap.byteCount = file.byteCount
    var report = TargetReport(path: layout.path, kind: .snapshot)
    report.add(SnapAudit(snap, wal: nil, backend: nil).run().findings)
    report.covered.byteCount = file.byteCount
    report.covered.readByteCount = file.byteCount
    report.summaries.append((.snap, file.summaryLine))
    return report
  }
}

extension TextModeTransfer {
  /// D4: returns the finding with the command that restores the original.
  fileprivate func finding(
    at part: DataDirLayout.Part,
    _ kind: TargetKind,
    on fileSystem: any FileSystem
  ) throws(FileError) -> Finding {
    let shown =
      switch proof {
      case .digest: "without them the sha256 trailer matches"
      case .size: "without them the size is a multiple of 512 again"
      case .none: "nothing else proves what the original was"
      }
    var finding = Finding(
      .textMode,
      at: Place(file: part.name),
      observed: "a carriage return before every line feed; \(shown)",
      expected: "\(grouped(originalByteCount)) bytes"
    )
    var original = part.path + ".binary"
    for number in 2..<100 where try fileSystem.exists(original) {
      original = part.path + ".binary\(number)"
    }
    finding.steps = [
      RecoveryStep(
        command(from: part.path, to: original),
        .undoTextMode(original: original)
      )
    ]
    if kind == .dataDir { finding.steps += RecoveryStep.placing(original, at: part.path) }
    return finding
  }
}

extension RecoveryStep {
  /// Returns the steps that replace the file at a path with the restored original.
  fileprivate static func placing(_ original: String, at path: String) -> [RecoveryStep] {
    let found = path + ".found"
    return [
      RecoveryStep(["mv", path, found], .keepFoundFile),
      RecoveryStep(["mv", original, path], .placeOriginal),
      RecoveryStep(["chown", "--reference=" + found, path], .ownOriginal),
    ]
  }
}

extension SnapFileReport {
  /// The file in one line of text.
  fileprivate var summaryLine: String {
    guard let metadata else { return "\(grouped(byteCount)) bytes that do not decode" }
    return "index \(metadata.index), term \(metadata.term), \(grouped(byteCount)) bytes"
  }
}

extension DirectoryCheck {
  /// D7: reports the segments that are another kind of file, such as a pointer of Git LFS.
  func findings(aboutSegmentsOf wal: WALReport, at folder: DataDirLayout.Part) throws(FileError)
    -> [Finding]
  {
    var findings: [Finding] = []
    for segment in wal.segments where segment.recordCount == 0 {
      var part = folder
      part.name = wal.path(of: segment)
      part.path += "/" + segment.name
      findings += [try otherFormat(.segmentOfOtherFormat, at: part, isInDirectory: true)].compactMap
      { $0 }
    }
    return findings
  }

  /// Says what a file really is, and how to get the original; nil if it is nothing that is known.
  private func otherFormat(_ problem: Problem, at part: DataDirLayout.Part, isInDirectory: Bool)
    throws(FileError) -> Finding?
  {
    let head = try fileSystem.open(part.path).bytes(at: 0, byteCount: ActualFormat.headByteCount)
    guard let actual = ActualFormat(head: head, name: part.path) else { return nil }
    var finding = Finding(
      problem,
      at: Place(file: part.name),
      observed: actual.description,
      expected: problem == .otherFormat ? "a bolt database" : "a segment of a WAL",
      consequence: problem == .otherFormat
        ? nil : "it is \(actual.description); \(problem.consequence)"
    )
    if let command = try actual.command(for: part.path, on: fileSystem), let remedy = actual.remedy
    {
      finding.steps = [RecoveryStep(command, .recoverOriginal(how: remedy.advice))]
      if isInDirectory, remedy.writesFile {
        let original = try ActualFormat.freeName(for: part.path, on: fileSystem)
        finding.steps += RecoveryStep.placing(original, at: part.path)
      }
    }
    return finding
  }
}
