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

  /// Makes the restore of that backup the plan for a damaged one.
  func offer(in result: inout Verification) {
    // A member may have later writes than any backup, and has its own plan.
    for report in result.reports.reversed()
    where !result.reports.contains(where: { $0.kind == .dataDir }) {
      guard let sound = substitute(for: report, among: result.reports),
        let revision = sound.facts.revision
      else { continue }
      let step = RecoveryStep(
        .restore(sound.path, to: "restored.etcd", above: max(report.facts.revision ?? 0, revision)),
        .restoreBackup(revision: revision),
        loses: [DataLoss(.mayBeLost, .revisions([min(revision, .max - 1) + 1 ... .max]))]
      )
      let title = "restore \(shown(sound.path)) in the place of \(shown(report.path))"
      result.plan.options = [RecoveryOption(title, nil, raisesRevision: true, steps: [step])]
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
