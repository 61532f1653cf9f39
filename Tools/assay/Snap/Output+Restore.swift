internal import ByteCoding
internal import ClusterState
internal import DataDirAdvice
internal import DataDirCheck
internal import DataDirReading
internal import DataDirWriting
internal import Environment
internal import Findings
internal import SchemaFormat
internal import SystemIO

/// What a restore says about its source and its result.
extension Output {
  /// Says which members were written where, and how to start them.
  func describe(
    _ restore: MemberRestore<ThreadRunner>,
    _ summary: BackupSummary,
    _ written: [(member: MemberRecord, directory: String)]
  ) {
    describeEntries(summary)
    line("cluster \(hexadecimal(restore.cluster.id)), revision \(summary.revision)")
    for (member, directory) in written {
      line("wrote \(directory) for member \(member.idText), synced and verified")
    }
    line("start:")
    for (member, directory) in written {
      let commands = MemberCommands(
        member: member,
        cluster: restore.cluster.members,
        directory: directory
      )
      line("  " + commands.startRestored.text)
    }
  }

  /// Says what a restore in place has done, and when etcd may start.
  func describe(
    _ restore: MemberRestore<ThreadRunner>,
    _ summary: BackupSummary,
    of member: MemberRecord,
    in directory: String,
    _ replaced: ReplacedMember
  ) {
    describeEntries(summary)
    let others = restore.cluster.members.filter { $0.id != member.id }.map { shown($0.name) }
      .sorted()
    line(
      "restored \(directory) in place at revision \(summary.revision); "
        + (others.isEmpty ? "" : "stop and restore \(listed(others)) from the same file, then ")
        + "start etcd as before"
    )
    for text in replaced.lines { line(text) }
  }

  /// Warns about alarms that are still on.
  func describeAlarms(_ source: CheckedDatabase) {
    if !source.facts.alarms(after: source.report.parts?.wal).isEmpty {
      remark("an alarm of the old cluster is on: run `etcdctl alarm disarm` once the new one runs")
    }
  }

  /// Prints why the database was refused as a source.
  func describe(_ refusal: DatabaseRefusal) throws -> ExitStatus {
    switch refusal {
    case .noDatabase(let path):
      throw UnreadableInput("\(path): no database to read; `assay verify` says what is left")
    case .inUse(let path):
      throw UnreadableInput(
        "\(path): in use; stop etcd first, or read what `etcdctl snapshot save` writes"
      )
    case .damaged(let finding):
      line("nothing was written, because the database is damaged:")
      for text in finding.lines(form()) { line(text) }
      line("`assay verify PATH` lists all errors, and `assay repair PATH` plans their repair")
      return .errorsFound
    }
  }
}
