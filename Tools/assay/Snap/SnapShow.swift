internal import ByteCoding
internal import DataDirCheck
internal import DataDirReading
internal import Environment
internal import EtcdMessages
internal import SnapFormat
internal import SystemIO
internal import Unpacking

extension Command {
  /// `assay snap show`: shows the content of one `.snap` file.
  static let snapShow = Command(
    "show",
    "shows what a snapshot file holds",
    discussion: """
      Shows the raft metadata with the ConfState, and the members, the cluster version and
      the keys of the v2 store. If PATH is a directory, the newest valid file is shown.

      Exits with 4 if that file is damaged, or a newer one had to be passed over.
      """,
    arguments: [path],
    options: [.writeOut, nodes, .redact],
    examples: [
      Example("snap show demo.etcd", "membership at the newest snapshot"),
      Example("snap show --nodes FILE.snap", "every node of the v2 store"),
    ],
    run: show
  )
}

private let path = Argument("PATH", "a .snap file, or a directory with such files")
private let nodes = Option.flag("nodes", "list every node of the v2 store")

private func show(_ arguments: ParsedArguments, _ output: Output) throws -> ExitStatus {
  let fileSystem = userFiles
  let (file, passesDamage) = try snapshotFile(at: arguments.located(path), fileSystem, output)
  let open = try fileSystem.open(file)
  guard try file.hasSuffix(".snap") || DatabaseFile(open, name: file).activeMeta == nil else {
    let command = ["assay", "snap", "status", arguments.one(path)].map(shellWord)
    throw UnreadableInput(
      "\(file): a database or backup, and no .snap file; try: \(command.joined(separator: " "))"
    )
  }
  guard open.byteCount <= SnapFile.byteCountMax else {
    throw UnreadableInput("\(file): too large for a snapshot file")
  }
  let bytes = try open.bytes(at: 0, byteCount: open.byteCount)
  let shown: ShownSnapshot
  do throws(SnapFileError) {
    let snapshot = try SnapFile(decoding: bytes.rawSpan).snapshot
    shown = ShownSnapshot(file: file, snapshot, listsNodes: arguments.has(nodes), output.redaction)
  } catch {
    guard file.hasSuffix(".snap") else {
      throw UnreadableInput("\(file): not a .snap file: \(error.message)")
    }
    switch arguments.writeOut {
    case .simple, .table: output.line("\(file): \(error.message)")
    case .json:
      output.json { writer in
        writer.beginObject()
        writer.field("file", file)
        writer.field("fault", error.message)
        writer.endObject()
      }
    }
    return .errorsFound
  }
  switch arguments.writeOut {
  case .simple:
    for (name, value) in shown.rows { output.line("\(name): \(value)") }
  case .table:
    var table = TextTable([.left("FIELD"), .left("VALUE")])
    for (name, value) in shown.rows { table.append([name, value]) }
    table.write(to: output)
  case .json:
    output.json { writer in shown.write(to: &writer) }
  }
  return shown.fault == nil && !passesDamage ? .clean : .errorsFound
}

/// Returns the path itself, or the newest valid file of a directory.
private func snapshotFile(at path: String, _ fileSystem: any FileSystem, _ output: Output) throws
  -> (file: String, passesDamage: Bool)
{
  guard try fileSystem.status(path).kind == .directory else { return (path, false) }
  let scanner = SnapScanner(fileSystem)
  let directory = try scanner.directory(at: path)
  let report = try scanner.scan(directory, as: directory)
  let newest = report.candidates.first { $0.fault == nil } ?? report.candidates.first
  guard let newest else { throw UnreadableInput("\(directory): no .snap file") }
  for damaged in report.candidates.prefix(while: { $0.name != newest.name }) {
    output.remark("\(report.path(damaged.name)) is newer, but damaged; `assay snap check` says how")
  }
  return (report.path(newest.name), newest.name != report.candidates.first?.name)
}
