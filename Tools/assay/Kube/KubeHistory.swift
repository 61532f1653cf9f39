internal import ByteCoding
internal import DataDirReading
internal import Environment
internal import EtcdMessages
internal import Histories
internal import KubernetesObjects
internal import Replay
internal import SchemaFormat
internal import SystemIO

extension Command {
  /// `assay kube history`: the versions of an object as YAML diffs.
  static let kubeHistory = Command(
    "history",
    "shows how an object changed from version to version",
    discussion: """
      Prints the oldest version that is left, and then each change as a unified diff of the
      YAML. For a deleted object, give --namespace; the diff of its deletion is its last state.

      A backup has the versions since the last compaction. A data directory has more:

        from the WAL        compacted or not applied yet; a replay of the WAL produces it
        from a request      compacted, and the beginning of the WAL is purged. It is inferred
                            from the revisions that the API server's transactions expected,
                            so a write that etcd refused, as under a NOSPACE alarm, can be
                            shown in place of the one that succeeded.

      An older backup as --source lets the WAL be replayed from there.

      The status of an object is left out, and so are versions that change nothing else, unless
      you give --show-status. --show-managed-fields shows which client changed a field.
      """,
    arguments: [object, .dataDirectory],
    options: [
      .namespace, limit, .context, .objectStatus, .managedFields, .encryption, .etcdPrefix, .source,
      .logDirectory,
      .redact, format,
    ],
    examples: [
      Example("kube history deploy/web cluster.db -n shop --limit 1", "the last change")
    ],
    run: history
  )
}

private let object = Argument("OBJECT", "kind/name, such as configmap/settings")
private let limit = Option.number("limit", "COUNT", "show the newest COUNT versions; 0 for all")
private let format = Option.choice(
  "format",
  ["diff", "yaml"],
  shorthand: "o",
  "print changes, or whole versions (default: diff)"
)

private func history(_ arguments: ParsedArguments, _ output: Output) throws -> ExitStatus {
  let word = arguments.one(object)
  let parts = word.split(separator: "/", maxSplits: 1).map(String.init)
  guard parts.count == 2 else { throw UsageError("'\(word)' is not of the form kind/name") }
  let contextCount = try arguments.integer(.context) ?? 3
  let shownCount = try arguments.integer(limit) ?? 0
  let objects = try ObjectReader(arguments, output)
  let sources = try arguments.history(of: arguments.one(.dataDirectory), output)
  let cluster = try ClusterObjects(sources, at: .end, for: word, objects, output)
  let key = try cluster.catalog.key(kind: parts[0], name: parts[1], in: arguments.text(.namespace))
  var (all, isComplete) = try versions(of: key, sources, arguments, output)
  guard !all.isEmpty else {
    let hint = arguments.has(.namespace) ? "" : "; if it was deleted, give --namespace"
    throw UnreadableInput("there is no version of '\(word)'" + hint)
  }
  for place in all.indices {
    all[place].value = all[place].value.map { objects.plain($0, of: key) ?? $0 }
  }
  var reader = VersionReader(output.redaction, arguments)
  var last: [String]?
  let versions = all.filter { version in
    let lines = reader.lines(of: version.value)
    defer { last = lines }
    return lines != last || arguments.has(.objectStatus) || version.isCreation
  }
  defer {
    let count = all.count - versions.count
    if count > 0 {
      output.line(
        "# not shown: \(counted(count, "version")) with no other change than of the status"
      )
    }
  }
  let first = shownCount > 0 ? max(versions.count - shownCount, 0) : 0
  var before = first > 0 ? reader.lines(of: versions[first - 1].value) : []
  for place in first..<versions.count where !output.isClosed {
    let after = reader.lines(of: versions[place].value)
    let isWhole = arguments.text(format) == "yaml"
    if place > first { output.line(isWhole ? "---" : "") }
    output.line(output.painted(versions[place].heading(isOldest: place == 0), .yellow))
    if isWhole {
      for line in after { output.line(line) }
    } else if versions[place].value != nil || !before.isEmpty {
      output.show(LineDiff(from: before, to: after).unified(contextCount: contextCount))
    }
    before = after
  }
  return reader.isDamaged || !isComplete ? .errorsFound : cluster.status
}

/// Collects the versions of a key from the rows, a replay and the requests, the oldest first.
///
/// They are not complete if a part of the database or the WAL cannot be read.
private func versions(
  of key: [UInt8],
  _ sources: ClusterHistory,
  _ arguments: ParsedArguments,
  _ output: Output
) throws -> (versions: [ObjectVersion], isComplete: Bool) {
  var found: [Revision: ObjectVersion] = [:]
  for change in try loggedChanges(of: .key(key), through: .max, sources, output) {
    found[change.at.revision] = ObjectVersion(
      change.at.isTombstone ? nil : change.pair.value,
      isCreation: change.pair.version == 1,
      revision: change.at.revision.main,
      index: change.index,
      source: .log
    )
  }
  let hasAllEntries = try sources.sources.contains { try $0.log().isFounding }
  var rows: RowStream
  do { rows = try openRows(arguments) } catch  where !found.isEmpty {
    output.remark("only the WAL is shown: \(message(of: error))")
    return (found.keys.ordered { $0 < $1 }.compactMap { found[$0] }, hasAllEntries)
  }
  try rows.forEach(progress: output.progress) { row, bytes in
    guard bytes.extracting(row.view.key).isEqual(to: key.rawSpan) else { return true }
    found[row.at.revision] = ObjectVersion(
      row.at.isTombstone ? nil : bytes.array(row.view.value),
      isCreation: row.view.version == 1,
      revision: row.main,
      source: .database
    )
    return true
  }
  let known = found.keys.ordered { $0 < $1 }.compactMap { found[$0] }
  let isWhole = hasAllEntries || output.unreadable(rows) == .clean
  guard rows.compactRevision > 0, var log = try openLog(arguments) else { return (known, isWhole) }
  var requests = RequestedVersions(of: key)
  try log.forEach(progress: output.progress) { entry, payload in
    requests.take(payload, index: entry.index)
    return true
  }
  if log.isDamaged { output.remark("a part of the WAL cannot be read, so versions may be missing") }
  return (requests.versions(before: known.first) + known, isWhole && !log.isDamaged)
}

extension ObjectVersion {
  /// Returns a comment such as `# revision 12: changed (from the log, entry 15)`.
  fileprivate func heading(isOldest: Bool) -> String {
    var action = isOldest ? "oldest version that is left" : "changed"
    if isCreation { action = "created" }
    if value == nil { action = "deleted" }
    let text = "# revision \(revision?.description ?? "unknown"): \(action)"
    guard let index else { return text }
    return "\(text) (from \(source == .log ? "the WAL" : "a request"), entry \(index))"
  }
}
