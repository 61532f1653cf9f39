internal import CResolver

extension SRVRecord {
  /// Looks up the servers of `_service._tcp.domain` with the system's resolver; blocks.
  ///
  /// - Returns: The records, the preferred one first; none if DNS does not know the service.
  /// - Throws: ``DiscoveryError/lookupFailed(_:)``
  package static func lookUp(service: String, domain: String) throws(DiscoveryError) -> [Self] {
    let name = "_\(service)._tcp.\(domain)"
    var response = [UInt8](repeating: 0, count: Int(UInt16.max))
    let byteCount = unsafe resolver_find_services(name, &response, Int32(UInt16.max))
    if byteCount == 0 { return [] }
    guard byteCount > 0, let records = records(in: Array(response.prefix(Int(byteCount)))) else {
      throw .lookupFailed(name)
    }
    return records
  }
}
