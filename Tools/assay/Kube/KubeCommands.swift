internal import DataDirReading
internal import DataDirWriting
internal import EtcdMessages
internal import KubernetesObjects
internal import Replay
internal import SystemIO
internal import Unpacking

extension Command {
  /// `assay kube`: commands for the Kubernetes objects in a data directory.
  static let kube = Command(
    group: "kube",
    "shows Kubernetes objects without an API server",
    discussion: """
      For a control plane that does not start: its Deployments, Secrets and all other objects,
      read from the data directory of its etcd, or from a backup.
      """,
    [kubeGet, kubeList, kubeHistory]
  )
}

extension Option {
  /// `-n`, as in kubectl.
  static let namespace = Option.text(
    "namespace",
    "NAME",
    shorthand: "n",
    "only objects of this namespace"
  )
  /// `--show-managed-fields`, as in kubectl.
  static let managedFields = Option.flag(
    "show-managed-fields",
    "keep metadata.managedFields, as in kubectl"
  )
  /// `--revision` of the verbs about objects.
  static let objectRevision = Option.number("revision", "N", "the objects as of this revision")
}

/// The objects of a cluster at one moment.
struct ClusterObjects {
  /// Their keys.
  let keys: ExportedKeys
  /// The objects by kind, namespace and name.
  let catalog: ObjectCatalog

  /// Reads the keys of a member or backup; prints to stderr which rows could not be read.
  ///
  /// With a selection, the catalog may lack the objects of other kinds.
  init(_ path: String, for selection: String? = nil, _ arguments: ParsedArguments, _ output: Output)
    throws
  {
    var moment = LogMoment.end
    if let revision = try arguments.integer(.objectRevision) {
      if revision == 0 { throw UsageError("--revision must be at least 1") }
      moment = .revision(Int64(revision))
    }
    var query = ExportQuery(path, .all, at: moment, walDirectory: arguments.text(.logDirectory))
    if let selection, let filter = SelectionFilter(selection) { query.isWanted = filter.passes }
    let keys = try query.run(on: userFiles, progress: output.progress)
    for line in keys.damage { output.remark(line) }
    self.keys = keys
    catalog = ObjectCatalog(keys.keys.map(\.bytes)) { try keys.pair(of: keys.keys[$0]).value }
  }

  /// The exit status: errors were found if rows could not be read.
  var status: ExitStatus { keys.damage.isEmpty ? .clean : .errorsFound }
}
