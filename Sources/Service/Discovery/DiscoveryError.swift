package import ClusterState

/// Why the members of a cluster were not found.
///
/// > Source: wire.md §16, Discovery.
package enum DiscoveryError: Error, Equatable, Sendable {
  /// No DNS server gave a valid response for this name.
  case lookupFailed(String)
  /// DNS has no records for this name.
  case noRecords(String)
  /// No record leads to a peer URL of the member with this name.
  case notInRecords(String)
  /// The discovery service did not answer, for this reason; a later attempt may succeed.
  case unavailable(String)
  /// The discovery service cannot be used with these settings, for this reason.
  case refused(String)
  /// The URL does not lead to a discovery service.
  case badEndpoint
  /// The service has no size for the cluster.
  case sizeNotFound
  /// The size is not a positive number.
  case badSize
  /// Enough other members have registered earlier.
  case clusterIsFull
  /// A member with the same peer URLs has registered before.
  case duplicateID
  /// Two members have the same name.
  case duplicateName
  /// The names or URLs that were found are not valid.
  case invalidCluster(InitialClusterError)

  /// One-line error message.
  package var message: String {
    switch self {
    case .lookupFailed(let name): "lookup \(name): no valid response from a DNS server"
    case .noRecords(let name): "lookup \(name): no such host"
    case .notInRecords(let name): "cannot find local etcd member \"\(name)\" in SRV records"
    case .unavailable(let reason), .refused(let reason): "discovery: \(reason)"
    case .badEndpoint: "discovery: bad discovery endpoint"
    case .sizeNotFound: "discovery: size key not found"
    case .badSize: "discovery: size key is bad"
    case .clusterIsFull: "discovery: cluster is full"
    case .duplicateID: "discovery: found duplicate id"
    case .duplicateName: "discovery: found duplicate name"
    case .invalidCluster(let error): "discovery: \(error.message)"
    }
  }
}
