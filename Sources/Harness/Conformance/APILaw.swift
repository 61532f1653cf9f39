internal import SchemaFormat

/// A promise of etcd's API; the raw value is its name in reports.
///
/// > Source: wire.md §2 to §9, §15; the six guarantees of watches have the names that etcd's
/// > documentation gives them.
package enum APILaw: String, CaseIterable, Sendable {
  /// Laws of keys; see ``statement``.
  case range, put, delete, txn, history, revisions, compaction, bytes, linearizable
  /// Guarantees of watches.
  case ordered = "watch-ordered", unique = "watch-unique", reliable = "watch-reliable"
  /// Guarantees of watches.
  case atomic = "watch-atomic", resumable = "watch-resumable", bookmarkable = "watch-bookmarkable"
  /// Other laws of watches.
  case events = "watch-events", watchIDs = "watch-ids", fragments = "watch-fragments"
  /// Laws of watches and compactions.
  case compactedWatch = "watch-compacted", oldestRevision = "watch-oldest"
  /// Laws of leases.
  case leaseKeys = "lease-keys", expiry = "lease-expiry", renewal = "lease-renewal"
  /// Laws of the other services.
  case errors, limits, lock, election, members, users, permissions

  /// What must hold.
  package var statement: String {
    switch self {
    case .range: "a read returns the keys of its range, filtered, sorted and limited"
    case .put: "a put stores its value, version and lease"
    case .delete: "a delete removes and counts the keys of its range"
    case .txn: "a transaction compares first, then carries out one whole branch"
    case .history: "a read at a revision shows the keys as they were"
    case .revisions: "each change takes the next revision, and nothing else takes one"
    case .compaction: "a compaction discards the history before its revision, and no more"
    case .bytes: "keys and values are any bytes, and keys are ordered by them"
    case .linearizable: "concurrent requests happen one by one, each before it is answered"
    case .ordered: "events come in the order of their revisions"
    case .unique: "no event comes twice"
    case .reliable: "no event is left out"
    case .atomic: "the events of a revision come in one response"
    case .resumable: "a watch from a past revision gets the events since then"
    case .bookmarkable: "progress is reported only after all events up to it"
    case .events: "a watch gets only the events it asked for, with the right pairs"
    case .watchIDs: "watches of a stream are created, refused and canceled one by one"
    case .fragments: "a response too large for one message arrives whole"
    case .compactedWatch: "a watch from a compacted revision is told so"
    case .oldestRevision: "a watch from the revision of a compaction gets its deletions"
    case .leaseKeys: "a lease knows its keys, and its revocation deletes them"
    case .expiry: "a lease lives for its TTL, then ends with its keys"
    case .renewal: "a renewed lease lives for another TTL"
    case .errors: "invalid requests are refused with etcd's codes and texts"
    case .limits: "requests within the limits pass, larger ones are refused"
    case .lock: "a lock has one holder at a time"
    case .election: "an election has one leader, and only that can proclaim"
    case .members: "the endpoints agree on the cluster and on the hash of its keys"
    case .users: "users and roles keep what they were granted"
    case .permissions: "a user reaches only the keys that a role allows"
    }
  }

  /// The bug of etcd itself by which a release breaks the law; nil if there is none.
  func knownBug(in release: SemanticVersion) -> String? {
    func isBefore(_ patchOf34: Int, _ patchOf35: Int) -> Bool {
      release < SemanticVersion(major: 3, minor: 4, patch: patchOf34)
        || release.minor == 5 && release < SemanticVersion(major: 3, minor: 5, patch: patchOf35)
    }
    if self == .bookmarkable, isBefore(25, 8) { return "etcd#15220, fixed in 3.4.25 and 3.5.8" }
    if self == .oldestRevision, isBefore(34, 16) { return "etcd#18089, fixed in 3.4.34 and 3.5.16" }
    return nil
  }
}
