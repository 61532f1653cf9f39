/// Recovery procedures; each is a short list of commands.
package enum Procedure: Sendable {
  /// Cuts the torn tail off the log.
  case cutTail
  /// Begins a new log after the entries that the database has.
  case continueFromDatabase
  /// Sets aside damaged segments that a snapshot has made obsolete.
  case setSegmentsAside
  /// Writes the database anew from the log.
  case rebuildDatabase
  /// Makes a new cluster from the database.
  case restoreFromDatabase
  /// Lets a member without any data start as if for the first time.
  case startAnew
  /// Removes the member from its cluster and adds it again with an empty directory.
  case replaceMember
  /// Adds a member again that its cluster removed, with an empty directory.
  case addAgain
  /// Compacts and defragments the cluster, and disarms the alarm.
  case makeSpace
  /// Defragments the database.
  case defragment
  /// Writes a new snapshot in place of a damaged one.
  case setSnapshotAside
  /// Deletes the pair or the bucket that the finding is about.
  case deleteFromDatabase
  /// Restores the backup that was checked.
  case restoreBackup
  /// Starts a copy as a cluster with a single member.
  case startCopy
  /// Makes the only voter that has ever run the only member of its cluster.
  case dropAbsentVoters
  /// Makes a new cluster from the database of a copy.
  case restoreCopy
  /// Extends a truncated backup that lacks only free pages.
  case fillBackup
}

/// The procedures for a problem, the one that loses least first.
package struct Procedures: Sendable {
  private let onError: [Procedure]
  private let belowError: [Procedure]

  /// For an error in the log.
  static let forLog = onError(
    .setSegmentsAside,
    .continueFromDatabase,
    .replaceMember,
    .restoreFromDatabase
  )
  /// For an error in a snapshot file.
  static let forSnapshot = onError(
    .setSnapshotAside,
    .continueFromDatabase,
    .replaceMember,
    .restoreFromDatabase
  )
  /// For an error in the database.
  static let forDatabase = onError(.rebuildDatabase, .replaceMember)

  /// Procedures for a finding of any severity.
  static func always(_ procedures: Procedure...) -> Procedures {
    Procedures(onError: procedures, belowError: procedures)
  }

  /// Procedures for a finding that is an error.
  static func onError(_ procedures: Procedure...) -> Procedures {
    Procedures(onError: procedures, belowError: [])
  }

  /// Adds procedures for a finding that is no error.
  func otherwise(_ procedures: Procedure...) -> Procedures {
    Procedures(onError: onError, belowError: procedures)
  }

  /// Returns the procedures for a finding of a severity.
  package func list(at severity: Severity) -> [Procedure] {
    severity == .error ? onError : belowError
  }
}
