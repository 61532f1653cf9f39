internal import ByteCoding
package import EtcdMessages

/// One version of an object, or its deletion.
package struct ObjectVersion: Equatable, Sendable {
  /// How a version is known.
  package enum Source: String, Sendable {
    /// The database has its row.
    case database
    /// A replay of the log produces it.
    case log
    /// The log has a request for it, but cannot be replayed to prove that the request succeeded.
    case request
  }

  /// The stored value; nil for a deletion.
  package var value: [UInt8]?
  /// Whether the object did not exist before.
  package var isCreation: Bool
  /// Main revision; nil if it is not known.
  package var revision: Int64?
  /// Raft index of the entry that wrote it; nil if the version comes from the database.
  package var index: UInt64?
  /// How it is known.
  package var source: Source

  /// Creates a version.
  package init(
    _ value: [UInt8]?,
    isCreation: Bool,
    revision: Int64? = nil,
    index: UInt64? = nil,
    source: Source
  ) {
    self.value = value
    self.isCreation = isCreation
    self.revision = revision
    self.index = index
    self.source = source
  }

  /// The `metadata.uid` of the object; nil if it cannot be read.
  fileprivate var uid: String? {
    guard let value else { return nil }
    return StoredObject.json(in: value)?["metadata"]?["uid"]?.stringValue
  }
}

/// Recovers compacted versions of an object from the requests of API servers.
///
/// A cluster compacts its database every five minutes. Its log goes back much further, but cannot
/// be replayed once the first segment is purged. The requests still show the history, because an
/// API server writes with a transaction `if mod(key) = R then put`. Of the requests with the same
/// `R` only the first can succeed, and the next higher `R` is the revision that it wrote.
package struct RequestedVersions {
  private let key: [UInt8]
  /// The writes of the key with the revision that each expects, the newest first.
  private var writes: [(expected: Int64, version: ObjectVersion)] = []

  /// Begins to collect the requests for a key.
  package init(of key: [UInt8]) { self.key = key }

  /// Takes an entry of the log; entries must come from the newest to the oldest.
  package mutating func take(_ payload: EntryPayload, index: UInt64) {
    guard case .request(let request) = payload, case .txn(let txn) = request.request,
      txn.compare.count == 1, let compare = txn.compare.first, compare.key == key,
      compare.target == .mod, compare.result == .equal
    else { return }
    var expected: Int64 = 0
    if case .modRevision(let revision) = compare.targetUnion { expected = revision }
    var version = ObjectVersion(nil, isCreation: expected == 0, index: index, source: .request)
    switch txn.success.first?.request {
    case .put(let put) where put.key == key: version.value = put.value
    case .deleteRange(let delete) where delete.key == key && expected > 0: break
    case _: return
    }
    writes.append((expected, version))
  }

  /// Returns the versions before the oldest one that is known otherwise, the oldest first.
  ///
  /// - Complexity: O(*n*) in the bytes of the requests
  package func versions(before known: ObjectVersion?) -> [ObjectVersion] {
    var versions: [ObjectVersion] = []
    // Attempts to create the object since the last write. They failed if it existed.
    var creations: [ObjectVersion] = []
    var highest: Int64 = 0
    for (expected, version) in writes.reversed() {
      if expected >= known?.revision ?? .max { break }
      if expected == 0 { creations.append(version) }
      guard expected > highest else { continue }
      highest = expected
      if let created = creation(among: creations, after: versions.last, before: version) {
        versions.append(created)
      }
      creations = []
      if versions.last?.value != nil { versions[versions.count - 1].revision = expected }
      versions.append(version)
    }
    if let created = creation(among: creations, after: versions.last, before: known) {
      versions.append(created)
    }
    guard let known else { return versions }
    // If no request wrote the known version, it is older than the log, and all requests failed.
    return Array(versions[..<(versions.lastIndex { $0.value == known.value } ?? 0)])
  }

  /// Returns the create request that succeeded between two versions; nil if all failed.
  private func creation(
    among attempts: [ObjectVersion],
    after last: ObjectVersion?,
    before next: ObjectVersion?
  ) -> ObjectVersion? {
    guard !attempts.isEmpty else { return nil }
    if let uid = next?.uid { return attempts.first { $0.uid == uid } }
    return last?.value == nil ? attempts.first : nil
  }
}
