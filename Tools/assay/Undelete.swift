internal import ByteCoding
internal import DataDirReading
internal import DataDirWriting
internal import EtcdMessages
internal import KubernetesObjects
internal import Replay
internal import Unpacking

extension Command {
  /// `assay undelete`: a script that brings deleted keys back.
  static let undelete = Command(
    "undelete",
    "writes a script that brings deleted keys back",
    discussion: """
      Finds the last deletion of keys that begin with PREFIX, and writes a script for etcdctl
      that puts these keys back. With --revision, it puts back all keys of the prefix that
      existed at that revision and are gone. The script never changes a key that exists, so
      what was written since is kept.

      PATH is a data directory, or a backup that was saved after the deletion. If the deletion
      is compacted, name the directory, and then backups from before it.

      A key gets its lease again. If the lease has ended, the key is left out and named, and the
      status is 4; with --ignore-leases it comes back without a lease, and never expires.

      For Kubernetes objects, use `assay kube undelete`.
      """,
    arguments: [prefix, paths],
    options: [.atRevision, outputPath, ignoreLeases, .logDirectory, .redact],
    examples: [
      Example("undelete /registry/pods/ demo.etcd", "says what would come back"),
      Example("undelete /registry/pods/ demo.etcd --revision 6300 --output undo.sh", "all since"),
    ],
    run: undeleteKeys
  )
}

private let prefix = Argument("PREFIX", "beginning of the deleted keys; or 0x and hex")
private let paths = Argument("PATH", "data directories and backups", count: .oneOrMore)
private let outputPath = Option.text("output", "NEW", "script to write; must not exist")
private let ignoreLeases = Option.flag("ignore-leases", "also put back keys whose lease has ended")

private func undeleteKeys(_ arguments: ParsedArguments, _ output: Output) throws -> ExitStatus {
  let (word, all) = (arguments.one(prefix), arguments.all(paths))
  if arguments.has(outputPath) { try arguments.refuse([.redact], with: "--output") }
  let bytes = BackendRow.bytes(ofArgument: word)
  let interval: KeyInterval = bytes.isEmpty ? .all : .prefix(bytes)
  var moment = try arguments.moment()
  let history = try arguments.history(of: all[0], and: Array(all.dropFirst()), output)
  var damage: [String] = []
  if moment == .end {
    let (deletions, doubt) = try history.deletions(in: interval)
    moment = try beforeLast(of: deletions, history, output)
    if let doubt { damage.append(doubt) }
  }
  let then = try ExportQuery(history, interval, at: moment).run()
  let now = try ExportQuery(history, interval, at: .end).run()
  damage += then.damage.filter { !now.damage.contains($0) }
  for line in damage { output.remark(line) }
  output.describeDoubts(of: now, by: output.remark)
  damage += now.damage
  let undeletion = Undeletion(from: then, to: now)
  for key in try undeletion.recreated() {
    output.line("kept, because it was written since: \(output.name(of: key))")
  }

  var commands = PutCommands(keepsExisting: true)
  var file = try arguments.text(outputPath).map { try TextFile($0, on: userFiles) }
  try file?.append(commands.head)
  var leftOutCount = 0
  try undeletion.forEachMissing { pair, hasLeaseEnded in
    var pair = pair
    if hasLeaseEnded {
      let fate = arguments.has(ignoreLeases) ? "back without a lease" : "left out"
      let lease = hexadecimal(UInt64(bitPattern: pair.lease))
      output.line("\(fate), because lease \(lease) has ended: \(output.name(of: pair.key))")
      guard arguments.has(ignoreLeases) else { return leftOutCount += 1 }
      pair.lease = 0
    }
    try file?.append(commands.append(pair))
  }
  try file?.append(commands.finish() + commands.tail)
  try file?.finish()

  let count = countedGrouped(undeletion.missing.count - leftOutCount, "key")
  if leftOutCount > 0 { output.line("--ignore-leases puts such keys back without a lease") }
  if let target = arguments.text(outputPath) {
    output.line("wrote \(count) as of revision \(then.revision) to \(target); read it, and then:")
    output.line("  " + ShellCommand(["sh", target]).text)
  } else {
    output.line("\(count) as of revision \(then.revision) would come back; give --output NEW")
  }
  if undeletion.missing.contains(where: { ObjectKey.title(of: $0.bytes) != nil }) {
    output.remark("these are keys of Kubernetes; `assay kube undelete` goes through its API server")
  }
  return leftOutCount == 0 && damage.isEmpty ? .clean : .errorsFound
}

/// Returns the moment before the last deletion, and says how to undo earlier ones too.
private func beforeLast(
  of deletions: [(revision: Int64, keyCount: Int)],
  _ history: ClusterHistory,
  _ output: Output
) throws -> LogMoment {
  guard let last = deletions.last else {
    throw UnreadableInput(
      "no file shows a deletion with this prefix: \(try history.reach().text). If it is compacted, "
        + "name an older backup too, and give its revision as --revision"
    )
  }
  let count = countedGrouped(last.keyCount, "key")
  output.line("the last deletion removed \(count) at revision \(last.revision)")
  let earlier = deletions.dropLast()
  guard let first = earlier.first else { return .revision(last.revision - 1) }
  output.line(
    "not undone: \(countedGrouped(earlier.count, "earlier deletion")) since revision \(first.revision)"
  )
  // The largest are those that an operator most likely looks for.
  let largest = earlier.sorted { ($0.keyCount, $0.revision) > ($1.keyCount, $1.revision) }.prefix(5)
  for deletion in largest.sorted(by: { $0.revision < $1.revision }) {
    let count = countedGrouped(deletion.keyCount, "key")
    output.line(
      "  \(count) at revision \(deletion.revision); to go back before it: --revision \(deletion.revision - 1)"
    )
  }
  return .revision(last.revision - 1)
}

extension Output {
  /// Returns a key for a line of text.
  func name(of key: [UInt8]) -> String { printable(redaction.key(key), limit: .max) }
}
