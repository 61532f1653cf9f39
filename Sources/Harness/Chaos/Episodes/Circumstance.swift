internal import EtcdSimulation

/// Something that an episode has brought about, and that one known bug needs.
enum Circumstance: CaseIterable {
  /// A member was killed or lost power while it compacted.
  case interruptedCompaction
  /// A member has finished a defragmentation while it installed a snapshot.
  case defragmentationDuringSnapshot
  /// The leader was paused until it had a successor.
  case pausedLeader

  /// Returns the bug by which a law breaks in this circumstance; nil if none is known.
  func bug(breaking law: ClusterLaw) -> KnownBug? {
    let isOfData = [.linearizability, .agreement, .soundDisks].contains(law)
    return switch self {
    case .interruptedCompaction: isOfData ? .lostRevision : nil
    case .defragmentationDuringSnapshot: isOfData || law == .keepsRunning ? .replacedDatabase : nil
    case .pausedLeader: law == .linearizability ? .staleRead : nil
    }
  }
}
