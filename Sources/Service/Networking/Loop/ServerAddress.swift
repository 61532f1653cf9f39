/// The address of a server.
///
/// Written as `http://host:port` or `https://host:port`, or for a Unix socket `unix://path` or
/// `unixs://path`. A Unix path is relative to the working folder unless it starts with a slash:
/// `unix://localhost:20000` is a file named `localhost:20000`.
package struct ServerAddress: Hashable, Sendable {
  /// A host with a port, or a file.
  package enum Place: Hashable, Sendable {
    /// A name or an IP address without brackets. Port 0 asks the system for a free one.
    case host(String, port: UInt16)
    /// The path of a Unix socket.
    case path(String)
  }

  /// Where the socket is.
  package var place: Place
  /// Whether the connection uses TLS.
  package var isSecure: Bool

  /// Creates an address.
  package init(_ place: Place, isSecure: Bool = false) {
    self.place = place
    self.isSecure = isSecure
  }

  /// Parses a URL; what follows the port is ignored.
  ///
  /// - Throws: ``NetworkError/invalidAddress(_:)`` without a known scheme, a host or a valid port.
  package init(parsing url: String) throws(NetworkError) {
    guard let (scheme, rest) = url.halves(around: "://"), !rest.isEmpty else {
      throw .invalidAddress(url)
    }
    switch scheme {
    case "unix", "unixs": self.init(.path(rest), isSecure: scheme == "unixs")
    case "http", "https":
      let authority = rest.prefix { $0 != "/" && $0 != "?" }
      let isSecure = scheme == "https"
      guard let place = Self.place(in: authority, defaultPort: isSecure ? 443 : 80) else {
        throw .invalidAddress(url)
      }
      self.init(place, isSecure: isSecure)
    default: throw .invalidAddress(url)
    }
  }

  /// Parses a URL, or `host:port`, for which `isSecure` tells whether it uses TLS.
  ///
  /// - Throws: ``NetworkError/invalidAddress(_:)``
  package init(endpoint: String, isSecure: Bool) throws(NetworkError) {
    if endpoint.contains("://") {
      try self.init(parsing: endpoint)
    } else if let place = Self.place(in: endpoint[...], defaultPort: nil) {
      self.init(place, isSecure: isSecure)
    } else {
      throw .invalidAddress(endpoint)
    }
  }

  /// The host in text such as `host:port`, without the brackets around an IP address of version 6.
  static func host(in authority: String) -> String {
    if case .host(let host, _)? = place(in: authority[...], defaultPort: 0) { return host }
    return authority
  }

  private static func place(in authority: Substring, defaultPort: UInt16?) -> Place? {
    var host = authority
    var port: UInt16? = defaultPort
    // An address of IP version 6 is in brackets, since it has colons itself.
    if let colon = authority.lastIndex(of: ":"), !authority[colon...].contains("]") {
      host = authority[..<colon]
      port = UInt16(authority[colon...].dropFirst())
    }
    if host.first == "[", host.last == "]" { host = host.dropFirst().dropLast() }
    guard let port, !host.isEmpty, !host.contains(where: { "[]@ ".contains($0) }) else {
      return nil
    }
    return .host(String(host), port: port)
  }

  /// Looks up the IP addresses of the host, and blocks; returns none if the host is unknown.
  package func resolvedPlaces() -> [Place] {
    guard case .host(let host, let port) = place else { return [place] }
    guard case .success(let found) = SocketAddress.lookUp(host, port: port) else { return [] }
    return found.map(\.place)
  }

  /// Host and port as in a URL or a `host` field.
  package var authority: String {
    switch place {
    case .host(let host, let port): host.contains(":") ? "[\(host)]:\(port)" : "\(host):\(port)"
    case .path(let path): path
    }
  }
}

extension ServerAddress: CustomStringConvertible {
  package var description: String {
    switch place {
    case .host: (isSecure ? "https://" : "http://") + authority
    case .path: (isSecure ? "unixs://" : "unix://") + authority
    }
  }
}

extension StringProtocol {
  /// Splits the text around the first occurrence of a separator; nil if there is none.
  func halves(around separator: String) -> (String, String)? {
    guard let range = firstRange(of: separator) else { return nil }
    return (String(self[..<range.lowerBound]), String(self[range.upperBound...]))
  }
}
