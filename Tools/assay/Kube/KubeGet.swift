internal import ByteCoding
internal import DataDirReading
internal import KubernetesObjects

extension Command {
  /// `assay kube get`: objects as kubectl prints them.
  static let kubeGet = Command(
    "get",
    "shows Kubernetes objects as kubectl does",
    discussion: """
      RESOURCE is a kind or an object, by the names that kubectl accepts: deployments,
      deploy/web, widgets.example.com; several with commas between them. Without --namespace,
      objects of all namespaces are shown.

      With -o yaml, the output is that of kubectl get. A field that this version does not know
      is shown as unknown(N), with its number. Objects that are encrypted at rest are named on
      stderr with their provider. --redact keeps only the structure of an object and the field
      names that Kubernetes defines.

      With --all instead of RESOURCE, every object gets a file in the folder --output, in the
      form that makes it anew in another cluster:

        kubectl apply --server-side --recursive -f NEW

      Run that twice if there are custom resources: their definitions must be in force first.
      Objects that a control plane makes itself are left out, such as the pods of Deployments.
      """,
    arguments: [resource, path],
    options: [
      .namespace, allNamespaces, format, all, outputPath, .objectRevision, .managedFields,
      .logDirectory, .redact,
    ],
    examples: [
      Example("kube get deployments cluster.db -n shop", "which Deployments a namespace has"),
      Example("kube get secret/db cluster.db -n shop -o yaml", "a Secret from a backup"),
      Example("kube get --all cluster.db -o yaml --output objects", "everything for a new cluster"),
    ],
    run: get
  )
}

private let resource = Argument("RESOURCE", "kind, or kind/name; not with --all")
private let path = Argument("PATH", "etcd data directory, database or backup", count: .optional)
private let allNamespaces = Option.flag(
  "all-namespaces",
  shorthand: "A",
  "objects of all namespaces, which is the default"
)
private let format = Option.choice(
  "format",
  ["table", "yaml", "json", "name"],
  shorthand: "o",
  "what to print (default: table)"
)
private let all = Option.flag("all", "write every object for kubectl apply; needs --output")
private let outputPath = Option.text("output", "NEW", "folder to write; must not exist")

private func get(_ arguments: ParsedArguments, _ output: Output) throws -> ExitStatus {
  if arguments.has(allNamespaces), arguments.has(.namespace) {
    throw UsageError("--all-namespaces and --namespace cannot be used together")
  }
  if arguments.has(all) { return try writeAll(arguments, output) }
  if arguments.has(outputPath) { throw UsageError("--output needs --all") }
  if arguments.one(path).isEmpty { throw UsageError("missing argument PATH") }
  let selection = arguments.one(resource)
  let cluster = try ClusterObjects(arguments.one(path), for: selection, arguments, output)
  let entries = try cluster.catalog.entries(selectedBy: selection, in: arguments.text(.namespace))
  switch arguments.text(format) {
  case "yaml", "json":
    // kubectl shows a list unless one object was named.
    let isList = selection.contains(",") || !selection.contains("/") || entries.count != 1
    var printer = ObjectPrinter(
      output,
      isJSON: arguments.text(format) == "json",
      isList: isList,
      hasManagedFields: arguments.has(.managedFields)
    )
    try printer.write(entries, of: cluster)
    return printer.isDamaged ? .errorsFound : cluster.status
  case "name":
    for entry in entries {
      let kind = cluster.catalog.kind(of: entry)
      let kindName = kind.isBuiltIn ? kind.singularName : output.redaction.text(kind.singularName)
      let line = "\(kindName)/\(output.redaction.text(entry.key.name))"
      output.line(printable(Array(line.utf8), limit: .max))
    }
  default:
    let table = try ObjectTable(entries, of: cluster, output.redaction)
    table.write(to: output, hasKinds: selection.contains(","), hasRule: false)
  }
  return cluster.status
}

/// Writes every object to a folder.
private func writeAll(_ arguments: ParsedArguments, _ output: Output) throws -> ExitStatus {
  guard arguments.one(path).isEmpty else { throw UsageError("--all takes no RESOURCE") }
  if arguments.has(.redact) { throw UsageError("--all and --redact cannot be used together") }
  guard let target = arguments.text(outputPath) else { throw UsageError("--all needs --output") }
  if let format = arguments.text(format), format != "yaml" {
    throw UsageError("--all writes -o yaml only")
  }
  let cluster = try ClusterObjects(arguments.one(resource), arguments, output)
  var folder = AppliedFolder(cluster, output)
  try folder.write(in: arguments.text(.namespace), to: target)
  return folder.isDamaged ? .errorsFound : cluster.status
}
