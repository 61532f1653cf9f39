internal import ByteCoding
internal import DataDirReading
internal import KubernetesObjects
internal import Unpacking

extension Command {
  /// `assay kube get`: objects as kubectl prints them.
  static let kubeGet = Command(
    "get",
    "shows Kubernetes objects as kubectl does",
    discussion: """
      RESOURCE is a kind or an object, by the names that kubectl accepts: deployments,
      deploy/web, widgets.example.com, all; several with commas between them. Names of objects
      can follow a kind, as in `secret db`; the last word is the PATH. Without --namespace,
      objects of all namespaces are shown.

      With -o yaml, the output is that of kubectl get. A field that this version does not know
      is shown as unknown(N), with its number. --encryption-config decrypts what aescbc, aesgcm
      or secretbox has encrypted; the keys of a KMS plugin are out of reach. An object that
      cannot be read is named on stderr, and the status is 4. --redact keeps only the structure
      of an object and the field names that Kubernetes defines.

      With --all instead of RESOURCE, every object gets a file in the folder --output, in the
      form that makes it anew in another cluster; the commands that apply it are printed. What
      a controller makes again is left out, and listed with the reason. Finished Jobs are
      suspended, token Secrets get new tokens, and webhooks come last.
      """,
    arguments: [resource, path],
    options: [
      .namespace, allNamespaces, selector, format, all, outputPath, .encryption, .etcdPrefix,
    ]
      + Option.moments + [.source, .managedFields, .logDirectory, .redact],
    examples: [
      Example("kube get deployments cluster.db -n shop", "which Deployments a namespace has"),
      Example("kube get secret/db cluster.db -n shop -o yaml", "a Secret from a backup"),
      Example("kube get --all cluster.db -o yaml --output objects", "everything for a new cluster"),
    ],
    run: get
  )
}

private let resource = Argument("RESOURCE", "kind, or kind/name; not with --all")
private let path = Argument("PATH", "etcd data directory, database or backup", count: .any)
private let allNamespaces = Option.flag(
  "all-namespaces",
  shorthand: "A",
  "objects of all namespaces, which is the default"
)
private let selector = Option.text(
  "selector",
  "LABELS",
  shorthand: "l",
  "only objects with these labels"
)
private let format = Option.text(
  "format",
  "FORM",
  shorthand: "o",
  "table (default), wide, yaml, json, name or jsonpath=TEMPLATE"
)
private let all = Option.flag("all", "write every object for kubectl apply; needs --output")
private let outputPath = Option.text("output", "NEW", "folder to write; must not exist")

private func get(_ arguments: ParsedArguments, _ output: Output) throws -> ExitStatus {
  if arguments.has(allNamespaces), arguments.has(.namespace) {
    throw UsageError("--all-namespaces and --namespace cannot be used together")
  }
  if arguments.has(all) { return try writeAll(arguments, output) }
  if arguments.has(outputPath) { throw UsageError("--output needs --all") }
  guard let source = arguments.all(path).last else { throw UsageError("missing argument PATH") }
  let (names, kinds) = (arguments.all(path).dropLast(), arguments.one(resource))
  guard names.isEmpty || !kinds.contains("/"), !names.joined().contains("/") else {
    throw UsageError("names can follow only a kind, and only one PATH can be given")
  }
  let objects = kinds.split(separator: ",").flatMap { kind in names.map { "\(kind)/\($0)" } }
  let selection = names.isEmpty ? kinds : objects.joined(separator: ",")
  let (form, template) = try form(arguments)
  let labels = try labels(arguments)
  let cluster = try ClusterObjects(source, for: selection, arguments, output)
  let entries = try cluster.catalog.entries(selectedBy: selection, in: arguments.text(.namespace))
    .filter { try cluster.has(labels, $0) }
  switch form {
  case "yaml", "json":
    // kubectl shows a list unless one object was named.
    let isList = selection.contains(",") || !selection.contains("/") || entries.count != 1
    var printer = ObjectPrinter(
      output,
      isJSON: form == "json",
      isList: isList,
      hasManagedFields: arguments.has(.managedFields)
    )
    printer.template = template
    try printer.write(entries, of: cluster)
  case "name":
    for entry in entries {
      try cluster.check(entry)
      let kind = cluster.catalog.kind(of: entry)
      let kindName = kind.isBuiltIn ? kind.singularName : output.redaction.text(kind.singularName)
      let line = "\(kindName)/\(output.redaction.text(entry.key.name))"
      output.line(printable(Array(line.utf8), limit: .max))
    }
  default:
    let table = try ObjectTable(entries, of: cluster, output.redaction, isWide: form == "wide")
    table.write(to: output, hasKinds: kinds.contains(",") || kinds == "all", hasRule: false)
  }
  return cluster.status
}

/// Returns the form of `-o`; a template counts as `json`.
private func form(_ arguments: ParsedArguments) throws(UsageError) -> (String, JSONPath?) {
  let (form, known) = (
    arguments.text(format) ?? "table", ["table", "wide", "yaml", "json", "name"]
  )
  if known.contains(form) { return (form, nil) }
  guard form.hasPrefix("jsonpath=") else {
    throw UsageError(
      "-o takes \(known.joined(separator: ", ")) or jsonpath=TEMPLATE, not '\(form)'"
    )
  }
  guard let template = JSONPath(String(form.dropFirst("jsonpath=".count))) else {
    throw UsageError(
      "the template is not understood; it can have .name, [N], [*], [?(@.name==\"x\")] and range"
    )
  }
  return ("json", template)
}

private func labels(_ arguments: ParsedArguments) throws(UsageError) -> LabelSelector? {
  guard let text = arguments.text(selector) else { return nil }
  guard let labels = LabelSelector(text) else { throw UsageError("'\(text)' is no label selector") }
  return labels
}

extension ClusterObjects {
  /// Whether an object has some labels; one that cannot be read is reported, and has none.
  fileprivate func has(_ labels: LabelSelector?, _ entry: ObjectCatalog.Entry) throws -> Bool {
    try labels.map { try object(entry).map($0.matches) ?? false } ?? true
  }
}

/// Writes every object to a folder.
private func writeAll(_ arguments: ParsedArguments, _ output: Output) throws -> ExitStatus {
  guard arguments.one(path).isEmpty else { throw UsageError("--all takes no RESOURCE") }
  if arguments.has(.redact) { throw UsageError("--all and --redact cannot be used together") }
  guard let target = arguments.text(outputPath) else { throw UsageError("--all needs --output") }
  if let format = arguments.text(format), format != "yaml" {
    throw UsageError("--all writes -o yaml only")
  }
  let (labels, namespace) = (try labels(arguments), arguments.text(.namespace))
  _ = userFiles.unpack(arguments.one(resource), progress: output.progress)
  let cluster = try ClusterObjects(arguments.one(resource), arguments, output)
  let entries = try cluster.catalog.entries().filter { entry in
    let isOwn = entry.key.path == "namespaces" && entry.key.name == namespace
    return try isOwn || entry.key.isIn(namespace) && cluster.has(labels, entry)
  }
  if let namespace, entries.isEmpty { throw SelectionError.notFound("namespace/" + namespace) }
  try AppliedFolder(cluster: cluster, output: output).write(entries, to: target)
  return cluster.status
}
