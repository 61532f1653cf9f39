internal import ByteCoding
internal import DataDirReading
internal import DataDirWriting
internal import KubernetesObjects
internal import SystemIO

/// Writes objects to a folder for `kubectl apply`, which reads it in the order of the names.
///
/// A file is `NAMESPACE/KIND/NAME.yaml`, with `_cluster` for no namespace. What must come later has
/// the folder of its stage before that. `left-out.txt` lists the other objects with the reason.
struct AppliedFolder {
  let cluster: ClusterObjects
  let output: Output

  /// Writes the folder, and says what it has and how to apply it.
  func write(_ entries: [ObjectCatalog.Entry], to target: String) throws {
    var kept: [(name: String, entry: ObjectCatalog.Entry)] = []
    var (omitted, list) = ([Omission: Int](), "")
    for entry in entries {
      let kind = cluster.catalog.kind(of: entry).fullName
      let name = "\(entry.key.namespace ?? "_cluster")/\(kind)/\(entry.key.name)"
      guard let object = try cluster.object(entry) else {
        list += "\(shown(name)): it cannot be read\n"
        continue
      }
      if let reason = Omission(of: object) {
        omitted[reason, default: 0] += 1
        list += "\(shown(name)): \(reason.rawValue)\n"
      } else {
        let applied = AppliedObject(object)
        kept.append(("/\(applied.stage.rawValue)\(name)", entry))
        if let field = applied.json.firstUnknownField {
          let key = cluster.keys.keys[entry.position].bytes
          cluster.reader.fail(key, "its file has the field \(field), which kubectl cannot apply")
        }
      }
    }
    let names = kept.map(\.name) + (list.isEmpty ? [] : ["/left-out.txt"])
    try ExportFolder(on: DiskFileSystem(), progress: output.progress)
      .write(names.map { Array($0.utf8) }, to: target) { place in
        place < kept.count ? ".yaml" : ""
      } reading: { place in
        guard place < kept.count else { return Array(list.utf8) }
        return try cluster.object(kept[place].entry).map {
          YAMLWriter.document(AppliedObject($0).json)
        }
      }
    output.line("wrote \(countedGrouped(kept.count, "object")) to \(target)")
    let unreadCount = entries.count - kept.count - omitted.values.reduce(0, +)
    if !list.isEmpty { output.line("left out, and listed in \(target)/left-out.txt:") }
    for reason in Omission.allCases {
      if let count = omitted[reason] { output.line("  \(grouped(count)): \(reason.rawValue)") }
    }
    if unreadCount > 0 { output.line("  \(grouped(unreadCount)): it cannot be read") }
    if !kept.isEmpty { tellCommands(for: target, kept.map(\.name)) }
  }

  private func tellCommands(for target: String, _ names: [String]) {
    // Volumes and default accounts exist already, with fields that controllers own.
    let apply: ShellCommand = [
      "kubectl", "apply", "--server-side", "--force-conflicts", "-R", "-f",
    ]
    let definitions = "/_cluster/customresourcedefinitions.apiextensions.k8s.io"
    output.line("read them, and then:")
    if names.contains(where: { $0.hasPrefix(definitions) }) {
      let wait: ShellCommand = ["kubectl", "wait", "--for=condition=Established", "-f"]
      for command in [apply, wait] {
        output.line("  " + command.adding([target + definitions]).text)
      }
    }
    output.line("  " + apply.adding([target]).text)
  }
}
