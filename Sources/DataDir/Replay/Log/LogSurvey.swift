internal import DataDirCheck
package import DataDirReading
package import EtcdMessages
internal import SchemaFormat

/// What a replay needs to know of a log before it reads the entries.
package struct LogSurvey: Sendable {
  /// What comes after the last valid entry.
  package enum Ending: Equatable, Sendable {
    /// Nothing: the log ends here.
    case log
    /// Damage; the entries after it may not be the next ones.
    case damage(place: LogPlace, observed: String)
    /// An entry after a gap.
    case gap(place: LogPlace, observed: String)
  }

  /// The valid entries.
  package internal(set) var entries = ValidEntries()
  /// What comes after them.
  package internal(set) var ending = Ending.log
  /// What comes after the last entry of the files, also if that lies behind damage.
  var lastEnding = Ending.log
  /// Highest commit index of a hard state.
  package internal(set) var commit: UInt64 = 0
  /// Member and cluster of the log.
  package internal(set) var metadata: MemberMetadata?
  /// Snapshot records, in file order.
  package internal(set) var snapshots: [WALSnapshot] = []
  /// How the log began.
  var origin = LogOrigin()

  /// Minor number of the last cluster version that an entry sets; nil for none.
  private var clusterMinor: Int?

  /// Whether the log ends in a torn write, as a crash leaves it.
  package internal(set) var isTorn = false

  /// Indexes of the valid entries; nil for none.
  package var indexes: ClosedRange<UInt64>? { entries.indexes }
  /// Index before the first valid entry.
  package var baseIndex: UInt64 { entries.baseIndex }
  /// Index of the last valid entry; without one, ``baseIndex``.
  package var lastIndex: UInt64 { entries.lastIndex }
  /// Term of the last valid entry; without one, that of the snapshot.
  package var lastTerm: UInt64 {
    entries.termRuns.last?.term ?? snapshots.last { $0.index == baseIndex }?.term ?? 0
  }

  /// Returns the survey as it is for a member that has a snapshot at an index.
  ///
  /// Gaps and damage before the index do not matter then.
  package func after(snapshot index: UInt64) -> LogSurvey {
    var later = self
    later.entries.take(commit: index)
    later.entries.take(snapshot: index)
    return later
  }

  /// A survey for each sequence of entries without a gap, also behind damage.
  package var runs: [LogSurvey] {
    entries.runs.map { entries in
      var run = self
      run.entries = entries
      if entries.lastIndex == self.entries.writtenIndex { run.ending = lastEnding }
      return run
    }
  }

  /// Returns the part of `indexes` that is not known to be committed; nil for none.
  package func uncommitted(of indexes: ClosedRange<UInt64>) -> ClosedRange<UInt64>? {
    commit < indexes.upperBound ? max(indexes.lowerBound, commit + 1)...indexes.upperBound : nil
  }

  /// Whether 3.4 or an earlier release wrote the log; their snapshots have no membership.
  var isOfOldRelease: Bool {
    clusterMinor.map { $0 < 5 } ?? snapshots.contains { $0.index > 0 && $0.confState == nil }
  }

  /// Records the cluster version if the entry sets it.
  mutating func takeVersion(of payload: EntryPayload) {
    // Ignore 3.0.0: any release may set it as the initial cluster version.
    guard let version = payload.clusterVersion.flatMap({ SemanticVersion($0) }), version.minor > 0
    else { return }
    clusterMinor = version.minor
  }

  /// Whether a restore created the log, so that the database is older than entry 1.
  package var isRestored: Bool { origin.restoreIndex != nil }

  /// Whether the log has entry 1 and no earlier state exists.
  package var reachesBack: Bool {
    indexes?.lowerBound == 1 && origin.showsBootstrap(lastTerm: lastTerm)
  }
}

/// A place in a log.
package struct LogPlace: Equatable, Sendable {
  /// Name of the segment.
  package var file: String
  /// Byte offset of the frame.
  package var offset: Int
}
