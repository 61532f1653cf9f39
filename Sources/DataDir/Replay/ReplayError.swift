package import Applying

/// The log has other entries than `verify` found, so it must be surveyed again.
struct UnexpectedEntries: Error, CustomStringConvertible {
  var description: String { "the WAL has changed while it was read; is etcd still running?" }
}

/// Why a path cannot be replayed.
package enum ReplayError: Error, Sendable {
  /// There is no log.
  case noLog(path: String)
  /// The log has more than 65,535 segments, or one with more than 256 TiB.
  case logTooLarge(path: String)
  /// The log begins after entry 1, and no database holds the earlier entries.
  case noBase(path: String, firstIndex: UInt64, reason: String)
  /// Rows of the database cannot be read.
  case unreadableRows(path: String)
  /// The state machine failed to apply an entry.
  case failed(path: String, index: UInt64, ApplyError)

  /// The error as one line of text.
  package var message: String {
    switch self {
    case .noLog(let path), .logTooLarge(let path), .noBase(let path, _, _),
      .unreadableRows(let path), .failed(let path, _, _):
      "\(path): \(reason)"
    }
  }

  /// The line without the path.
  package var reason: String {
    switch self {
    case .noLog: "no WAL to replay"
    case .logTooLarge:
      "the WAL has more than 65,535 segments, or one with more than 256 TiB, and is not replayed"
    case .noBase(_, let firstIndex, let reason):
      "the WAL begins with entry \(firstIndex), and no database has the earlier ones: \(reason)"
    case .unreadableRows: "rows of the database cannot be read"
    case .failed(_, let index, let error): "entry \(index): \(error.message)"
    }
  }
}
