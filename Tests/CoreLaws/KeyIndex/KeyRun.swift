package import KeyIndexing
import PropertyTesting
import SchemaFormat

/// One key in the index and in the model, with its compact revision.
///
/// The methods check the laws of a single key for one history. Test suites run them for all small
/// histories and for large random ones.
package struct KeyRun {
  /// The rules of the index.
  package let rules: KeyIndexRules
  /// The index.
  package private(set) var index: KeyIndex
  /// The model of the key.
  package private(set) var model = KeyModel()
  /// The compact revision; 0 if there was no compaction.
  package private(set) var compactRevision: Int64 = 0

  /// Creates a key that was never written.
  package init(_ rules: KeyIndexRules) {
    self.rules = rules
    index = KeyIndex(key: [0x6b], rules: rules)
  }

  /// Creates a key with a history.
  package init(_ rules: KeyIndexRules, _ model: KeyModel) throws {
    self.init(rules)
    for change in model.changes { try apply(change) }
  }

  /// Applies a change, which must be valid.
  package mutating func apply(_ change: KeyChange) throws {
    model.changes.append(change)
    if change.isTombstone {
      try index.tombstone(change.revision)
    } else {
      try index.put(change.revision)
    }
  }

  /// The main revisions at which reads can differ: around the compact revision and all later
  /// changes.
  private var readable: [Int64] {
    var mains = [compactRevision, compactRevision + 1]
    for change in model.changes where change.revision.main > compactRevision {
      mains += [change.revision.main - 1, change.revision.main, change.revision.main + 1]
    }
    return Set(mains.filter { $0 >= compactRevision }).sorted()
  }

  // MARK: - KI-1, KI-3, KI-4, KI-5

  /// Checks all reads from the compact revision on against the model.
  package func checkReads() throws {
    for main in readable {
      try equal(index.get(at: main), model.state(at: main), "get \(main)")
      let since = model.since(main, compactedAt: compactRevision, rules).map(\.revision)
      try equal(index.since(main), since, "since \(main)")
    }
  }

  /// Checks that there is one generation per life of the key, the last empty if it is deleted.
  package func checkGenerations() throws {
    let generations = index.generations
    guard !index.isEmpty else { return try equal(generations, [], "generations of nothing") }
    let revisions = generations.flatMap(\.revisions)
    try equal(index.modified, revisions.last, "modified")
    try equal(generations.last?.isEmpty, !model.isLive, "the last generation is empty")
    try hold(!generations.dropLast().contains(where: \.isEmpty), "an empty generation in between")
    for generation in generations.dropLast() {
      let last = generation.revisions.last
      let isTombstone = model.changes.contains { $0.isTombstone && $0.revision == last }
      try hold(isTombstone, "\(generation) does not end with a tombstone")
    }
    for generation in generations where !generation.isEmpty {
      let index = generation.walk { _ in false }
      try equal(index, generation.revisions.count - 1, "the walk begins at")
      try hold(generation.walk { _ in true } == nil, "the walk does not end")
    }
  }

  // MARK: - KI-6, KI-7, CMP-9

  /// Compacts, and checks that exactly the revisions that reads can find remain.
  package mutating func compact(at main: Int64) throws {
    let before = index
    let available = index.compact(at: main)
    compactRevision = max(compactRevision, main)
    try index.checkInvariants()
    try index.checkStep(from: before)
    try checkReads()
    try checkAvailable(available, at: main)
    let kept = index.keep(at: main)
    try equal(kept, before.keep(at: main), "keep \(main), after and before the compaction")
    try equal(index.isEmpty, model.survivors(of: main, rules).isEmpty, "the index is empty")
    var again = index
    try equal(again.compact(at: main), available, "available the second time")
    try hold(again == index, "a second compaction at \(main) changes \(index.generations)")
  }

  /// Checks that the available revision is the only one up to `main` that reads can find.
  private func checkAvailable(_ available: Revision?, at main: Int64) throws {
    var found: Set<Revision> = []
    for reading in readable {
      if let state = index.get(at: reading) { found.insert(state.modified) }
      found.formUnion(index.since(reading))
    }
    let returnable = found.filter { $0.main <= main }
    try equal(available.map { [$0] } ?? [], Array(returnable), "available, and what reads return")
    let survivor = model.survivor(of: main, rules)?.revision
    try equal(available, survivor, "available at \(main)")
  }

  /// Checks that HashKV includes the revision that a compaction keeps, unless it is a tombstone.
  package func checkKeep(at main: Int64) throws {
    var compacted = index
    let available = compacted.compact(at: main)
    let tombstones = model.changes.filter(\.isTombstone).map(\.revision)
    let expected = available.flatMap { tombstones.contains($0) ? nil : $0 }
    try equal(index.keep(at: main), expected, "keep \(main), and what compaction leaves")
    try equal(index.keep(at: main), model.kept(at: main), "keep \(main)")
  }

  /// Checks that several compactions have the same result as only the last one.
  package func checkSteps(_ mains: [Int64]) throws {
    guard let last = mains.last else { return }
    var once = index
    var steps = index
    let available = once.compact(at: last)
    var availableInSteps: Revision?
    for main in mains { availableInSteps = steps.compact(at: main) }
    try equal(availableInSteps, available, "available after \(mains), and after \(last) alone")
    try hold(steps == once, "\(mains) leave \(steps.generations), \(last) \(once.generations)")
  }

  // MARK: - MV-10, MV-11

  /// Checks that an index restored from the remaining rows matches the current one, also later.
  package func checkRebuilt(then changes: [KeyChange] = [], compaction: Int64? = nil) throws {
    var rebuilt = KeyIndex(key: index.key, rules: rules)
    for change in model.survivors(of: compactRevision, rules) {
      try Self.restore(change, of: model, into: &rebuilt)
    }
    try rebuilt.checkInvariants()
    try compare(rebuilt, "rebuilt")
    var live = self
    for change in changes {
      try live.apply(change)
      if change.isTombstone {
        try rebuilt.tombstone(change.revision)
      } else {
        try rebuilt.put(change.revision)
      }
    }
    try live.compare(rebuilt, "rebuilt and changed")
    guard let compaction else { return }
    // Releases between the two fixes lose a tombstone without earlier revisions (etcd#19179).
    let knowsAll = ReleaseFixes(rules.release).restoresTombstones || compaction > compactRevision
    try live.compact(at: compaction)
    let available = rebuilt.compact(at: compaction)
    let expected = live.model.survivor(of: compaction, rules)?.revision
    if knowsAll { try equal(available, expected, "available, rebuilt") }
    try live.compare(rebuilt, "rebuilt and compacted")
  }

  /// Restores a row as a start does.
  private static func restore(
    _ change: KeyChange,
    of model: KeyModel,
    into index: inout KeyIndex
  ) throws {
    switch (index.isEmpty, change.isTombstone) {
    case (false, true): try index.tombstone(change.revision)
    case (false, false): try index.put(change.revision)
    case (true, true): try index.restoreTombstone(change.revision)
    case (true, false):
      guard let state = model.state(of: change)?.asInRows else { return }
      try index.restore(created: state.created, modified: state.modified, version: state.version)
    }
  }

  private func compare(_ other: KeyIndex, _ what: String) throws {
    let knowsTombstones = ReleaseFixes(rules.release).restoresTombstones
    for main in readable {
      let found = other.get(at: main)?.asInRows
      try equal(found, index.get(at: main)?.asInRows, "\(what): get \(main)")
      guard knowsTombstones || main > compactRevision else { continue }
      try equal(other.since(main), index.since(main), "\(what): since \(main)")
    }
  }

  // Create messages only for errors, since there are millions of checks.

  private func equal<Value: Equatable>(
    _ found: Value,
    _ expected: Value,
    _ subject: @autoclosure () -> String,
    line: Int = #line
  ) throws {
    if found == expected { return }
    throw Falsified("\(subject()): \(found), expected \(expected)", line: line)
  }

  private func hold(_ condition: Bool, _ message: @autoclosure () -> String, line: Int = #line)
    throws
  {
    if !condition { throw Falsified(message(), line: line) }
  }
}
