package import SchemaFormat

extension KeyIndex {
  /// One lifetime of a key, from the put that created it to its tombstone.
  ///
  /// > Source: formats.md §7.2; upstream `server/storage/mvcc/key_index.go`, `generation`.
  package struct Generation: Equatable, Sendable {
    /// Revision of the put that created the key; it may be compacted.
    package var created: Revision
    /// Version at the last revision; a tombstone increments it too.
    package var version: Int64
    /// Revisions that are not compacted, oldest first.
    package var revisions: [Revision]

    /// Creates a generation.
    package init(created: Revision, version: Int64, revisions: [Revision]) {
      self.created = created
      self.version = version
      self.revisions = revisions
    }

    /// Whether the generation has no revision yet.
    package var isEmpty: Bool { revisions.isEmpty }

    /// Finds the newest revision that does not satisfy a condition.
    ///
    /// - Returns: Index of that revision; nil if there is none.
    package func walk(while condition: (Revision) -> Bool) -> Int? {
      revisions.lastIndex { !condition($0) }
    }
  }

  /// The generations of the key; the last one is empty if the key is deleted.
  ///
  /// - Complexity: O(*n*)
  package var generations: [Generation] {
    guard let summary else { return [] }
    var generations: [Generation] = []
    var start = 0
    for index in changes.indices where changes[index].isTombstone || index + 1 == changes.count {
      let last = summary.state(of: index, in: changes.span)
      let revisions = changes[start...index].map(\.revision)
      generations.append(
        Generation(created: last.created, version: last.version, revisions: revisions)
      )
      start = index + 1
    }
    if summary.isDeleted {
      generations.append(Generation(created: Revision(main: 0), version: 0, revisions: []))
    }
    return generations
  }
}

extension KeyIndex.Generation: CustomStringConvertible {
  /// The generation in transcript format: `{created=2.0 version=3 revs=[2.0 4.2 6.0]}`.
  package var description: String {
    isEmpty ? "{empty}" : "{created=\(created) version=\(version) revs=\(listed(revisions))}"
  }
}

extension IndexedState: CustomStringConvertible {
  /// The state in transcript format: `modified=4.2 created=2.0 version=2`.
  package var description: String { "modified=\(modified) created=\(created) version=\(version)" }
}

/// Revisions in transcript format: `[2.0 4.2]`.
func listed(_ revisions: [Revision]) -> String {
  "[\(revisions.map(\.description).joined(separator: " "))]"
}
