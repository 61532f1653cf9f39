/// The mode of a file lock: exclusive or shared.
package enum LockMode: Equatable, Sendable {
  /// Excludes all other locks on the file; for writers.
  case exclusive
  /// Excludes only exclusive locks on the file; for readers.
  case shared
}

/// An advisory lock on a file.
///
/// The lock is released by ``unlock()``, with its last reference, or when the process ends, also by
/// a crash. It does not stop programs that use the file without a lock.
///
/// > Source: formats.md §5.9; `flock(2)`.
package protocol FileLock: AnyObject, Sendable {
  /// Releases the lock; a second call has no effect.
  func unlock()
}

/// A process that holds a lock on a file.
package struct LockHolder: Equatable, Sendable {
  /// Process ID; nil if unknown.
  package var processID: Int?
  /// Command line of the process, with spaces between the arguments; nil if unknown.
  package var command: String?
  /// Whether the lock is exclusive or shared.
  package var mode: LockMode

  /// Creates a holder.
  package init(processID: Int?, command: String?, mode: LockMode) {
    self.processID = processID
    self.command = command
    self.mode = mode
  }

  /// The process in a few words, such as `process 4711, "etcd --name m1"`.
  package var text: String {
    guard let processID else { return "an unknown process" }
    guard let command else { return "process \(processID)" }
    let shown = command.count > 100 ? command.prefix(100) + "…" : command[...]
    return "process \(processID), \"\(shown)\""
  }
}

/// The locks on the files of an ``InMemoryFileSystem``.
struct InMemoryLocks: Sendable {
  private struct Holder {
    var token: Int
    var node: Int
    var mode: LockMode
  }

  private var holders: [Holder] = []
  private var tokenCount = 0

  /// Takes a lock on a file.
  ///
  /// - Returns: A token to release the lock with; nil if there is a conflicting lock.
  mutating func acquire(_ node: Int, _ mode: LockMode) -> Int? {
    let isFree = holders.allSatisfy { holder in
      holder.node != node || holder.mode == .shared && mode == .shared
    }
    guard isFree else { return nil }
    tokenCount += 1
    holders.append(Holder(token: tokenCount, node: node, mode: mode))
    return tokenCount
  }

  /// Returns the holders of locks on a file, without process IDs and commands.
  func holders(of node: Int) -> [LockHolder] {
    holders.filter { $0.node == node }
      .map { LockHolder(processID: nil, command: nil, mode: $0.mode) }
  }

  mutating func release(_ token: Int) { holders.removeAll { $0.token == token } }

  mutating func releaseAll() { holders = [] }
}
