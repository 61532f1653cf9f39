internal import ByteCoding
internal import DataDirReading
internal import Environment
internal import EtcdMessages
internal import Histories
internal import Replay
internal import SchemaFormat
internal import SystemIO
internal import Unpacking

extension Command {
  /// `assay mvcc history`: lists every revision of a key.
  static let mvccHistory = Command(
    "history",
    "lists every revision of a key",
    discussion: """
      Lists the puts and deletions that the database still has, the oldest first, with
      revision, version, lease and value. If PATH has a WAL, each revision also shows the raft
      entry that wrote it. It is found by matching the database with the entries of the
      WAL; where that is not possible, a remark says why. Revisions that were
      compacted come from the WAL, as far as it reaches back; `assay export --revision` reads
      them. If the beginning of the WAL is purged, that takes an older backup as --source.
      Log entries that the database has not applied yet come last.

      Times and users cannot be shown: for most requests the WAL has neither.
      """,
    arguments: [.dataDirectory, .userKey],
    options: [.keyPrefix, limit, .source, .logDirectory, .writeOut, .redact],
    examples: [
      Example("mvcc history demo.etcd /registry/pods/ns1/obj-22", "what happened to a pod"),
      Example("mvcc history demo.etcd --prefix / --limit 50 -w table", "the last 50 changes"),
    ],
    run: history
  )
}

private let limit = Option.number("limit", "COUNT", "show the newest COUNT revisions; 0 for all")

private func history(_ arguments: ParsedArguments, _ output: Output) throws -> ExitStatus {
  output.freezeIfRunning(arguments.one(.dataDirectory), walDirectory: arguments.text(.logDirectory))
  var rows = try openRows(arguments)
  let log = try openLog(arguments).map { entries in
    let (path, folder) = (arguments.one(.dataDirectory), arguments.text(.logDirectory))
    let layout = try DataDirLayout(path, walDirectory: folder, on: frozenFiles)
    return (
      entries,
      try SourceReader(layout, on: frozenFiles, runner: ThreadRunner(), progress: output.progress)
    )
  }
  let query = HistoryQuery(
    arguments.keyInterval,
    limit: try arguments.integer(limit) ?? 0
  )
  var history = try query.run(on: &rows, log, progress: output.progress)
  var compacted = try compactedChanges(history, query, arguments, output)
  // Values are redacted when they are printed, because their sizes are shown, too.
  for place in history.revisions.indices {
    history.revisions[place].key = output.redaction.key(history.revisions[place].key)
  }
  for place in compacted.indices {
    compacted[place].pair.key = output.redaction.key(compacted[place].pair.key)
  }
  switch arguments.writeOut {
  case .simple: try showLines(history, compacted, &rows, arguments, output)
  case .table: try showTable(history, compacted, &rows, arguments, output)
  case .json: try showJSON(history, compacted, &rows, output)
  }
  if arguments.writeOut != .json, let unknown = history.unknown {
    let count = history.revisions.count { $0.maker == nil }
    output.remark("\(count) revision\(count == 1 ? "" : "s") without raft index: \(unknown)")
  }
  return output.unreadable(rows)
}

/// Returns the changes that only the log still has, the oldest first.
private func compactedChanges(
  _ history: KeyHistory,
  _ query: HistoryQuery,
  _ arguments: ParsedArguments,
  _ output: Output
) throws -> [LoggedChange] {
  guard history.compactRevision > 0 else { return [] }
  let known = Set(history.revisions.map(\.at))
  let sources = try arguments.history(of: arguments.one(.dataDirectory), output)
  return try loggedChanges(of: query.interval, through: history.compactRevision, sources, output)
    .filter { !known.contains($0.at) }
}

/// Replays the log up to a revision, and returns the changes of some keys.
func loggedChanges(
  of interval: KeyInterval,
  through revision: Int64,
  _ history: ClusterHistory,
  _ output: Output
) throws -> [LoggedChange] {
  do {
    return try ReplayedState.changes(of: interval, through: revision, in: history)
  } catch let error as ReplayError {
    output.remark("the WAL cannot be replayed, so revisions may be missing: \(error.message)")
    return []
  }
}

/// Opens the log that belongs to the database; nil if the path has none.
func openLog(_ arguments: ParsedArguments) throws -> LogEntries? {
  let disk = frozenFiles
  var path = arguments.text(.logDirectory)
  if path == nil { path = try DataDirLayout(arguments.one(.dataDirectory), on: disk).wal?.path }
  guard let path else { return nil }
  do {
    return LogEntries(try WALDirectory(fileSystem: disk, path: path), in: disk)
  } catch {
    guard case .notFound = error, arguments.text(.logDirectory) == nil else { throw error }
    return nil
  }
}

private func showLines(
  _ history: KeyHistory,
  _ compacted: [LoggedChange],
  _ rows: inout RowStream,
  _ arguments: ParsedArguments,
  _ output: Output
) throws {
  let listed = ListedChanges(history, compacted, limit: try arguments.integer(limit) ?? 0)
  if listed.omittedCount > 0 { output.line("… \(listed.omittedCount) older revisions") }
  for change in listed.changes {
    if output.isClosed { return }
    let key = arguments.has(.keyPrefix) ? " " + printable(change.key, limit: .max) : ""
    var text = "\(change.at.revision) \(change.action)\(key)"
    if !change.at.isTombstone {
      let value = try change.value(&rows)
      text += " version \(change.version), create \(change.createRevision)"
      if let lease = change.leaseText { text += ", lease \(lease)" }
      text += ", \(value.count == 1 ? "1 byte" : "\(value.count) bytes")"
      let shown = shortValueText(output.redaction.value(value), limit: 64)
      if !shown.isEmpty { text += ": \(shown)" }
    }
    let maker = change.entry.map { "entry \($0.index), term \($0.term)" }
    let remarks = [change.isCompacted ? "compacted" : nil, maker].compactMap { $0 }
    if !remarks.isEmpty { text += " (\(remarks.joined(separator: "; ")))" }
    output.line(text)
  }
  for pending in history.pending {
    output.line(
      "not yet in the database: \(output.redaction.describe(pending.payload))"
        + " (entry \(pending.entry.index), term \(pending.entry.term))"
    )
  }
}

private func showTable(
  _ history: KeyHistory,
  _ compacted: [LoggedChange],
  _ rows: inout RowStream,
  _ arguments: ParsedArguments,
  _ output: Output
) throws {
  var table = TextTable([
    .right("REVISION"), .left("ACTION"), .left("KEY"), .right("VERSION"), .right("CREATE"),
    .right("LEASE"), .right("BYTES"), .right("INDEX"), .right("TERM"), .left("VALUE"),
  ])
  for change in ListedChanges(history, compacted, limit: try arguments.integer(limit) ?? 0).changes
  {
    let isPut = !change.at.isTombstone
    let value = isPut ? try change.value(&rows) : []
    table.append([
      "\(change.at.revision)", change.action, printable(change.key, limit: .max),
      isPut ? "\(change.version)" : "", isPut ? "\(change.createRevision)" : "",
      change.leaseText ?? "", isPut ? "\(value.count)" : "",
      change.entry.map { "\($0.index)" } ?? "", change.entry.map { "\($0.term)" } ?? "",
      shortValueText(output.redaction.value(value), limit: 48),
    ])
  }
  for pending in history.pending {
    table.append([
      "", "pending", "", "", "", "", "", "\(pending.entry.index)", "\(pending.entry.term)",
      output.redaction.describe(pending.payload),
    ])
  }
  table.write(to: output)
}

private func showJSON(
  _ history: KeyHistory,
  _ compacted: [LoggedChange],
  _ rows: inout RowStream,
  _ output: Output
) throws {
  try output.json { writer in
    writer.beginObject()
    writer.field("revision", history.currentRevision)
    writer.field("compactRevision", history.compactRevision)
    writer.field("consistentIndex", history.consistentIndex)
    writer.field("omitted", history.omittedCount)
    writer.objects("compacted", compacted) { writer, change in
      writer.field("main", change.at.revision.main)
      writer.field("sub", change.at.revision.sub)
      writer.field("action", change.at.isTombstone ? "delete" : "put")
      writer.base64("key", change.pair.key)
      writer.field("text", printable(change.pair.key, limit: .max))
      if !change.at.isTombstone {
        writer.field("create_revision", change.pair.createRevision)
        writer.field("version", change.pair.version)
        let value = output.redaction.value(change.pair.value)
        writer.base64("value", value)
        writer.kubernetes(value)
        if change.pair.lease != 0 { writer.field("lease", change.pair.lease) }
      }
      writer.field("index", change.index)
      writer.field("term", change.term)
    }
    try writer.objects("revisions", history.revisions) { writer, revision in
      writer.field("main", revision.at.revision.main)
      writer.field("sub", revision.at.revision.sub)
      writer.field("action", revision.action)
      writer.base64("key", revision.key)
      writer.field("text", printable(revision.key, limit: .max))
      if !revision.at.isTombstone {
        let value = output.redaction.value(try rows.keyValue(at: revision.place)?.value ?? [])
        writer.field("create_revision", revision.createRevision)
        writer.field("version", revision.version)
        writer.base64("value", value)
        writer.kubernetes(value)
        if revision.lease != 0 { writer.field("lease", revision.lease) }
      }
      writer.field("index", revision.maker?.index)
      writer.field("term", revision.maker?.term)
    }
    writer.objects("pending", history.pending) { writer, pending in
      writer.field("index", pending.entry.index)
      writer.field("term", pending.entry.term)
      writer.field("request", output.redaction.describe(pending.payload))
    }
    writer.field("unknown", history.unknown)
    writer.endObject()
  }
}

extension KeyRevision {
  /// `put` or `delete`.
  fileprivate var action: String { at.isTombstone ? "delete" : "put" }
}
