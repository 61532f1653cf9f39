internal import ByteCoding
internal import DataDirReading
internal import Environment
internal import Findings
internal import WALFormat

/// Checks the names of files.
extension WALDirectory {
  /// Findings about names: gaps, duplicates and files left over.
  func nameFindings(displayPrefix: String) -> [Finding] {
    var findings: [Finding] = []
    if segments.isEmpty {
      let files = others.isEmpty ? "an empty directory" : "only " + shownOthers
      let directory = displayPrefix.hasSuffix("/") ? String(displayPrefix.dropLast()) : path
      findings.append(
        Finding(
          .noSegments,
          at: Place(file: directory),
          observed: files,
          expected: "files named SEQUENCE-INDEX.wal"
        )
      )
    }
    for (before, segment) in zip(segments, segments.dropFirst()) {
      let (last, next) = (before.name.sequence, segment.name.sequence)
      guard last == .max || next != last + 1 else { continue }
      let isTwice = next <= last
      findings.append(
        Finding(
          isTwice ? .sequenceTwice : .sequenceGap,
          at: Place(file: displayPrefix + segment.fileName),
          observed: "sequence \(next) after \(last)",
          expected: "sequence \(last &+ 1)"
        )
      )
    }
    for name in others {
      let problem: Problem
      switch LogFileKind(name) {
      case .temporary: continue
      case .broken: problem = .brokenFile
      case .segment, .foreign: problem = .foreignFile
      }
      findings.append(
        Finding(
          problem,
          at: Place(file: displayPrefix + name),
          observed: shown(name),
          expected: "only segments and .tmp files"
        )
      )
    }
    return findings
  }

  /// The first three names that are not segments, and the number of the others.
  private var shownOthers: String {
    let names = others.prefix(3).map(shown).joined(separator: ", ")
    return others.count > 3 ? "\(names) and \(grouped(others.count - 3)) more" : names
  }

  /// A file name as one line of text.
  private func shown(_ name: String) -> String { printable(name.systemBytes) }

  /// Findings about directories that the creation of a log may leave beside it.
  func siblingFindings(_ fileSystem: some FileSystem) throws(FileError) -> [Finding] {
    guard isDirectory, let slash = path.lastIndex(of: "/") else { return [] }
    let own = path[path.index(after: slash)...]
    guard !own.isEmpty, slash > path.startIndex else { return [] }
    let siblings: [DirectoryEntry]
    do throws(FileError) {
      siblings = try fileSystem.list(String(path[..<slash]))
    } catch {
      // The log may be a mounted volume whose parent directory the user may not list.
      guard case .notPermitted = error else { throw error }
      return []
    }
    return
      siblings
      .filter { $0.name == own + ".tmp" || $0.name.hasPrefix(own + ".broken") }
      .map { entry in
        Finding(
          .leftoverDirectory,
          at: Place(file: entry.name),
          observed: entry.name,
          expected: "nothing beside \(own)"
        )
      }
  }
}
