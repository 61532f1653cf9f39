internal import ByteCoding

/// Computes the ids of members and clusters, which follow from URLs and names.
///
/// > Source: formats.md §9.6; `server/etcdserver/api/membership/member.go`, `computeMemberID`;
/// > `cluster.go`, `genID`, in etcd.
package enum ClusterIDs {
  /// Id of an initial member, from its peer URLs and the cluster's token.
  package static func member(peerURLs: [String], token: String) -> UInt64 {
    id(sorted(peerURLs) + Array(token.utf8))
  }

  /// Id of a member that is added later, from its peer URLs and the time of the request.
  package static func member(peerURLs: [String], addedAtSeconds seconds: Int64) -> UInt64 {
    id(sorted(peerURLs) + Array(String(seconds).utf8))
  }

  /// Id of a cluster, from its initial members; later members do not change it.
  package static func cluster(members: [UInt64]) -> UInt64 {
    id(members.sorted().flatMap(\.bigEndianBytes))
  }

  private static func sorted(_ urls: [String]) -> [UInt8] {
    urls.map { Array($0.utf8) }.sorted { $0.lexicographicallyPrecedes($1) }.flatMap { $0 }
  }

  private static func id(_ bytes: [UInt8]) -> UInt64 {
    SHA1.digest(bytes).rawSpan.bigEndian(at: 0)
  }
}
