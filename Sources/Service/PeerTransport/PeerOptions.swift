package import SchemaFormat

/// What a member needs to know to speak with the others.
package struct PeerOptions: Sendable {
  /// Id of the member.
  package var id: UInt64
  /// Id of the cluster.
  package var clusterID: UInt64
  /// The emulated release.
  package var release: SemanticVersion
  /// The URLs under which the others reach this member.
  package var urls: [String]
  /// Time limit for the next bytes from another member; at least 5 seconds are allowed.
  package var readMilliseconds = silenceMilliseconds

  /// Creates options.
  package init(id: UInt64, clusterID: UInt64, release: SemanticVersion, urls: [String]) {
    (self.id, self.clusterID, self.release, self.urls) = (id, clusterID, release, urls)
  }

  /// Time after which a stream that is silent counts as broken.
  ///
  /// > Source: wire.md §11.4, §11.5; `ConnReadTimeout`.
  static var silenceMilliseconds: Int64 { 5_000 }
  /// Time limit for the receiver of a snapshot to accept more bytes, and at the end to answer.
  ///
  /// While a snapshot is under way, its sender keeps all later entries in memory.
  static var snapshotMilliseconds: Int64 { 60_000 }
  /// Time before a broken stream is opened again.
  static var redialMilliseconds: Int64 { 100 }
  /// Bytes that may wait for a slow member; more messages are dropped.
  static var unsentByteCountMax: Int { 64 << 20 }
}

/// The headers by which members know each other.
///
/// > Source: wire.md §11.2.
enum PeerHeader {
  static let from = "x-server-from"
  static let to = "x-raft-to"
  static let version = "x-server-version"
  static let minimumClusterVersion = "x-min-cluster-version"
  static let cluster = "x-etcd-cluster-id"
  static let urls = "x-peerurls"
}

extension UInt64 {
  /// The number as etcd writes ids: hexadecimal, without leading zeros.
  var idText: String { String(self, radix: 16) }
}
