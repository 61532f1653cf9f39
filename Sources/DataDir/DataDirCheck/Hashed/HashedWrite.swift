/// A write that an entry asks for; a transaction asks for those of both its branches.
package struct HashedWrite: BitwiseCopyable, Sendable {
  /// What it does.
  package enum Kind: UInt8, BitwiseCopyable, Sendable {
    /// Writes key, value and lease.
    case put
    /// Writes a key and keeps its value or lease, so that the entry does not show the row.
    case update
    /// Deletes one key.
    case deletion
    /// Deletes a range of keys.
    case range
    /// Deletes the keys of a lease.
    case revocation
  }

  /// Index of the entry.
  package let index: UInt64
  /// The key and, of a put, the value.
  package let content: WrittenContent
  /// What the write depends on, besides users and alarms.
  package let condition: WriteCondition
  /// What it does.
  package let kind: Kind
  /// The lease that it gives its key, or that it revokes; 0 for none.
  package let lease: Int64

  /// Describes a write.
  package init(
    index: UInt64,
    content: WrittenContent,
    condition: WriteCondition,
    kind: Kind,
    lease: Int64
  ) {
    (self.index, self.content, self.condition) = (index, content, condition)
    (self.kind, self.lease) = (kind, lease)
  }

  /// Whether it takes effect, unless a user or an alarm forbids it; nil if that is not known.
  ///
  /// - Parameter revision: The `mod_revision` of its key before it; 0 if there is no such key.
  /// - Returns: The outcome.
  package func succeeds(at revision: Int64) -> Bool? {
    if let expected = condition.modRevision, expected != revision { return false }
    return condition == .unknown || condition == .branching || lease != 0 || kind == .update
      ? nil : true
  }

  /// Whether it depends on no row and no lease; no key has revision -1, so any comparison fails.
  package var isUnconditional: Bool { succeeds(at: -1) == true }

  /// Whether it deletes keys that it does not name.
  package var isWide: Bool { kind == .range || kind == .revocation }

  /// The `mod_revision` that it expects of its key; nil for none.
  package var expectedRevision: Int64? { condition.modRevision }
}
