/// The index of a key space with revisions, as etcd's `treeIndex`: which changes each key has had.
public protocol RevisionIndex: AnyObject {
  /// Notes a change, which is later than all before it; a deletion is of a key that exists.
  func record(_ row: IndexRow) throws
  /// Fills an empty index from the rows that compactions have left, in the order of their revisions.
  ///
  /// The first row of a key need not be its creation, and can be a deletion.
  func restore(_ rows: [IndexRow]) throws
  /// Returns the last put of each key that exists at a main revision, in the order of the keys.
  ///
  /// - Parameters:
  ///   - key: The first key.
  ///   - end: The key after the last one.
  ///   - main: The main revision; not below that of the last compaction.
  /// - Returns: One row for each key.
  /// - Throws: Any error, which breaks the law.
  func range(from key: String, to end: String, at main: Int64) throws -> [IndexRow]
  /// Forgets what no read from a main revision on needs; returns the changes up to it that stay.
  func compact(at main: Int64) throws -> Set<IndexRevision>
  /// Returns the last put of each key that exists at a main revision, as HashKV needs them.
  func keep(at main: Int64) throws -> Set<IndexRevision>
}

/// The place of a change: its transaction, and its position in that.
public struct IndexRevision: Hashable, Comparable, Sendable, CustomStringConvertible {
  /// Number of the transaction.
  public var main: Int64
  /// Position in the transaction.
  public var sub: Int64

  /// Creates a revision.
  public init(main: Int64, sub: Int64) { (self.main, self.sub) = (main, sub) }

  /// Whether a change is earlier than another.
  public static func < (left: Self, right: Self) -> Bool {
    (left.main, left.sub) < (right.main, right.sub)
  }

  /// The revision as `MAIN.SUB`.
  public var description: String { "\(main).\(sub)" }
}

/// A put or a deletion of a key.
public struct IndexRow: Hashable, Sendable, CustomStringConvertible {
  /// The key.
  public var key: String
  /// The place of the change.
  public var revision: IndexRevision
  /// Main revision of the first put since the key was last deleted; 0 for a deletion.
  public var created: Int64
  /// Number of puts since then, with this one; 0 for a deletion.
  public var version: Int64

  /// Creates a row.
  public init(key: String, revision: IndexRevision, created: Int64, version: Int64) {
    (self.key, self.revision, self.created, self.version) = (key, revision, created, version)
  }

  /// Whether it deletes the key.
  public var isTombstone: Bool { version == 0 }

  /// The row in a few words.
  public var description: String {
    isTombstone
      ? "delete \(key) at \(revision)"
      : "put \(key) at \(revision), version \(version) since \(created)"
  }
}
