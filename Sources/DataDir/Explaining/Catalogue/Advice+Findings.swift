package import Findings

extension Advice {
  /// Returns what to do about findings, in general form.
  ///
  /// `assay verify` prints the same advice with the names and paths of a directory.
  package static func list(for rows: [Problem]) -> [Advice] {
    if let own = byProblem.first(where: { $0.problems.contains(where: rows.contains) }) {
      return own.advice
    }
    guard let worst = rows.filter({ $0.repair != .none }).max(by: { $0.severity < $1.severity })
    else { return [.nothing] }
    return switch worst.layer {
    case .wal, .snap, .members: [.replaceMember, .keepDatabase, .restoreBackup]
    case .bolt, .mvcc: [.rebuildDatabase, .replaceMember, .restoreBackup]
    case .cross: [.replaceMember, .restoreBackup]
    }
  }

  /// Returns the advice of an explanation.
  private static func advice(on id: String) -> [Advice] {
    Catalogue.explanations.first { $0.id == id }?.advice ?? []
  }

  /// Problems that have other advice than the rest of their layer.
  private static let byProblem: [(problems: [Problem], advice: [Advice])] = [
    ([.tornTail], [.cutTail, .replaceMember, .keepDatabase, .restoreBackup]),
    ([.v2Requests], advice(on: "v2-content")),
    ([.snapshotUnreadable], advice(on: "snapshot-file-damaged")),
    ([.storeUnreadable, .storeMember], advice(on: "snapshot-store-damaged")),
    ([.databaseBehindSnapshot], advice(on: "snapshot-database-missing")),
    (
      [.backupUnsealed, .backupDigest, .backupSize],
      advice(on: "backup-without-digest") + [.restoreBackup]
    ),
    ([.noSpaceAlarm], advice(on: "space-exceeded")),
    ([.schemaFields, .termLeftover, .storageVersion], advice(on: "schema-unknown")),
    (
      [.memberForeign, .copiedMember, .databaseForeign, .memberUnnamed],
      advice(on: "cluster-id-mismatch")
    ),
  ]
}
