internal import DataDirReading

/// A moment in the history of a cluster.
package enum LogMoment: Equatable, Sendable {
  /// After the last entry.
  case end
  /// After an entry, by its raft index.
  case index(UInt64)
  /// When a main revision was the current one.
  case revision(Int64)
  /// The state just before the most recent deletion of a key.
  case beforeDeletion(of: [UInt8])
}

/// Which parts of a history the files at hand have.
package struct HistoryReach: Equatable, Sendable {
  /// What one database has.
  struct Database: Equatable, Sendable {
    var path: String
    var index: UInt64
    var compactRevision: Int64
    /// Its current revision; nil if it is damaged.
    var revision: Int64?
  }

  var databases: [Database] = []
  /// The first entry of the log that reaches furthest back; nil without a log.
  var firstIndex: UInt64?

  /// What there is, as a clause.
  package var text: String {
    let parts = databases.map { database in
      guard let last = database.revision else { return "\(shown(database.path)) is damaged" }
      return "\(shown(database.path)) has revisions \(max(database.compactRevision, 1)) to \(last)"
        + ", and ends with entry \(database.index)"
    }
    let log = firstIndex.map { "the WAL begins with entry \($0)" } ?? "there is no WAL"
    return (parts + [log]).joined(separator: "; ")
  }
}

/// Why a moment cannot be reached.
package enum LogMomentError: Error, Equatable, Sendable {
  /// A revision is compacted, and no earlier state leads to it.
  case compacted(Int64, HistoryReach)
  /// No state leads to an entry.
  case tooEarly(UInt64, HistoryReach)
  /// No sound database reaches into the log.
  case noBase(HistoryReach)
  /// The log ends before; with its last index and revision.
  case tooLate(lastIndex: UInt64, lastRevision: Int64)
  /// An entry asks to delete the key, but no state leads to it.
  case deletedEarly(index: UInt64, HistoryReach)
  /// The last deletion that is shown lies before revisions that no file has.
  case deletedBeforeGap(revision: Int64, gap: ClosedRange<Int64>)
  /// No row and no entry shows a deletion of the key.
  case neverDeleted(HistoryReach)

  /// One-line error message.
  package var message: String {
    func help(_ reach: HistoryReach, before end: String) -> String {
      let start =
        reach.firstIndex.map { $0 > 1 ? " and ends with entry \($0 - 1) or later" : "" } ?? ""
      return ": \(reach.text). A backup would help that is from before \(end)\(start)"
    }
    return switch self {
    case .compacted(let revision, let reach):
      "revision \(revision) has been compacted" + help(reach, before: "that compaction")
    case .tooEarly(let index, let reach) where index < reach.firstIndex ?? .max:
      "no file reaches back to entry \(index): \(reach.text)"
    case .tooEarly(let index, let reach):
      "no database leads to entry \(index)" + help(reach, before: "that entry")
    case .noBase(let reach):
      "no sound database reaches into the WAL" + help(reach, before: "the damage")
        + ". `assay repair` can use what is left of a damaged database"
    case .tooLate(let index, let revision):
      "the WAL ends with entry \(index), at revision \(revision)"
    case .deletedEarly(let index, let reach):
      "entry \(index) asks to delete this key, but the state before it is compacted"
        + help(reach, before: "that entry")
    case .deletedBeforeGap(let revision, let gap):
      "the files show a deletion at revision \(revision), but a later one may be among revisions "
        + "\(gap.lowerBound) to \(gap.upperBound), which none of them has. Name another member "
        + "or a backup of that time, or give --revision \(revision - 1)"
    case .neverDeleted(let reach):
      "no file shows a deletion of this key: \(reach.text). If it was deleted earlier, a backup"
        + " from before that has it"
    }
  }
}
