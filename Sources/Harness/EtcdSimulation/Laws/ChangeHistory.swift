internal import ByteCoding
internal import EtcdMessages
internal import MVCCStore
internal import WatchCore

/// The changes of the key space by revision, as the members store them.
///
/// The first member that applies a revision defines it, and all others must agree. ``CallHistory``
/// checks that the requests of the clients explain these changes.
struct ChangeHistory {
  /// What happened at one revision.
  struct Change {
    var events: [Event]
    /// All key-value pairs afterwards, in key order.
    var pairs: [KeyValue]
    /// When it was first seen; see ``CallHistory/tick()``.
    var tick: Int
  }

  /// Revisions from 2 on.
  private(set) var changes: [Change] = []
  /// The highest revision at which a client has asked for a compaction.
  var compactRevision: Int64 = 0
  /// The first hash that was seen for each revision and compact revision.
  private var hashes: [[Int64]: (hash: UInt32, member: String)] = [:]

  /// The newest revision.
  var last: Int64 { Int64(changes.count) + 1 }

  func events(at revision: Int64) -> [Event] { change(at: revision)?.events ?? [] }
  func pairs(at revision: Int64) -> [KeyValue] { change(at: revision)?.pairs ?? [] }

  private func change(at revision: Int64) -> Change? {
    revision >= 2 && revision <= last ? changes[Int(revision) - 2] : nil
  }

  /// Reads the changes of a member's store after a revision; adds new ones and compares the others.
  mutating func read(_ store: KVStore, of name: String, after known: Int64, _ tick: Int) throws {
    let first = max(known + 1, store.compactRevision)
    try ClusterLaw.durability.require(
      store.currentRevision >= max(known, store.compactRevision),
      "the revision of \(name) goes back to \(store.currentRevision)"
    )
    guard first <= store.currentRevision else { return }
    var found: [Int64: [Event]] = [:]
    try store.view.visitEvents(from: first, through: store.currentRevision) {
      found[$0.kv?.modRevision ?? 0, default: []].append($0)
      return true
    }
    for revision in first...store.currentRevision {
      let stored = found[revision] ?? []
      if revision == last + 1 { append(stored, tick) }
      try ClusterLaw.agreement.require(
        stored == events(at: revision),
        "revision \(revision) was \(events(at: revision).text), but \(name) has \(stored.text)"
      )
    }
  }

  private mutating func append(_ events: [Event], _ tick: Int) {
    var pairs = pairs(at: last)
    for event in events {
      guard let pair = event.kv else { continue }
      pairs.removeAll { $0.key == pair.key }
      let place = pairs.count { $0.key.lexicographicallyPrecedes(pair.key) }
      if event.type == .put { pairs.insert(pair, at: place) }
    }
    changes.append(Change(events: events, pairs: pairs, tick: tick))
  }

  /// Compares a member's hash with an earlier one; returns false if it is the first of its kind.
  mutating func compare(_ found: HashKVResponse, at revision: Int64, of name: String) throws -> Bool
  {
    let key = [revision, found.compactRevision]
    guard let earlier = hashes.updateValue((found.hash, name), forKey: key) else { return false }
    try ClusterLaw.equalHashes.require(
      found.hash == earlier.hash,
      "at revision \(revision), \(name) has \(found.hash), \(earlier.member) had \(earlier.hash)"
    )
    return true
  }
}

extension [Event] {
  /// The events in a few words, such as `[put k1 v7, delete k2]`.
  package var text: String {
    let texts = map { event in
      let (key, value) = (
        printable(event.kv?.key ?? []), printable(event.kv?.value ?? [], limit: 8)
      )
      return event.type == .put ? "put \(key) \(value)" : "delete \(key)"
    }
    return "[\(texts.joined(separator: ", "))]"
  }
}
