/// The command tree: every verb is listed here and written in a file of its own.
///
/// To add a verb, say `assay wal list`:
///
/// 1. Write `Tools/assay/WAL/WALList.swift`, after the pattern of `Completion.swift`:
///
///        extension Command {
///          /// `assay wal list`: one line for each segment.
///          static let walList = Command(
///            "list", "lists the segments of a log",
///            discussion: "…", arguments: [.dataDirectory], options: [.writeOut, fromIndex],
///            examples: [Example("wal list demo.etcd", "what the log consists of")],
///            run: list)
///        }
///
///        private let fromIndex = Option.number("from", "INDEX", "first raft index to show")
///
///        private func list(_ arguments: ParsedArguments, _ output: Output) throws -> ExitStatus {
///          let path = arguments.one(.dataDirectory)
///          …
///          switch arguments.writeOut { case .simple: … case .table: … case .json: … }
///          return .clean
///        }
///
/// 2. Add it to its group below. Help, man page, completions and the tests of all verbs follow.
///
/// A verb writes results with `output.line`, `output.json { writer in … }` and ``TextTable``, and
/// remarks with `output.remark`. It reports progress to `output.progress` and checks
/// `output.isClosed` in long loops. It throws ``UsageError`` (exit 16), ``UnreadableInput`` or a
/// `FileError` (exit 8), and returns ``ExitStatus/errorsFound`` for damage. Declare the `check` of
/// a group with `Command.check` in `Reporting.swift`: that shows the report and handles
/// `--fail-on`. A verb that prints keys or values lists `.redact` among its options, and passes
/// them through `output.redaction`.
///
/// Options are `private` constants of the verb's file; shared ones are declared in
/// `CommandLine/Option.swift` or in the folder of the group. Examples use a directory `demo.etcd`
/// and a backup `backup.db`, or one of a Kubernetes cluster, `cluster.db`: a test runs each example
/// on fixtures with these names. Verbs whose
/// only required argument is ``Argument/dataDirectory`` are run on every fixture. They must accept
/// the data directory itself, its `member`, and the part that they read.
extension Command {
  /// The root of the tree.
  static let assay = Command(
    group: "assay",
    "checks and repairs etcd data directories",
    discussion: """
      Works on the files of etcd and needs no running server. Checks never change a file;
      a repair writes a new directory unless told otherwise.

      If etcd does not start, begin with `assay verify DIR`: it says what is wrong, and what to
      do. That includes a lost quorum. `assay VERB -h` has the details of each verb.
      """,
    [
      under("IF ETCD DOES NOT START", verify.orCalled("check"), recover, repair, explain, member),
      under(
        "BACK UP, RESTORE, UNDO",
        snapBackup.withoutGroup,
        snapRestore.withoutGroup,
        digest,
        undelete,
        export,
        diff,
        kube
      ),
      under("MAKE ROOM, UPGRADE", mvccSpace.withoutGroup, database, preflight),
      under("LOOK INTO THE FILES", cluster, wal, snap.orCalled("snapshot"), mvcc, bolt),
      under("SHELL, MAN PAGES, SSH", completion, man, remote),
      under(
        "TEST HARNESS: FOR DEVELOPERS OF ETCD AND RAFT, OF NO USE IN AN OUTAGE",
        conform,
        chaos,
        bench,
        simulate,
        recordedHistories,
        raft,
        quorum,
        confchange,
        keyindex
      ),
    ].flatMap { $0 }
  )
}

extension Argument {
  /// A data directory, or the part of one that the verb reads.
  static let dataDirectory = Argument("PATH", "etcd data directory, or the part of it to read")
}
