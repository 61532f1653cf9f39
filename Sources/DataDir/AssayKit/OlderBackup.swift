internal import ByteCoding
internal import DataDirAdvice
internal import DataDirCheck
internal import DataDirReading
internal import Findings
internal import SchemaFormat

/// Leads from a damaged backup to a sound one of the same cluster.
///
/// What a sound backup lacks is known: the writes after it. A damaged one may be wrong in any value.
struct OlderBackup {
  /// Greatest number of earlier backups of a folder that are verified.
  private static let triedCountMax = 5

  private let assay: Assay
  private let folders: [BackupFolder]

  /// Prepares to look among the verified paths, and in folders of which only the newest was verified.
  init(_ assay: Assay, folders: [BackupFolder]) { (self.assay, self.folders) = (assay, folders) }

  /// Returns the sound backup to restore in place of a damaged one; nil if none is at hand.
  func substitute(for damaged: TargetReport, among reports: [TargetReport]) -> TargetReport? {
    guard damaged.parts?.layout.isSealable == true, damaged.verdict == .errors else { return nil }
    let ids = Set(damaged.facts.members.map(\.id))
    func fits(_ other: TargetReport) -> Bool {
      other.isSoundBackup && (ids.isEmpty || other.facts.members.contains { ids.contains($0.id) })
    }
    return reports.filter(fits).max { $0.facts.revision ?? 0 < $1.facts.revision ?? 0 }
      ?? folders.first { (damaged.path + "/").hasPrefix($0.newest + "/") }
      .flatMap { first(in: $0, where: fits) }
  }

  /// Makes the restore of that backup the step for the errors of each damaged one.
  func offer(in result: inout Verification) {
    let hasMember = result.reports.contains { $0.kind == .dataDir }
    for (position, report) in result.reports.enumerated() {
      guard let sound = substitute(for: report, among: result.reports),
        let revision = sound.facts.revision
      else { continue }
      let seen = max(report.facts.revision ?? 0, revision)
      let step = RecoveryStep(
        .restore(sound.path, to: "restored.etcd", above: seen),
        .restoreBackup(revision: revision),
        loses: [
          DataLoss(.mayBeLost, .revisions([min(revision, .max - 1) + 1 ... .max]))
        ]
      )
      // Beside a member, which may have later writes, no restore is offered that was not before.
      result.reports[position].revise { finding in
        if finding.severity == .error, !hasMember || !finding.steps.isEmpty {
          finding.steps = [step]
        }
      }
    }
    for folder in folders
    where !result.reports.contains(where: { ($0.path + "/").hasPrefix(folder.newest + "/") }) {
      guard let sound = first(in: folder, where: \.isSoundBackup) else { continue }
      result.remarks.append(
        "\(shown(folder.path)): its newest sound backup is \(shown(sound.path))"
      )
    }
  }

  private func first(in folder: BackupFolder, where fits: (TargetReport) -> Bool) -> TargetReport? {
    for path in folder.earlier.prefix(Self.triedCountMax) {
      assay.unpack([path])
      // A file that cannot be read is no sound backup.
      let checked = Result { try assay.check(path, walDirectory: nil, replays: false).report }
      if case .success(let report) = checked, fits(report) { return report }
    }
    return nil
  }
}

extension TargetReport {
  /// Whether it is a backup on this host that has its checksum, and no error.
  fileprivate var isSoundBackup: Bool { kind == .backup && verdict != .errors && origin == nil }
}
