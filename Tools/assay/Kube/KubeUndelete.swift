internal import ByteCoding
internal import DataDirReading
internal import DataDirWriting
internal import EtcdMessages
internal import KubernetesObjects
internal import Replay
internal import SchemaFormat

extension Command {
  /// `assay kube undelete`: a deleted object, and all that went with it.
  static let kubeUndelete = Command(
    "undelete",
    "writes a deleted object, and all that went with it, for kubectl apply",
    discussion: """
      Finds the last revision before the deletion of OBJECT began, and writes the objects as they
      were then: of a namespace all in it, of a definition its custom resources, and of any object
      those that it owns. The volumes of claims are included, so that they are bound again.

      PATH is the directory of a stopped member or a backup that was just saved. If the deletion
      is compacted, name the directory, and then backups from before it.

      It prints the commands that apply the result. As with `kube get --all`, what a controller
      makes again is left out and listed.
      """,
    arguments: [object, paths],
    options: [.namespace, outputPath, .encryption, .etcdPrefix, .logDirectory],
    examples: [
      Example("kube undelete cm/settings demo.etcd -n ns4", "says which revisions it searched")
    ],
    run: undeleteObject
  )
}

private let object = Argument("OBJECT", "kind/name, such as namespace/shop")
private let paths = Argument("PATH", "data directories and backups", count: .oneOrMore)
private let outputPath = Option.text("output", "NEW", "folder to write; must not exist")

private func undeleteObject(_ arguments: ParsedArguments, _ output: Output) throws -> ExitStatus {
  let word = arguments.one(object)
  let parts = word.split(separator: "/", maxSplits: 1).map(String.init)
  guard parts.count == 2 else { throw UsageError("'\(word)' is not of the form kind/name") }
  let (all, reader) = (arguments.all(paths), try ObjectReader(arguments, output))
  let history = try arguments.history(of: all[0], and: Array(all.dropFirst()), output)
  let now = try ClusterObjects(history, at: .end, reader, output)
  let key = try now.catalog.key(kind: parts[0], name: parts[1], in: arguments.text(.namespace))
  let search = DeletionSearch(history: history, key: key, reader: reader)
  let (moment, isExact, doubt) = try search.moment(now.keys)
  if let doubt { output.remark(doubt) }
  let before = try ClusterObjects(history, at: moment, reader, output)
  output.line(
    isExact
      ? "the deletion of \(word) began after revision \(before.keys.revision)"
      : "a backup has \(word) at revision \(before.keys.revision); later changes are missing"
  )
  if let target = arguments.text(outputPath) {
    let entries = try before.entries(goingWith: key, now: now.keys)
    try AppliedFolder(cluster: before, output: output).write(entries, to: target)
    try remarkOnVolumes(among: entries, before, output)
  } else {
    output.line("nothing was written; give --output NEW")
  }
  return doubt == nil && now.status == .clean ? before.status : .errorsFound
}

private func remarkOnVolumes(
  among entries: [ObjectCatalog.Entry],
  _ cluster: ClusterObjects,
  _ output: Output
) throws {
  for entry in entries where entry.key.path == "persistentvolumes" {
    let policy = try cluster.object(entry)?["spec"]?["persistentVolumeReclaimPolicy"]?.stringValue
    guard let policy, policy != "Retain" else { continue }
    output.remark("volume \(entry.key.name) had the policy \(policy), so its data may be gone")
  }
}

/// Finds where the deletion of an object began.
///
/// An object with finalizers first gets a `deletionTimestamp`, and its key goes much later.
private struct DeletionSearch {
  let history: ClusterHistory
  let key: [UInt8]
  let reader: ObjectReader

  /// Returns the moment before; if no file reaches it, that of the last backup with the object.
  func moment(_ now: ExportedKeys) throws -> (LogMoment, isExact: Bool, doubt: String?) {
    do {
      var (moment, doubt) =
        try terminating(in: now) == nil ? history.moment(beforeDeletionOf: key) : (.end, nil)
      while let revision = try terminating(
        in: try ExportQuery(history, .key(key), at: moment).run()
      ) {
        moment = .revision(revision - 1)
      }
      return (moment, true, doubt)
    } catch let error as LogMomentError {
      guard try !now.keys.contains(where: { $0.bytes == key }) || terminating(in: now) != nil,
        let revision = try lastBackup()
      else { throw error }
      return (.revision(revision), false, error.message)
    }
  }

  /// Returns the revision of the object's last change if it is being deleted; otherwise nil.
  private func terminating(in keys: ExportedKeys) throws -> Int64? {
    guard let found = keys.keys.first(where: { $0.bytes == key }) else { return nil }
    let object = reader.object(try keys.pair(of: found).value, of: key)
    return object?["metadata"]?["deletionTimestamp"]?.stringValue == nil ? nil : found.modified.main
  }

  private func lastBackup() throws -> Int64? {
    try history.layouts.dropFirst().compactMap { layout -> Int64? in
      let keys = try ExportedKeys(
        ofDatabase: layout.path,
        .key(key),
        in: history.files,
        progress: history.progress
      )
      return try keys.keys.isEmpty || terminating(in: keys) != nil ? nil : keys.revision
    }.max()
  }
}

extension ClusterObjects {
  /// Returns an object, and those that Kubernetes deletes with it or that its claims are bound to.
  ///
  /// The owners of an encrypted or damaged object are not known. Such an object is reported if it
  /// was deleted or changed since.
  ///
  /// - Complexity: O(*n*) in the objects that may depend on it, for each level of owners
  func entries(goingWith key: [UInt8], now: ExportedKeys) throws -> [ObjectCatalog.Entry] {
    let all = catalog.entries()
    guard let own = all.first(where: { keys.keys[$0.position].bytes == key }) else {
      throw UnreadableInput("\(printable(key)) does not exist at revision \(keys.revision)")
    }
    let names = own.key.name.split(separator: ".", maxSplits: 1)
    let resources = own.key.path.hasSuffix("/customresourcedefinitions") ? names.reversed() : []
    func isInside(_ key: ObjectKey) -> Bool {
      own.key.path == "namespaces"
        ? key.namespace == own.key.name : key.path == resources.joined(separator: "/")
    }
    var found = Set(all.filter { $0 == own || isInside($0.key) }.map(\.position))
    // Only an object without a namespace owns objects of other namespaces.
    let current = Dictionary(uniqueKeysWithValues: now.keys.map { ($0.bytes, $0.modified) })
    var links: [(Int, Links)] = []
    for entry in all where entry.key.namespace == nil || entry.key.isIn(own.key.namespace) {
      let stored = keys.keys[entry.position]
      let value = reader.decrypted(try catalog.value(of: entry), of: stored.bytes)
      switch Result(catching: { try StoredObject(decoding: value.rawSpan) }) {
      case .success(.object(let object)):
        if let own = Links(object) { links.append((entry.position, own)) }
      case .success(.other): continue
      case .success(.encrypted), .failure:
        guard !found.contains(entry.position), current[stored.bytes] != stored.modified else {
          continue
        }
        reader.fail(
          stored.bytes,
          "left out, but it may have been deleted with the object; its owners are encrypted or "
            + "damaged (see --encryption-config)"
        )
      }
    }
    while true {
      let owners = Set(links.filter { found.contains($0.0) }.map(\.1.uid))
      let more = links.filter { !found.contains($0.0) && !owners.isDisjoint(with: $0.1.owners) }
      if more.isEmpty { return all.filter { found.contains($0.position) } }
      found.formUnion(more.map(\.0))
    }
  }
}

/// The UID of an object, and those of its owners or its claim.
private struct Links {
  var uid: String
  var owners: [String]

  /// Reads them; nil for an object without a UID.
  init?(_ object: JSONValue) {
    guard let metadata = object["metadata"], let uid = metadata["uid"]?.stringValue else {
      return nil
    }
    let all =
      (metadata["ownerReferences"]?.arrayValue ?? []) + [object["spec"]?["claimRef"] ?? .null]
    (self.uid, owners) = (uid, all.compactMap { $0["uid"]?.stringValue })
  }
}
