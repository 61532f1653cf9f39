package import ClusterState
internal import Networking
internal import SchemaFormat

/// A member without a log, which looks for the other members of its cluster.
///
/// > Source: wire.md §16, Discovery; features.md SRV-4.
package struct NewMember: Sendable {
  let name: String
  let peerURLs: [String]
  /// The token from which the ids are computed.
  let token: String

  /// Describes a member by its name, its advertised peer URLs and the token of its cluster.
  package init(name: String, peerURLs: [String], token: String) {
    (self.name, self.peerURLs, self.token) = (name, peerURLs, token)
  }

  /// The member id in hexadecimal.
  var id: String { String(ClusterIDs.member(peerURLs: peerURLs, token: token), radix: 16) }

  /// What the member registers: its part of `--initial-cluster`.
  var registration: String { peerURLs.map { "\(name)=\($0)" }.joined(separator: ",") }

  /// Returns the cluster that DNS records describe; blocks while it looks up their hosts.
  ///
  /// The member finds itself by its IP address and port. The others get numbers as names, until
  /// they publish their own.
  ///
  /// > Deviation: etcd leaves out a host without an address, and so may found another cluster than
  /// > the member that starts later.
  package func cluster(in records: [SRVRecord]) throws(DiscoveryError) -> InitialCluster {
    let own = peerURLs.compactMap(ServerAddress.init(url:)).flatMap { address in
      address.resolvedPlaces().map { ServerAddress($0, isSecure: address.isSecure) }
    }
    var numbers = (0...).lazy.map { "\($0)" }.filter { $0 != name }.makeIterator()
    var parts: [String] = []
    for record in records {
      let places = ServerAddress(.host(record.host, port: record.port)).resolvedPlaces()
      let matches = own.filter { places.contains($0.place) }
      if matches.isEmpty, let number = numbers.next() {
        parts.append("\(number)=\(record.url)")
      } else if matches.contains(where: { $0.isSecure == record.isSecure }) {
        parts.append("\(name)=\(record.url)")
      }
    }
    guard parts.contains(where: { $0.hasPrefix(name + "=") }) else { throw .notInRecords(name) }
    return try cluster(of: parts)
  }

  /// Returns the cluster of the members that registered first; nil while some are missing.
  func cluster(in registry: Registry) throws(DiscoveryError) -> InitialCluster? {
    guard let size = Int(registry.size), size > 0 else { throw .badSize }
    let founders = registry.members.sorted { $0.created < $1.created }.prefix(size)
    guard founders.count == size else { return nil }
    guard founders.map(\.id).contains(id) else { throw .clusterIsFull }
    let cluster = try cluster(of: founders.map(\.value))
    guard cluster.members.count == size else { throw .duplicateName }
    return cluster
  }

  private func cluster(of parts: [String]) throws(DiscoveryError) -> InitialCluster {
    do { return try InitialCluster(parsing: parts.joined(separator: ","), token: token) } catch {
      throw .invalidCluster(error)
    }
  }
}

extension ServerAddress {
  /// Parses a URL; nil if it is not valid.
  init?(url: String) {
    do { try self.init(parsing: url) } catch { return nil }
  }
}
