internal import ByteCoding
package import DataDirCheck
internal import DataDirReading
internal import Findings
package import Histories
internal import SchemaFormat

extension ReplayAudit {
  /// Compares a member with a backup, and opens it again if that has found damage.
  ///
  /// - Throws: `FileError` if a file cannot be read.
  package func compare(_ member: SourceReader, with backup: BaseBackup?) throws -> (
    member: SourceReader, report: TargetReport
  ) {
    guard var report = member.report else { preconditionFailure("\(member.path) is not verified") }
    let count = report.findings.count
    try compare(&report, with: backup)
    guard report.findings.count > count else { return (member, report) }
    let damaged = try SourceReader(report, on: files, runner: member.runner, progress: progress)
    return (damaged ?? member, report)
  }

  /// C2: replays the WAL on a backup, and compares the result with the member's database.
  ///
  /// It skips a database that already has an error. If the backup may be the cause of a difference,
  /// that is listed as unproven.
  ///
  /// - Parameters:
  ///   - report: The report on the member, which gets the findings.
  ///   - backup: The backup; nil to do nothing.
  /// - Throws: `FileError` if a file cannot be read.
  /// - Complexity: O(*n* log *n*) in the entries and in the rows of both databases
  package func compare(_ report: inout TargetReport, with backup: BaseBackup?) throws {
    guard let backup, let parts = report.parts, parts.backend?.isWhole == true,
      !report.findings.contains(where: \.concernsDatabase)
    else { return }
    func giveUp(_ reason: String) {
      report.addUnproven("whether the rows match \(backup.text): \(reason) (C2)")
    }
    guard let replay = try replayer.replay(parts, on: backup.file, after: backup.index) else {
      return giveUp("these entries are damaged, or their outcomes are in doubt")
    }
    if replay.fitsDatabase {
      return report.summaries.append((.cross, "all rows match \(backup.text)"))
    }
    if try backup.isContradicted(by: replay, on: files) {
      return giveUp("the member has other rows than the backup")
    }
    if replay.differsOnlyAtEnd, report.isRunning {
      return giveUp("the member is running")
    }
    // Up to 3.5.5, a backup under load can have a consistent index that is off by one (etcd#13766).
    for index in [backup.index &- 1, backup.index + 1] {
      let other = try replayer.replay(parts, on: backup.file, after: index, Assumptions())
      if other?.fitsDatabase == true {
        return giveUp("the backup's consistent index is off by one")
      }
    }
    guard let member = try reader(of: report) else { return }
    // A put can be rejected for its lease, its user or an alarm. If the backup has other ones than
    // the member had, the replay can accept a put that etcd rejected, and then report it as lost.
    if replay.buckets.contains(where: { $0.first != nil }),
      try backup.mayBeOfOtherBranch(than: member)
    {
      return giveUp("its leases, users or alarms differ, and may be from before a restore")
    }
    do {
      guard let found = try findings(of: member, replay, from: backup) else {
        return giveUp("the WAL lacks some of these entries")
      }
      // Releases compact tombstones differently, so such a difference alone is no finding.
      let revision = try backup.source.revision()
      if found.map(\.problem) == [.outcomesUnknown],
        replay.mismatches.contains(where: { $0.at.isTombstone && $0.at.revision.main <= revision })
      {
        return giveUp("the member has other tombstones than the backup")
      }
      report.addReplayed(found)
    } catch let error as ReplayError {
      giveUp(error.reason)
    }
  }

  /// Returns an error for each lost write, or a warning if only the history differs.
  ///
  /// One different outcome shifts all later revisions, so this compares keys instead of rows. The
  /// result is nil if the WAL lacks an entry.
  private func findings(of member: SourceReader, _ replay: ReplayReport, from backup: BaseBackup)
    throws -> [Finding]?
  {
    let (file, bucket) = (member.layout.database?.name, EtcdBucket.key.rawValue)
    if replay.staleIndex != nil { return replay.findings(in: file) }
    guard let lost = try backup.writes(lostBy: member, on: files, progress: progress) else {
      return nil
    }
    let names = try SourceLookup(RelatedSources(member, [])).keys(Set(lost.keys))
      .merging(SourceLookup(RelatedSources(backup.source, [])).keys(Set(lost.keys))) { $1 }
    var collector = FindingCollector()
    let ordered = lost.sorted { ($0.value.revision, $0.key) < ($1.value.revision, $1.key) }
    for (key, write) in ordered {
      collector.add(
        Finding(
          .writeLost,
          at: Place(
            file: file,
            bucket: bucket,
            index: write.index > 0 ? write.index : nil,
            key: names[key].map { .text($0, limit: 256) }
          ),
          observed: "the key as it was before",
          expected:
            "its \(write.content == nil ? "deletion" : "put") at revision \(write.revision)",
          consequence: "the last write of this key is lost, according to \(backup.text)"
        )
      )
    }
    guard try !backup.mayBeOfOtherBranch(than: member) else { return collector.findings }
    let ofBuckets = replay.buckets.compactMap(\.first).map { difference in
      var finding = difference.finding(in: file)
      finding.consequence = "this differs from the result of \(backup.text)"
      return finding
    }
    // A backup that leads to other revisions is no evidence against the member's other buckets.
    guard lost.isEmpty, ofBuckets.isEmpty || replay.drift != 0 else {
      return collector.findings + ofBuckets
    }
    return [
      Finding(
        .outcomesUnknown,
        at: Place(file: file, bucket: bucket, revision: replay.mismatches.first.map { .at($0.at) }),
        observed: "revision \(replay.provenRevision + replay.drift), and "
          + countedGrouped(replay.rows.different, "other row"),
        expected: "revision \(replay.provenRevision)",
        consequence: "no key is missing or out of date, but \(backup.text) do not lead to this "
          + "database, as after a start on a WAL that has lost its end; "
          + (member.report?.parts?.needsOthers == true
            ? "verify it together with the other members, which may have other revisions"
            : "take a new backup")
      )
    ]
  }
}

extension BaseBackup {
  fileprivate var text: String { "\(shown(file.name)) and the WAL after it" }
}

extension ReplayReport {
  fileprivate var fitsDatabase: Bool { differentCount == 0 && drift == 0 && staleIndex == nil }

  /// Whether only the last revision differs, which can happen on a running member up to 3.5.5.
  fileprivate var differsOnlyAtEnd: Bool {
    mismatches.allSatisfy { $0.at.revision.main >= provenRevision }
  }
}
