/// Why the members of a cluster were not found.
///
/// > Source: wire.md §16, Discovery.
package enum DiscoveryError: Error, Equatable, Sendable {
  /// No DNS server gave a valid response for this name.
  case lookupFailed(String)
  /// DNS has no records for this name.
  case noRecords(String)

  /// One-line error message.
  package var message: String {
    switch self {
    case .lookupFailed(let name): "lookup \(name): no valid response from a DNS server"
    case .noRecords(let name): "lookup \(name): no such host"
    }
  }
}
