/// A DNS record that names one server of a service.
///
/// > Source: RFC 2782; wire.md §16, Discovery.
package struct SRVRecord: Equatable, Sendable {
  /// Host name, without the final dot.
  package var host: String
  /// TCP port.
  package var port: UInt16
  /// Clients use the servers with the lowest number that they can reach.
  package var priority: UInt16 = 0
  /// Share of the clients, among servers of equal priority.
  package var weight: UInt16 = 0
  /// Whether the record belongs to the `-ssl` form of its service.
  package var isSecure = false

  /// Host and port, as in `m1.example.com:2379`.
  package var authority: String { "\(host):\(port)" }

  /// The URL of the server.
  package var url: String { (isSecure ? "https://" : "http://") + authority }

  /// Looks up the servers of an etcd service, first those with TLS; blocks.
  ///
  /// - Parameters:
  ///   - service: `etcd-client` or `etcd-server`.
  ///   - name: Value of `--discovery-srv-name`; may be empty.
  ///   - domain: Value of `--discovery-srv`.
  ///   - lookUp: Returns the records of a service in a domain.
  /// - Returns: At least one record.
  /// - Throws: ``DiscoveryError`` if neither form of the service has a record.
  package static func servers(
    of service: String,
    name: String,
    domain: String,
    lookUp: (String, String) throws(DiscoveryError) -> [Self] = Self.lookUp
  ) throws(DiscoveryError) -> [Self] {
    let suffix = name.isEmpty ? "" : "-" + name
    var failure = DiscoveryError.noRecords("_\(service)\(suffix)._tcp.\(domain)")
    var found: [Self] = []
    for isSecure in [true, false] {
      do throws(DiscoveryError) {
        for var record in try lookUp(service + (isSecure ? "-ssl" : "") + suffix, domain) {
          record.isSecure = isSecure
          found.append(record)
        }
      } catch {
        failure = error
      }
    }
    guard !found.isEmpty else { throw failure }
    return found
  }

  /// Returns the SRV records of a DNS response by priority and weight; nil if it is malformed.
  ///
  /// > Source: RFC 1035 §4.1.
  static func records(in response: [UInt8]) -> [Self]? {
    var reader = DNSReader(bytes: response, offset: 4)
    guard let questionCount = reader.word(), let answerCount = reader.word(), reader.skip(4) else {
      return nil
    }
    for _ in 0..<questionCount {
      guard reader.name() != nil, reader.skip(4) else { return nil }
    }
    var records: [Self] = []
    for _ in 0..<answerCount {
      guard reader.name() != nil, let type = reader.word(), reader.skip(6),
        let byteCount = reader.word()
      else { return nil }
      var data = reader
      guard reader.skip(Int(byteCount)) else { return nil }
      guard type == recordType else { continue }
      guard let priority = data.word(), let weight = data.word(), let port = data.word(),
        let host = data.name(), data.offset == reader.offset
      else { return nil }
      // The host `.` says that the service is not available.
      if host.isEmpty { continue }
      records.append(Self(host: host, port: port, priority: priority, weight: weight))
    }
    return records.sorted {
      ($0.priority, $1.weight, $0.host, $0.port) < ($1.priority, $0.weight, $1.host, $1.port)
    }
  }

  private static var recordType: UInt16 { 33 }
}

/// Reads the fields of a DNS message; each method fails at the end of the bytes.
private struct DNSReader {
  let bytes: [UInt8]
  var offset: Int

  mutating func skip(_ count: Int) -> Bool {
    offset += count
    return offset <= bytes.count
  }

  mutating func word() -> UInt16? {
    skip(2) ? UInt16(bytes[offset - 2]) << 8 | UInt16(bytes[offset - 1]) : nil
  }

  /// Reads a name: labels, the last of which may be a pointer to more labels.
  mutating func name() -> String? {
    var labels: [String] = []
    var afterPointer: Int?
    // The limit also ends a cycle of pointers.
    for _ in 0..<Self.labelCountMax {
      guard offset < bytes.count else { return nil }
      let count = Int(bytes[offset])
      if count == 0 {
        offset = afterPointer ?? offset + 1
        return labels.joined(separator: ".")
      } else if count >= 0xc0 {
        guard let pointer = word() else { return nil }
        afterPointer = afterPointer ?? offset
        offset = Int(pointer & 0x3fff)
      } else {
        guard count < 64, skip(1 + count) else { return nil }
        let label = String(decoding: bytes[(offset - count)..<offset], as: UTF8.self)
        guard label.allSatisfy({ $0.isASCII && ($0.isLetter || $0.isNumber || "-_".contains($0)) })
        else { return nil }
        labels.append(label)
      }
    }
    return nil
  }

  private static var labelCountMax: Int { 128 }
}
