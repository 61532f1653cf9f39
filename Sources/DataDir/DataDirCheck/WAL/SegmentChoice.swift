internal import EtcdMessages
package import Findings

/// The segments that a server reads when it starts from a snapshot.
///
/// A server starts to read in the last segment whose name has an index at or below that of the
/// snapshot. The first entry after the snapshot must be there or in a later segment. It is healthy
/// that the first entry of a segment is below the index in its name: a new leader overwrote
/// uncommitted entries.
///
/// > Source: formats.md §2.1, §2.11; `selectWALFiles`, `searchIndex` and `ReadAll` in
/// > `server/storage/wal`, etcd@c34dc7e.
package struct SegmentChoice: Sendable {
  /// Position of the first segment that is read; nil if every name has a higher index.
  package let first: Int?
  /// First entry after the snapshot in the segments read; nil if none is missing before it.
  package let firstAfterGap: UInt64?

  /// Chooses from the segments of a log in name order.
  ///
  /// - Complexity: O(*n*) in the number of segments
  package init(_ segments: [SegmentSummary], snapshotIndex: UInt64) {
    first = segments.lastIndex { $0.firstIndexInName <= snapshotIndex }
    let lowest = first.flatMap { first in
      segments[first...].lazy.compactMap(\.entryIndexes).first { $0.upperBound > snapshotIndex }
    }
    firstAfterGap = lowest.flatMap { indexes in
      indexes.lowerBound > 0 && indexes.lowerBound - 1 > snapshotIndex ? indexes.lowerBound : nil
    }
  }
}

extension WALReport {
  /// Index of the newest committed snapshot record of the log; 0 without one.
  ///
  /// A server starts from it, unless its `.snap` file is gone.
  package var newestSnapshotIndex: UInt64 {
    let commit = hardState?.commit ?? 0
    return snapshots.map(\.snapshot.index).filter { $0 <= commit }.max() ?? 0
  }

  /// The finding if a server that starts from a snapshot does not find the entries after it.
  ///
  /// - Parameter snapshotIndex: Index of the snapshot, 0 for none; nil for the newest in the log,
  ///   if the `.snap` files are not known.
  /// - Returns: Nil if it finds them, or if the log has errors, which explain already why it does
  ///   not start.
  package func segmentFinding(snapshotIndex: UInt64? = nil) -> Finding? {
    guard let last = segments.last, !findings.contains(where: { $0.severity == .error }) else {
      return nil
    }
    let snapshotIndex = snapshotIndex ?? newestSnapshotIndex
    let choice = SegmentChoice(segments, snapshotIndex: snapshotIndex)
    let start = snapshotIndex == 0 ? "no snapshot" : "snapshot \(snapshotIndex)"
    guard let first = choice.first else {
      let lowest = segments.min { $0.firstIndexInName < $1.firstIndexInName } ?? last
      return Finding(
        .noSegmentForSnapshot,
        at: Place(file: path(of: lowest), index: lowest.firstIndexInName),
        observed: "index \(lowest.firstIndexInName) is the lowest in a segment name; etcd starts "
          + "from \(start)",
        expected: "a segment named with index \(snapshotIndex) or lower"
      )
    }
    guard let found = choice.firstAfterGap else { return nil }
    return Finding(
      .entriesOutsideSegment,
      at: Place(file: path(of: segments[first]), index: found),
      observed: "entry \(found) is the first after \(start) in the segments from this one on",
      expected: "entry \(snapshotIndex + 1)"
    )
  }

  /// Number of old segments that can be moved away, and with them all damage of the log.
  ///
  /// A server first reads every segment for snapshot records, so it also stops at damage in
  /// segments that it does not need. Without those segments it starts and lacks nothing.
  ///
  /// - Returns: 0 if nothing is damaged, or if a segment that a server needs is damaged.
  ///
  /// > Source: `ValidSnapshotEntries` in `server/storage/wal/wal.go`, etcd@c34dc7e.
  package func supersededCount(snapshotIndex: UInt64) -> Int {
    let choice = SegmentChoice(segments, snapshotIndex: snapshotIndex)
    guard let first = choice.first, first > 0 else { return 0 }
    var count = 0
    for finding in findings where finding.severity == .error {
      let file = finding.place.file ?? ""
      let position = segments.firstIndex { file == $0.name || file.hasSuffix("/" + $0.name) }
      // A gap in the sequence is reported at the segment after it.
      let isGap = finding.problem == .sequenceGap
      guard let position, position < first || (position == first && isGap) else { return 0 }
      count = max(count, isGap ? position : position + 1)
    }
    return count
  }

  /// Returns the path of a segment, as findings name it.
  func path(of segment: SegmentSummary) -> String {
    directory.isEmpty ? segment.name : directory + "/" + segment.name
  }
}
