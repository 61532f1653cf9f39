internal import ByteCoding
internal import DataDirReading
internal import EtcdMessages
internal import SnapFormat
internal import SystemIO
internal import Unpacking

extension Command {
  /// `assay snap list`: lists the files of `member/snap`.
  static let snapList = Command(
    "list",
    "lists the files of a snapshot directory",
    discussion: """
      Checks the checksum, the raft metadata and the v2 store of every .snap file. The
      verdict is "sound", or the reason why a server would not load the file.
      """,
    arguments: [path],
    options: [.writeOut],
    examples: [Example("snap list demo.etcd", "all snapshots, the newest last")],
    run: list
  )
}

private let path = Argument("PATH", "data directory, member directory or snap directory")

private func list(_ arguments: ParsedArguments, _ output: Output) throws -> ExitStatus {
  let scanner = SnapScanner(userFiles)
  let directory = try scanner.directory(at: arguments.located(path))
  let files = try scanner.files(in: directory)
  switch arguments.writeOut {
  case .simple:
    for file in files { output.line(file.line) }
  case .table:
    var table = TextTable([
      .left("FILE"), .left("KIND"), .right("TERM"), .right("INDEX"), .right("BYTES"),
      .left("VERDICT"),
    ])
    for file in files {
      table.append([
        printable(file.name.systemBytes), file.kindName, file.term.map { "\($0)" } ?? "",
        file.index.map { "\($0)" } ?? "", "\(file.byteCount)", file.verdict ?? "",
      ])
    }
    table.write(to: output)
  case .json:
    output.json { writer in write(files, to: &writer) }
  }
  return files.contains { $0.fault != nil } ? .errorsFound : .clean
}

private func write(_ files: [SnapFileReport], to writer: inout JSONWriter) {
  writer.beginArray()
  for file in files {
    writer.beginObject()
    writer.field("file", file.name)
    writer.field("kind", file.kindName)
    writer.field("term", file.term)
    writer.field("index", file.index)
    writer.field("bytes", file.byteCount)
    writer.field("verdict", file.verdict)
    writer.endObject()
  }
  writer.endArray()
}

extension SnapFileReport {
  /// The file in one line.
  fileprivate var line: String {
    var parts = ["\(printable(name.systemBytes)): \(kindName)"]
    if let term { parts.append("term \(term)") }
    if let index { parts.append("index \(index)") }
    parts.append("\(byteCount) bytes")
    if let verdict { parts.append(verdict) }
    return parts.joined(separator: ", ")
  }

  /// Term in the content; if the file does not load, the term in its name.
  fileprivate var term: UInt64? {
    if let metadata { return metadata.term }
    guard case .snapshot(let term, _) = kind else { return nil }
    return term
  }

  /// Index in the content; if the file does not load, the index in its name.
  fileprivate var index: UInt64? {
    if let metadata { return metadata.index }
    switch kind {
    case .snapshot(_, let index), .databaseSnapshot(let index): return index
    case .unnumberedSnapshot, .database, .defragmentation, .reception, .broken, .other: return nil
    }
  }

  /// The error of a `.snap` file, or `sound`; nil for other files.
  fileprivate var verdict: String? { isSnapshot ? fault?.message ?? "sound" : nil }

  /// The kind of the file, in a word or two.
  fileprivate var kindName: String {
    switch kind {
    case .snapshot, .unnumberedSnapshot: "snapshot"
    case .databaseSnapshot: "received database"
    case .database: "database"
    case .defragmentation: "unfinished defragmentation"
    case .reception: "unfinished transfer"
    case .broken: "broken snapshot"
    case .other: "unknown"
    }
  }
}
