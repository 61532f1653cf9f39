internal import ByteCoding
internal import DataDirReading
internal import EtcdMessages
internal import Histories
internal import Replay
internal import SchemaFormat

/// Changes of the database and of the log in the order of revisions.
struct ListedChanges {
  /// The newest changes.
  var changes: [ListedChange]
  /// Number of older ones that the limit leaves out.
  var omittedCount: Int

  /// Merges the changes, and leaves out the oldest ones above a limit; 0 for none.
  init(_ history: KeyHistory, _ compacted: [LoggedChange], limit: Int) {
    let all = history.revisions.map(ListedChange.init) + compacted.map(ListedChange.init)
    changes = all.sorted { $0.at.revision < $1.at.revision }
    omittedCount = history.omittedCount
    guard limit > 0, changes.count > limit else { return }
    omittedCount += changes.count - limit
    changes.removeFirst(changes.count - limit)
  }
}

/// A change of a key, from the database or from the log.
struct ListedChange {
  /// The key.
  var key: [UInt8]
  /// Revision of the change, and whether it deleted the key.
  var at: RevisionKey
  /// Number of writes since the key was created.
  var version: Int64
  /// Main revision that created the key.
  var createRevision: Int64
  /// Lease of the key; 0 for none.
  var lease: Int64
  /// The entry of the log that made the change; nil if it is unknown.
  var entry: (index: UInt64, term: UInt64)?
  /// The value if the change was compacted; nil if the database has it.
  private var loggedValue: [UInt8]?
  private var place: RowPlace?

  /// Whether only the log still has the change.
  var isCompacted: Bool { loggedValue != nil }
  /// `put` or `delete`.
  var action: String { at.isTombstone ? "delete" : "put" }
  /// The lease as etcdctl writes it; nil for none.
  var leaseText: String? { lease == 0 ? nil : hexadecimal(UInt64(bitPattern: lease)) }

  init(_ revision: KeyRevision) {
    (key, at, version) = (revision.key, revision.at, revision.version)
    (createRevision, lease) = (revision.createRevision, revision.lease)
    entry = revision.maker.map { ($0.index, $0.term) }
    place = revision.place
  }

  init(_ change: LoggedChange) {
    (key, at, version) = (change.pair.key, change.at, change.pair.version)
    (createRevision, lease) = (change.pair.createRevision, change.pair.lease)
    entry = (change.index, change.term)
    loggedValue = change.pair.value
  }

  /// Returns the value, from the database unless the log has it.
  func value(_ rows: inout RowStream) throws -> [UInt8] {
    if let loggedValue { return loggedValue }
    return try place.flatMap { try rows.keyValue(at: $0)?.value } ?? []
  }
}
