internal import SystemIO

/// A point in the work of a server: it is about to change a file, or to log a message.
enum Moment: Equatable, CustomStringConvertible {
  /// A file of a data directory.
  enum File: String {
    case log = "the WAL"
    case database = "the database"
    case copy = "the copy of a defragmentation"
    case received = "a database from the leader"

    fileprivate init?(path: String) {
      switch path.split(separator: "/").last ?? "" {
      case "db": self = .database
      case let name where name.hasSuffix(".wal"): self = .log
      case let name where name.hasPrefix("db.tmp"): self = .copy
      case let name where name.hasSuffix(".snap.db"): self = .received
      default: return nil
      }
    }
  }

  case write(File)
  case sync(File)
  /// Another file gets the name of this one.
  case rename(File)
  /// It logs a message that begins so.
  case message(String)

  /// Whether a call is at this moment.
  func isReached(by call: CallGate.Call) -> Bool {
    switch (self, call.kind) {
    case (.write(let file), .write), (.sync(let file), .sync), (.rename(let file), .rename):
      File(path: call.text) == file
    case (.message(let start), .output): call.text.firstRange(of: #""msg":""# + start) != nil
    default: false
    }
  }

  var description: String {
    switch self {
    case .write(let file): "write to \(file.rawValue)"
    case .sync(let file): "sync \(file.rawValue)"
    case .rename(let file): "rename a file to \(file.rawValue)"
    case .message(let start): "log '\(start)'"
    }
  }
}
