internal import ByteCoding

/// The JSON value of `cluster/downgrade`, which contains the state of a downgrade.
///
/// > Source: formats.md §6.1; upstream `server/etcdserver/version/downgrade.go`.
package struct DowngradeRecord: Equatable, Sendable {
  /// Target version of the downgrade; empty if there is none.
  package var targetVersion: String
  /// Whether a downgrade is in progress.
  package var enabled: Bool

  /// Creates a record.
  package init(targetVersion: String, enabled: Bool) {
    self.targetVersion = targetVersion
    self.enabled = enabled
  }

  /// Parses the value of `cluster/downgrade`.
  package init(parsing bytes: RawSpan) throws(RecordError) {
    let reader = try RecordReader(parsing: bytes)
    targetVersion = try reader.string("target-version")
    enabled = try reader.bool("enabled") ?? false
  }

  /// The encoded record, byte for byte as etcd writes it.
  package var encoded: [UInt8] {
    var text = JSONWriter(escaping: .go)
    text.beginObject()
    text.key("target-version")
    text.string(targetVersion)
    text.key("enabled")
    text.bool(enabled)
    text.endObject()
    return text.bytes
  }
}
