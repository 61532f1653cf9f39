internal import KubernetesObjects

extension Command {
  /// `assay kube list`: what a cluster consists of.
  static let kubeList = Command(
    "list",
    "lists the objects of a cluster by namespace, kind and name",
    discussion: """
      The last line says when the cluster stopped or the backup was made, as the last renewal
      of a Lease object tells. AGE is the age at that time. An object that does not decode is
      named on stderr, and the status is 4.

      With --redact, digests stand in the place of namespaces and names. A name has the same
      digest in all members, and whoever guesses a name can confirm it by its digest.
      """,
    arguments: [.dataDirectory],
    options: [.namespace] + Option.moments + [
      .source, .encryption, .etcdPrefix, .logDirectory, .redact, .writeOut,
    ],
    examples: [
      Example("kube list cluster.db -n shop", "what a namespace consists of"),
      Example("kube list cluster.db -n shop --redact", "the same for a bug report"),
    ],
    run: list
  )
}

private func list(_ arguments: ParsedArguments, _ output: Output) throws -> ExitStatus {
  let cluster = try ClusterObjects(arguments.one(.dataDirectory), arguments, output)
  let entries = cluster.catalog.entries().filter { $0.key.isIn(arguments.text(.namespace)) }
  let table = try ObjectTable(entries, of: cluster, output.redaction)
  switch arguments.writeOut {
  case .simple: table.write(to: output, hasKinds: true, hasRule: false)
  case .table: table.write(to: output, hasKinds: true, hasRule: true)
  case .json: table.writeJSON(to: output)
  }
  if arguments.writeOut != .json { output.line(table.summary) }
  return cluster.status
}
