internal import ByteCoding
internal import EtcdMessages
internal import ProtoWire

/// An entry after a hole that broke the CRC chain, so its CRC is not verified yet.
///
/// No result has it unless another WAL proves it. It still counts for the list of losses.
package struct UntestedEntry: Sendable {
  /// The way from the last CRC before the hole to the CRC that the entry has stored.
  package struct Chain: Sendable {
    let holeByteCount: Int
    private let first: UInt32
    private let last: UInt32

    /// Creates it from the two CRCs, and the size of the hole between them.
    package init(from first: UInt32, over holeByteCount: Int, to last: UInt32) {
      (self.first, self.holeByteCount, self.last) = (first, holeByteCount, last)
    }

    /// Whether chaining the CRC over these entries, the untested one last, gives the stored CRC.
    func isMade(by entries: [Entry]) -> Bool {
      WireGeneration.allCases.contains { generation in
        last == entries.reduce(first) { CRC32C.update($0, $1.encoded(as: generation).rawSpan) }
      }
    }
  }

  /// The entry, as it reads.
  package let entry: HashedEntry
  /// The writes of keys that it asks for.
  package let writes: [HashedWrite]
  /// Its other changes.
  package let changes: [LogFacts.Change]
  let chains: [Chain]

  /// Describes an entry; without a chain, nothing can prove it.
  package init(
    _ entry: HashedEntry,
    _ writes: [HashedWrite],
    _ changes: [LogFacts.Change],
    chains: [Chain]
  ) {
    (self.entry, self.writes, self.changes, self.chains) = (entry, writes, changes, chains)
  }
}
