/// Work of a member that takes several writes, so that a fault can come between them.
enum Chore {
  /// It serves a burst of requests of all kinds.
  case requests
  /// It compacts its keys.
  case compaction
  /// It copies its database to a new file, while writes arrive.
  case defragmentation
  /// It has lagged, and installs a snapshot from the leader.
  case snapshot

  /// The calls to the disk that it makes; a fault chooses a row, and one of the first so many calls.
  var calls: [(moment: Moment, count: Int)] {
    switch self {
    case .requests:
      [(.sync(.log), 8), (.sync(.log), 24), (.sync(.database), 12), (.write(.database), 30)]
    case .compaction: [(.sync(.database), 16), (.write(.database), 30)]
    case .defragmentation: [(.write(.copy), 3), (.sync(.copy), 3), (.rename(.database), 1)]
    case .snapshot:
      [
        (.rename(.received), 1), (.sync(.log), 2), (.rename(.database), 1), (.sync(.database), 2),
        (.write(.database), 1),
      ]
    }
  }

  /// Messages that etcd logs between these calls.
  var messages: [String] {
    switch self {
    case .requests: ["saved snapshot"]
    case .compaction: ["finished scheduled compaction"]
    case .defragmentation: ["defragmenting", "finished defragment"]
    case .snapshot: ["closed old backend file", "applied snapshot"]
    }
  }
}
