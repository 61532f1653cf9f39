extension Command {
  /// `assay kube`: commands for the Kubernetes objects in a data directory.
  static let kube = Command(
    group: "kube",
    "shows Kubernetes objects without an API server",
    discussion: """
      For a control plane that does not start: its Deployments, Secrets and all other objects,
      read from the data directory of its etcd, or from a backup.
      """,
    [kubeGet, kubeList, kubeHistory, kubeDiff, kubeUndelete]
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
  /// `--etcd-prefix`, as in the API server.
  static let etcdPrefix = Option.text(
    "etcd-prefix",
    "TEXT",
    "the API server's --etcd-prefix (default: guessed)"
  )
  /// `-U`, as in diff.
  static let context = Option.number(
    "unified",
    "COUNT",
    shorthand: "U",
    "lines of context around a change (default: 3)"
  )
  /// `--show-status`, for verbs that compare versions.
  static let objectStatus = Option.flag(
    "show-status",
    "keep the status, and versions that change only it"
  )
  /// `--encryption-config`, the file that an API server gets as `--encryption-provider-config`.
  static let encryption = Option.text(
    "encryption-config",
    "FILE",
    "the API server's EncryptionConfiguration, to decrypt objects"
  )
}
