internal import EtcdMessages
internal import RaftCore

/// All logs of a small world, stored as one tree.
///
/// A log is a last entry and the log before it. Each log has a number, so equal logs have equal
/// numbers, and a prefix of a log is one of its ancestors.
struct LogChains: Sendable {
  /// Number of a log.
  typealias ID = UInt32

  /// A last entry, and the number of the log before it.
  private struct Link: Sendable {
    var before: ID
    var index: UInt64
    var term: UInt64
  }

  private var links = [Link(before: 0, index: 0, term: 0)]
  private var known = DigestTable()

  /// The empty log.
  static let empty: ID = 0

  /// Returns the index of a log's last entry.
  func index(_ id: ID) -> UInt64 { links[Int(id)].index }

  /// Returns the term of a log's last entry.
  func term(_ id: ID) -> UInt64 { links[Int(id)].term }

  /// Returns a log with one more entry.
  mutating func extend(_ id: ID, by entry: Entry) -> ID {
    var digest = StateDigest()
    digest.combine(UInt64(id))
    digest.combine(entry)
    let next = ID(links.count)
    let (found, isNew) = known.insert(digest, value: next)
    if isNew { links.append(Link(before: id, index: entry.index, term: entry.term)) }
    return found
  }

  /// Returns the prefix of a log up to an index.
  ///
  /// - Complexity: O(*entries after the index*)
  func prefix(of id: ID, upTo index: UInt64) -> ID {
    var id = id
    while links[Int(id)].index > index { id = links[Int(id)].before }
    return id
  }

  /// Whether a log is a prefix of another, or equal to it.
  func isPrefix(_ id: ID, of other: ID) -> Bool {
    prefix(of: other, upTo: links[Int(id)].index) == id
  }

  /// Returns a log without its last entry.
  func before(_ id: ID) -> ID { links[Int(id)].before }

  /// Returns the longest common prefix of two logs; nil if one is a prefix of the other.
  ///
  /// - Complexity: O(*entries*)
  func fork(_ id: ID, _ other: ID) -> ID? {
    var (one, two) = (id, other)
    while one != two {
      if index(one) >= index(two) { one = before(one) } else { two = before(two) }
    }
    return one == id || one == other ? nil : one
  }

  // MARK: Snapshots

  /// Returns the data of a snapshot: the number of the log that it contains.
  func data(_ id: ID) -> [UInt8] { (0..<4).map { UInt8(truncatingIfNeeded: id >> ($0 * 8)) } }

  /// Returns the log that a snapshot contains.
  func id(_ snapshot: Snapshot?) -> ID {
    guard let data = snapshot?.value.data else { return Self.empty }
    return data.reversed().reduce(0) { $0 << 8 | ID($1) }
  }
}
