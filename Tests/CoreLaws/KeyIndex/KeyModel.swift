package import KeyIndexing
package import SchemaFormat

/// A change of one key.
package struct KeyChange: Hashable, Sendable, CustomStringConvertible {
  /// Revision of the change.
  package var revision: Revision
  /// Whether it deletes the key.
  package var isTombstone: Bool

  /// Creates a change.
  package init(_ main: Int64, _ sub: Int64, isTombstone: Bool) {
    revision = Revision(main: main, sub: sub)
    self.isTombstone = isTombstone
  }

  package var description: String { (isTombstone ? "tombstone " : "put ") + "\(revision)" }
}

/// A model of a key: the list of all its changes, without compaction.
///
/// Each answer is computed from all changes since the first one.
package struct KeyModel: Hashable, Sendable, CustomStringConvertible {
  /// The changes, oldest first; a tombstone only follows a put.
  package var changes: [KeyChange] = []

  /// Creates a key that was never written.
  package init(_ changes: [KeyChange] = []) { self.changes = changes }

  package var description: String { changes.map(\.description).joined(separator: ", ") }

  /// Whether the key exists now.
  package var isLive: Bool { changes.last.map { !$0.isTombstone } ?? false }

  /// Main revision of the last change; 1 without any.
  package var lastMain: Int64 { changes.last?.revision.main ?? 1 }

  /// Returns the state of the key at a main revision; nil if it did not exist.
  package func state(at main: Int64) -> IndexedState? {
    changes.last { $0.revision.main <= main }.flatMap(state)
  }

  /// Returns the state of the key after a change; nil after a deletion.
  package func state(of change: KeyChange) -> IndexedState? {
    var state: IndexedState?
    for other in changes where other.revision <= change.revision {
      guard !other.isTombstone else {
        state = nil
        continue
      }
      let before =
        state ?? IndexedState(modified: other.revision, created: other.revision, version: 0)
      state = IndexedState(
        modified: other.revision,
        created: before.created,
        version: before.version + 1
      )
    }
    return state
  }

  /// Returns the last change in each main revision from one on.
  package func since(_ main: Int64) -> [KeyChange] {
    changes.filter { change in
      change.revision.main >= main
        && !changes.contains {
          $0.revision.main == change.revision.main && $0.revision > change.revision
        }
    }
  }

  /// Returns the last change in each main revision from one on, as an index has them after a
  /// compaction; 0 for none.
  package func since(
    _ main: Int64,
    compactedAt compactRevision: Int64,
    _ rules: KeyIndexRules
  ) -> [KeyChange] {
    let all = since(main)
    if compactRevision == 0 { return all }
    let survivors = Set(survivors(of: compactRevision, rules))
    return all.filter(survivors.contains)
  }

  /// Returns the revision that HashKV at a main revision includes; nil if the key did not exist.
  package func kept(at main: Int64) -> Revision? { state(at: main)?.modified }

  /// Returns the change up to a compact revision whose row must stay, if any.
  package func survivor(of compactRevision: Int64, _ rules: KeyIndexRules) -> KeyChange? {
    guard let last = changes.last(where: { $0.revision.main <= compactRevision }) else {
      return nil
    }
    let isWatched =
      last.revision.main == compactRevision
      && ReleaseFixes(rules.release).keepsTombstoneAtCompaction
    return last.isTombstone && !isWatched ? nil : last
  }

  /// Returns the changes whose rows remain after a compaction.
  package func survivors(of compactRevision: Int64, _ rules: KeyIndexRules) -> [KeyChange] {
    let kept = survivor(of: compactRevision, rules)
    return changes.filter { $0.revision.main > compactRevision || $0 == kept }
  }
}

extension IndexedState {
  /// The state as restored from rows, which only store the main revision of the creation.
  var asInRows: IndexedState {
    IndexedState(
      modified: modified,
      created: Revision(main: created.main),
      version: version
    )
  }
}
