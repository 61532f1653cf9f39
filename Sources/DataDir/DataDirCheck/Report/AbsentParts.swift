internal import Findings

/// Missing parts of a data directory, by their names in findings.
struct AbsentParts {
  /// The database.
  var database: String?
  /// The directory of the log.
  var log: String?
}

/// Findings about missing parts. What they mean for a start is decided by ``StartSequence``.
///
/// At its first start a server creates the database, then the complete log under a temporary name,
/// and then renames the log. If it is killed before that, it leaves an unused database without a
/// log. Servers of 2.x have no database.
///
/// > Source: formats.md §1, §2.7, §3.2; upstream `server/etcdserver/bootstrap.go`.
extension TargetReport {
  /// Adds findings for the missing parts.
  mutating func add(_ absent: AbsentParts, _ parts: DirectoryParts) {
    let hasSnapshots = parts.snap?.candidates.isEmpty == false
    if let name = absent.database, facts.etcdVersion?.hasPrefix("2.") != true {
      let isEmpty = if case .empty = parts.database { true } else { false }
      addUnproven("the database: it \(isEmpty ? "is an empty file" : "does not exist")")
      if absent.log == nil || hasSnapshots {
        add([
          Finding(
            .noDatabase,
            at: Place(file: name),
            observed: isEmpty ? "an empty file" : "no file",
            expected: "the member's database"
          )
        ])
      }
    }
    if let name = absent.log {
      addUnproven("the WAL: it does not exist")
      guard !parts.isLogLinkBroken else { return addBrokenLink(name) }
      let isUnused = parts.backend.map { $0.isWhole && $0.isUnused } ?? (absent.database != nil)
      addMissingLog(name, isNew: isUnused && !hasSnapshots)
    }
  }

  private mutating func addBrokenLink(_ name: String) {
    add([
      Finding(
        .brokenLogLink,
        at: Place(file: name),
        observed: "a link whose target does not exist",
        expected: "the member's WAL"
      )
    ])
  }

  private mutating func addMissingLog(_ name: String, isNew: Bool) {
    add([
      Finding(
        .noSegments,
        at: Place(file: name),
        observed: "no directory",
        expected: "the member's WAL; if etcd runs with --wal-dir, give verify that option, too",
        severity: isNew ? .notice : .error,
        consequence: isNew
          ? "the member never finished its first start; the next start creates the WAL" : nil
      )
    ])
  }
}
