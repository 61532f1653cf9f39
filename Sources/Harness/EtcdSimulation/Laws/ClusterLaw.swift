/// A guarantee of a whole cluster; those about watches have the names that etcd gives them.
package enum ClusterLaw: String {
  /// All answers about keys fit one order, which respects the order in real time.
  case linearizability = "Linearizability"
  /// A member keeps what it has acknowledged; in the end, all members have every applied change.
  case durability = "Durability"
  /// All members make the same changes at each revision, and have the same state after each entry.
  case agreement = "Agreement"
  /// HashKV is equal at equal revisions, and no corruption check raises an alarm.
  case equalHashes = "Equal hashes"
  /// A watcher gets events in the order of their revisions, and none from before its start.
  case ordered = "Ordered"
  /// A watcher gets no event twice.
  case unique = "Unique"
  /// A watcher gets all events of a revision in one response.
  case atomic = "Atomic"
  /// A watcher misses no event, unless it is told of a compaction.
  case reliable = "Reliable"
  /// A broken watch continues after its last revision, at any member.
  case resumable = "Resumable"
  /// A progress notification comes after all events up to its revision, and before all later ones.
  case bookmarkable = "Bookmarkable"
  /// A lease lives for its TTL after its last confirmed renewal.
  ///
  /// Renewals do not go through the log. As in etcd, a leader that is cut off confirms them for a
  /// while, although its successor never hears of them. These promise nothing, for as long as it
  /// cannot know of that successor.
  case leasesLast = "Leases last"
  /// A lease that nobody renews expires, and its keys are deleted.
  case leasesExpire = "Leases expire"
  /// Once the holder of a lock has written, no earlier holder does.
  case fencing = "Fencing"
  /// A user can do what is permitted at some moment during the request, and nothing else.
  case permissions = "Permissions"
  /// Each request gets one answer, even if the member stops; old entries do not pile up in memory.
  case boundedQueues = "Bounded queues"
  /// A member starts on whatever a crash leaves, and stops only if its disk fails.
  case keepsRunning = "Keeps running"
  /// Before the first fault, clients are served soon; after the last, all members serve and catch up.
  case progress = "Progress"
  /// `assay verify` finds no error on a disk without storage faults.
  case soundDisks = "Sound disks"
  /// `assay verify` reports storage faults; see ``DiskDamage``.
  case damageFound = "Damage found"

  /// Throws unless a condition holds.
  func require(_ condition: Bool, _ evidence: @autoclosure () -> String) throws {
    if !condition { throw BrokenClusterLaw(law: self, evidence: evidence()) }
  }
}

/// A law that a run has broken.
struct BrokenClusterLaw: Error, CustomStringConvertible {
  var law: ClusterLaw
  /// What was observed.
  var evidence: String

  var description: String { "\(law.rawValue): \(evidence)" }
}
