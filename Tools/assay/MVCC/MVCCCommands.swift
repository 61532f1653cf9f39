extension Command {
  /// `assay mvcc`: verbs about the rows of a database.
  static let mvcc = Command(
    group: "mvcc",
    "shows keys, their history and their size",
    discussion: """
      etcd stores every change of a key as a row of bucket "key", under the revision of the
      change. These verbs read the rows from the file: they need no server and write nothing.
      """,
    [mvccCheck, mvccHash.orCalled("hashkv"), mvccHistory, mvccSpace]
  )
}
