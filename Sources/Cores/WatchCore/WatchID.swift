/// Id of a watcher within its stream.
///
/// > Source: wire.md §5; upstream `server/storage/mvcc/watcher.go`, `WatchID`.
package struct WatchID: RawRepresentable, BitwiseCopyable, Hashable, Comparable, Sendable {
  package let rawValue: Int64

  package init(rawValue: Int64) { self.rawValue = rawValue }

  /// Wraps an id from a request.
  package init(_ rawValue: Int64) { self.rawValue = rawValue }

  /// Asks the store to choose an id.
  package static let automatic = WatchID(0)
  /// The id that means no watcher, or all watchers of a stream.
  package static let invalid = WatchID(-1)

  package static func < (left: WatchID, right: WatchID) -> Bool { left.rawValue < right.rawValue }
}

/// Id of a watch stream, which one client uses for many watchers.
package struct StreamID: SlotKey, Hashable, Comparable, Sendable {
  let number: UInt64
  let slot: Int

  package func hash(into hasher: inout Hasher) { hasher.combine(number) }
  package static func < (left: Self, right: Self) -> Bool { left.number < right.number }
}

/// Unique number of a watcher in a store, in order of creation.
package struct WatcherSerial: SlotKey, Hashable, Comparable, Sendable {
  let number: UInt64
  let slot: Int

  package static func < (left: Self, right: Self) -> Bool { left.number < right.number }
}

/// Reason why a watcher is not created.
///
/// > Source: upstream `server/storage/mvcc/watcher.go`, `ErrEmptyWatcherRange`,
/// > `ErrWatcherDuplicateID`.
package enum WatchError: Error, Equatable, Sendable {
  /// The range contains no key.
  case emptyWatcherRange
  /// The stream already has a watcher with this id.
  case watcherDuplicateID
  /// The start revision is negative.
  case compacted
}

extension WatchError: CustomStringConvertible {
  /// etcd's error message.
  package var description: String {
    switch self {
    case .emptyWatcherRange: "mvcc: watcher range is empty"
    case .watcherDuplicateID: "mvcc: duplicate watch ID provided on the WatchStream"
    case .compacted: "etcdserver: mvcc: required revision has been compacted"
    }
  }
}

/// A violated invariant of the watchers.
package struct BrokenWatchInvariant: Error, Equatable, Sendable {
  /// Which invariant is violated, where, and the values found.
  package let message: String
}

/// Throws unless an invariant holds.
func hold(
  _ condition: Bool,
  _ message: @autoclosure () -> String
) throws(BrokenWatchInvariant) {
  guard condition else { throw BrokenWatchInvariant(message: message()) }
}
