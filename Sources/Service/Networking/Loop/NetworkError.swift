/// Errors of connections, DNS lookups and TLS.
package enum NetworkError: Error, Equatable, Sendable {
  /// A shared library is not installed, or is too old; `package` is the Debian package to install.
  case missingLibrary(name: String, package: String)
  /// An invalid address.
  case invalidAddress(String)
  /// A host name cannot be resolved.
  case unknownHost(String, reason: String)
  /// A system call failed.
  case failed(operation: String, address: String, reason: String)
  /// The peer did not answer in time.
  case timedOut(operation: String)
  /// The peer closed the connection.
  case closed
  /// The peer reset a stream of HTTP/2 with this error code.
  case reset(code: UInt32)
  /// The peer violated the protocol.
  case invalidMessage(String)
  /// A TLS error, such as a certificate that one side refused.
  case tls(String)
  /// The request was canceled here.
  case cancelled
}

extension NetworkError: CustomStringConvertible {
  package var description: String {
    switch self {
    case .missingLibrary(let name, let package): "\(name) is missing: install \(package)"
    case .invalidAddress(let text): "invalid address \"\(text)\""
    case .unknownHost(let host, let reason): "lookup \(host): \(reason)"
    case .failed(let operation, let address, let reason): "\(operation) \(address): \(reason)"
    case .timedOut(let operation): "\(operation): i/o timeout"
    case .closed: "connection closed"
    case .reset(let code): "stream reset with error code \(code)"
    case .invalidMessage(let what): "malformed HTTP message: \(what)"
    case .tls(let reason): reason
    case .cancelled: "request canceled"
    }
  }
}
