/// What a step of a recovery loses, as far as a report can tell before the step is tried.
package enum Loss: Equatable, Sendable {
  /// Entries that are known to have existed.
  case entries(ClosedRange<UInt64>, writtenInSeconds: Int64? = nil)
  /// Entries of the log that the database has not applied.
  case unappliedEntries(ClosedRange<UInt64>)
  /// Any entries after an index; the log does not show how many there were.
  case everyEntry(after: UInt64)
  /// Any writes after the last entry that the database has applied.
  case everyWrite(after: UInt64)
  /// Writes in a torn tail; after a power cut none of them was acknowledged.
  case tornWrites(after: UInt64)
  /// What only the second member of a cluster of two has.
  case writesOfOtherMember
  /// Overwritten and deleted values.
  case history(before: Int64)
  /// One row of bucket `key`.
  case oneChange
  /// Nothing that a check finds, but the backup has no digest.
  case proofOfBackup
  /// The bytes of a backup that do not match its digest.
  case changedBytes
  /// What the audit of a planned repair has found, in its words, and how many keys it names.
  case audited(String, keyCount: Int)

  /// The loss as the object of "loses".
  package var text: String {
    switch self {
    case .entries(let range, let seconds):
      Self.text(range, " to ")
        + (seconds.map { " (written in \($0) s, by the Lease objects of Kubernetes)" } ?? "")
    case .unappliedEntries(let range):
      Self.text(range, "…") + ", which the database had not applied"
    case .everyEntry(let index): "every entry after \(index)"
    case .everyWrite(let index): "every write after entry \(index)"
    case .tornWrites(let index):
      "writes after entry \(index), unless the torn tail comes from a power cut"
    case .writesOfOtherMember: "everything that only the other member has"
    case .history(let revision): "the history before revision \(revision), but no current key"
    case .oneChange: "one change of one key"
    case .proofOfBackup: "nothing that the check can find, but no digest proves it"
    case .changedBytes: "the changed bytes, which may be in any value"
    case .audited(let text, let count):
      text + (count == 0 ? "" : count == 1 ? " (1 key)" : " (\(count) keys)")
    }
  }

  private static func text(_ range: ClosedRange<UInt64>, _ separator: String) -> String {
    let (first, last) = (range.lowerBound, range.upperBound)
    return first == last ? "entry \(first)" : "entries \(first)\(separator)\(last)"
  }
}
