/// Severity of an event.
package enum LogLevel: UInt8, CaseIterable, Comparable, Sendable {
  /// Details of the protocol.
  case debug
  /// Role and membership changes.
  case info
  /// Possible problems.
  case warning
  /// Errors that the member survives.
  case error
  /// Errors that stop the member.
  case fatal

  package static func < (left: LogLevel, right: LogLevel) -> Bool { left.rawValue < right.rawValue }
}

extension LogLevel: CustomStringConvertible {
  /// The level's name at the start of a log line.
  package var description: String {
    switch self {
    case .debug: "DEBUG"
    case .info: "INFO"
    case .warning: "WARN"
    case .error: "ERROR"
    case .fatal: "FATAL"
    }
  }
}

extension RaftEvent {
  /// Severity of the event.
  package var level: LogLevel {
    switch self {
    case .steppedDownWithoutQuorum, .cannotCampaignUnpromotable, .cannotCampaignOverConfChange,
      .refusedSnapshotAsLeader, .refusedSnapshotWithoutSelf, .droppedOverUncommittedLimit:
      .warning
    case .keptLeaderForLease, .malformedReadResponse:
      .error
    case .ignoredHupAsLeader, .droppedInTransfer, .cannotLeaveJoint, .rejectedAppend, .noProgress,
      .receivedRejection, .steppedBack, .recoveredFromSnapshot, .snapshotSucceeded,
      .snapshotFailed, .unreachable, .ignoredInactiveForSnapshot, .snapshotUnavailable,
      .sentSnapshot, .pausedForSnapshot, .transferToLearner, .transferToSelf, .ignoredTimeoutNow:
      .debug
    case .started, .switchedConfiguration, .becameFollower, .becamePreCandidate,
      .becameCandidate, .becameLeader, .forgotLeader, .startedElection, .sentVoteRequest,
      .receivedVote, .tallied, .answeredVote, .ignoredVoteInLease, .receivedHigherTerm,
      .ignoredLowerTerm, .ignoredStableOfLowerTerm, .droppedWithoutLeader, .droppedUnforwarded,
      .refusedConfChange, .leavingJoint, .foundConflict, .replacedUnstable, .truncatedUnstable,
      .stableEntryMissing, .stableEntryInSnapshot, .stableEntryMismatched, .fastForwarded,
      .restoringSnapshot, .restoredLog, .answeredSnapshot, .transferAlreadyUnderWay,
      .abortedTransfer, .startedTransfer, .sentTimeoutNow, .receivedTimeoutNow:
      .info
    }
  }
}
