internal import ByteCoding
internal import DataDirCheck
internal import DataDirReading
internal import Findings
package import Histories
package import SchemaFormat

/// The keys that an undamaged database has at the damaged database's consistent index.
///
/// If etcd kept serving after it lost a row, transactions were checked against stale data:
///
///     WAL        put a=2 if mod(a)=7     put a=3 if mod(a)=7
///     damaged    (row lost)              a=3
///     right      a=2                     the comparison fails
///
/// A replay on a backup then drops an acknowledged write, and all later revisions shift.
package struct RightKeys: Sendable {
  /// The revision and the content of the newest row of each key that exists.
  fileprivate var rows: [UInt64: (revision: Int64, content: WrittenContent)] = [:]

  /// Has no keys.
  package init() {}

  /// Adds a key.
  package mutating func add(_ content: WrittenContent, at revision: Revision) {
    rows[content.key] = (revision.main, content)
  }
}

extension ResultComparison {
  /// Reports keys that etcd wrote on the damaged database, and that differ in the result.
  ///
  /// - Parameter continued: The keys after a replay of the WAL on a backup; nil if there was none.
  /// - Returns: The loss, if there is one.
  /// - Throws: `FileError` if a file cannot be read.
  /// - Complexity: O(*n*) in the rows and writes
  func writesOverLostRows(_ continued: RightKeys?) throws -> [HashedLoss] {
    let own = lineage.own
    guard result.claim == .latest, own.isDamaged, let applied = own.consistentIndex, let original,
      sources[original].witnesses.path != own.path, !isReplay,
      let right = result.consistentIndex < applied ? continued : keysOfResult
    else { return [] }
    let reached = try own.rows().rows.lazy.filter(\.isReached)
    let served = Dictionary(reached.map { ($0.content.key, $0) }) { $1 }
    let writes = LastWrites(try own.log().writes.prefix { $0.index <= applied })
    var (keys, isShifted) = (Set<UInt64>(), false)
    for (key, row) in served where !row.isTouched {
      guard let index = writes.index(making: row) else { continue }
      guard let kept = right.rows[key] else {
        // A later entry may have deleted it.
        let isKnown = result.consistentIndex <= applied && !writes.mayDelete(row, after: index)
        if isKnown, !row.isTombstone { keys.insert(key) }
        continue
      }
      if !row.isTombstone, kept.content == row.content {
        guard row.isIntact, kept.revision != row.sum.main, writes.isOnly(row.content),
          result.consistentIndex <= applied
        else { continue }
        isShifted = true
        keys.insert(key)
      } else if kept.revision < row.sum.main, writes.puts[kept.content]?.index ?? 0 < index {
        keys.insert(key)
      }
    }
    if isShifted {
      let live = served.filter { !$1.isTombstone }
      keys.formUnion(
        Set(live.keys).union(right.rows.keys).filter {
          live[$0]?.content != right.rows[$0]?.content
        }
      )
    }
    return keys.isEmpty ? [] : [HashedLoss(.changed, .rows(of: own.path), keys: keys)]
  }

  private var keysOfResult: RightKeys {
    newest.values.lazy.map { rows[$0] }.filter { !$0.isTombstone }.reduce(into: RightKeys()) {
      $0.add($1.content, at: $1.revision)
    }
  }
}

/// The last entries that write each content, and that delete each key.
private struct LastWrites {
  private(set) var puts: [WrittenContent: (index: UInt64, isOnly: Bool)] = [:]
  private var deletions: [UInt64: UInt64] = [:]
  private var revocations: [Int64: UInt64] = [:]
  private var lastRange: UInt64 = 0

  init(_ writes: some Sequence<WitnessWrite>) {
    for write in writes {
      switch write.kind {
      case .put: puts[write.content] = (write.index, puts[write.content] == nil)
      case .deletion: deletions[write.content.key] = write.index
      case .revocation: revocations[write.lease] = write.index
      case .range: lastRange = write.index
      case .update: break
      }
    }
  }

  /// Returns the index of the last put or delete that matches a row; nil for none.
  func index(making row: WitnessRow) -> UInt64? {
    row.isTombstone ? deletions[row.content.key] : puts[row.content]?.index
  }

  func isOnly(_ content: WrittenContent) -> Bool { puts[content]?.isOnly == true }

  func mayDelete(_ row: WitnessRow, after index: UInt64) -> Bool {
    max(deletions[row.content.key] ?? 0, revocations[row.lease] ?? 0, lastRange) >= index
  }
}
