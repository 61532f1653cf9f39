internal import ByteCoding
internal import DataDirReading
internal import DataDirWriting
internal import Environment
internal import EtcdMessages
internal import KubernetesObjects
internal import Replay

extension Command {
  /// `assay kube diff`: the objects that differ between two backups, directories or revisions.
  static let kubeDiff = Command(
    "diff",
    "compares the objects of two backups, directories or revisions",
    discussion: """
      Prints how many objects were created, deleted and changed, by kind and namespace. Then it
      prints each of them as a unified diff of the YAML. Give two paths, the older first. Or
      give one, and --rev once to compare that revision with the last state, or twice.

      The status of an object and its managedFields are not compared, unless you ask for them.
      An object that cannot be decrypted is named; it counts as changed if its bytes differ.

      Exits with 0 if no object differs, 4 if objects differ or cannot be read, 8 if one side
      cannot be read.
      """,
    arguments: [.sides],
    options: [
      .comparedRevision, .namespace, kinds, summaryOnly, .context, .objectStatus, .managedFields,
      .encryption, .etcdPrefix, .source, .redact, .writeOut,
    ],
    examples: [
      Example("kube diff cluster.db --rev 764 --kind deploy", "how Deployments changed since"),
      Example("kube diff cluster.db --rev 764 --summary", "only the sum by kind and namespace"),
    ],
    run: compareObjects
  )
}

private let kinds = Option.text("kind", "KINDS", "only these kinds, such as deploy,secrets")
private let summaryOnly = Option.flag("summary", "print only the sum")

/// An object that differs.
private struct ObjectChange {
  /// Kind, namespace and name, as they are printed.
  var names: [String]
  var before: ObjectCatalog.Entry?
  var after: ObjectCatalog.Entry?

  var action: String { before == nil ? "created" : after == nil ? "deleted" : "changed" }
}

/// The objects of two states.
private struct ObjectComparison {
  let old: ClusterObjects
  let new: ClusterObjects
  var reader: VersionReader
  /// Number of objects that differ only in fields that are not compared.
  private(set) var hiddenCount = 0

  /// Returns the objects that differ, by kind, namespace and name.
  mutating func changes(_ arguments: ParsedArguments, _ redaction: Redaction) throws
    -> [ObjectChange]
  {
    var pairs: [[String]: ObjectChange] = [:]
    let selected = try selection(arguments.text(kinds))
    for (side, cluster) in [old, new].enumerated() {
      for entry in selected[side] where entry.key.isIn(arguments.text(.namespace)) {
        let kind = cluster.catalog.kind(of: entry)
        let plain = [kind.fullName, entry.key.namespace ?? "", entry.key.name]
        let names = plain.enumerated().map { place, name in
          let isKept = name.isEmpty || place == 0 && kind.isBuiltIn
          return shown(isKept ? name : redaction.text(name))
        }
        var pair = pairs[plain] ?? ObjectChange(names: names)
        if side == 0 { pair.before = entry } else { pair.after = entry }
        pairs[plain] = pair
      }
    }
    let ordered = pairs.sorted { $0.key.lexicographicallyPrecedes($1.key) }.map(\.value)
    return try ordered.filter { try differs($0) }
  }

  /// Returns the objects of some kinds on each side; a kind may be known on one side only.
  private func selection(_ kinds: String?) throws -> [[ObjectCatalog.Entry]] {
    guard let kinds else { return [old.catalog.entries(), new.catalog.entries()] }
    var found: [[ObjectCatalog.Entry]] = [[], []]
    for word in kinds.split(separator: ",", omittingEmptySubsequences: false) {
      guard !word.isEmpty else { throw UsageError("--kind has an empty name") }
      let sides = [old, new].map { side in
        Result { try side.catalog.entries(selectedBy: String(word), in: nil) }
      }
      for (place, side) in sides.enumerated() {
        if case .failure(is SelectionError) = side, case .success = sides[1 - place] { continue }
        found[place] += try side.get()
      }
    }
    return found
  }

  private mutating func differs(_ change: ObjectChange) throws -> Bool {
    guard let before = change.before, let after = change.after else { return true }
    if try old.catalog.value(of: before) == new.catalog.value(of: after) { return false }
    // Digests may hide a difference, so the comparison is not redacted.
    var plain = reader
    plain.redaction = .off
    let (first, second) = (try value(before, old), try value(after, new))
    if plain.lines(of: first) != plain.lines(of: second) { return true }
    // An object that was only encrypted anew has not changed.
    if first != second { hiddenCount += 1 }
    return false
  }

  /// Returns the unified diff of an object.
  mutating func diff(of change: ObjectChange, contextCount: Int) throws -> [String] {
    let before = reader.lines(of: try change.before.map { try value($0, old) })
    let after = reader.lines(of: try change.after.map { try value($0, new) })
    return LineDiff(from: before, to: after).unified(contextCount: contextCount)
  }

  /// Returns a value decrypted; one that cannot be read is reported, and returned as it is.
  private func value(_ entry: ObjectCatalog.Entry, _ side: ClusterObjects) throws -> [UInt8] {
    _ = try side.object(entry)
    return side.reader.decrypted(
      try side.catalog.value(of: entry),
      of: side.keys.keys[entry.position].bytes
    )
  }
}

private func compareObjects(_ arguments: ParsedArguments, _ output: Output) throws -> ExitStatus {
  let objects = try ObjectReader(arguments, output)
  var named = try arguments.comparedSides()
  // A later source would move the end of the old side forward.
  let needsEnd = named[0].revision == 0 && arguments.has(.source)
  let end = needsEnd ? try end(of: named[0].path, arguments, output) : nil
  if let end {
    named[0].revision = end.revision
    output.describeDoubts(of: end, by: output.remark)
  }
  let sides = try named.map { path, revision in
    let moment: LogMoment = revision == 0 ? .end : .revision(revision)
    return try ClusterObjects(arguments.history(of: path, output), at: moment, objects, output)
  }
  var comparison = ObjectComparison(
    old: sides[0],
    new: sides[1],
    reader: VersionReader(output.redaction, arguments)
  )
  let changes = try comparison.changes(arguments, output.redaction)
  let contextCount = arguments.has(summaryOnly) ? nil : try arguments.integer(.context) ?? 3
  if arguments.writeOut == .json {
    try writeJSON(changes, &comparison, contextCount: contextCount, output)
  } else {
    writeSum(changes, comparison, output)
    for change in changes where !output.isClosed {
      guard let contextCount else { break }
      let name = change.names.dropFirst().filter { !$0.isEmpty }.joined(separator: "/")
      output.line("")
      output.line(output.painted("# \(change.names[0]) \(name): \(change.action)", .yellow))
      output.show(try comparison.diff(of: change, contextCount: contextCount))
    }
  }
  let isWhole = sides.allSatisfy { $0.status == .clean } && end?.damage.isEmpty != false
  return changes.isEmpty && isWhole ? .clean : .errorsFound
}

/// Reads the last state of a path without `--source`; nil if only the sources can give it one.
private func end(of path: String, _ arguments: ParsedArguments, _ output: Output) throws
  -> ExportedKeys?
{
  let own = try arguments.history(of: path, with: [], output)
  do {
    let keys = try ExportQuery(own, .key([0]), at: .end).run()
    return keys.lacksRows ? nil : keys
  } catch let error as FileError {
    if case .notFound = error { return nil } else { throw error }
  } catch { return nil }
}

private func writeSum(_ changes: [ObjectChange], _ comparison: ObjectComparison, _ output: Output) {
  var table = TextTable([
    .left("KIND"), .left("NAMESPACE"), .right("CREATED"), .right("DELETED"), .right("CHANGED"),
  ])
  var rest = changes[...]
  while let first = rest.first {
    let group = rest.prefix { $0.names.prefix(2) == first.names.prefix(2) }
    let counts = ["created", "deleted", "changed"].map { action in
      grouped(group.count { $0.action == action })
    }
    table.append(Array(first.names.prefix(2)) + counts)
    rest = rest.dropFirst(group.count)
  }
  if !changes.isEmpty { table.write(to: output) }
  let count =
    changes.isEmpty
    ? "no object differs"
    : countedGrouped(changes.count, "object") + (changes.count == 1 ? " differs" : " differ")
  let (from, to) = (comparison.old.keys.revision, comparison.new.keys.revision)
  output.line("\(count) between revision \(from) and \(to)")
  guard comparison.hiddenCount > 0 else { return }
  let hidden = countedGrouped(comparison.hiddenCount, "object")
  output.line("not counted: \(hidden) in which only the status or managedFields changed")
}

private func writeJSON(
  _ changes: [ObjectChange],
  _ comparison: inout ObjectComparison,
  contextCount: Int?,
  _ output: Output
) throws {
  try output.json { writer in
    writer.beginObject()
    writer.field("fromRevision", comparison.old.keys.revision)
    writer.field("toRevision", comparison.new.keys.revision)
    writer.field("notCounted", comparison.hiddenCount)
    writer.key("objects")
    writer.beginArray()
    for change in changes {
      writer.beginObject()
      for (field, name) in zip(["kind", "namespace", "name"], change.names) where !name.isEmpty {
        writer.field(field, name)
      }
      writer.field("change", change.action)
      if let contextCount {
        writer.strings("diff", try comparison.diff(of: change, contextCount: contextCount))
      }
      writer.endObject()
    }
    writer.endArray()
    writer.endObject()
  }
}
