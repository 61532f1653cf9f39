/// Entries that the database has applied but the log does not have.
///
/// This has two possible causes, and the directory alone does not show which one it was. Either
/// synced entries were lost, or the power failed while a server applied entries that it had not
/// synced yet: 3.4.0 to 3.4.20 and 3.5.0 to 3.5.4 do so, and followers since 3.6. In both cases,
/// the rows are in the database.
///
/// A server that starts on such a directory gives new entries the indexes of the missing ones and
/// skips them as already applied. Writes time out until the log has passed the consistent index.
///
/// > Source: problems.md, law 2; `shouldWaitWALSync` in `server/etcdserver/raft.go`, etcd v3.5.5,
/// > and its absence in v3.5.4 and v3.6.0; etcd#14370.
package struct MissingEntries: Equatable, Sendable {
  /// Last index that the log has.
  package var lastIndex: UInt64
  /// Index of the last entry that the database has applied.
  package var consistentIndex: UInt64

  /// Finds the missing entries; nil if the log reaches the consistent index, or if that is unknown.
  package init?(_ log: WALReport, consistentIndex: UInt64?) {
    guard let consistentIndex, consistentIndex > log.lastValidIndex else { return nil }
    self.consistentIndex = consistentIndex
    lastIndex = log.lastValidIndex
  }

  /// How many entries are missing.
  package var count: UInt64 { consistentIndex - lastIndex }

  /// The entries that the log should have, for `expected` of a finding.
  var expected: String {
    "entries up to \(consistentIndex), which the database has applied: \(count) \(count == 1 ? "is" : "are") missing"
  }

  /// What happens at the next start, for `consequence` of a finding.
  var consequence: String {
    "etcd starts and drops every write until its WAL has passed entry \(consistentIndex); "
      + Self.causes
  }

  /// The possible causes.
  package static let causes =
    "the cause is a power cut or lost entries; the directory alone does not show which"
}
