/// Why passwords cannot be hashed, or tokens signed.
package enum CryptographyError: Error, Equatable, Sendable {
  /// A shared library is not installed, or is too old; `package` is the Debian package to install.
  case missingLibrary(name: String, package: String)
  /// The signing method is unknown.
  case unknownMethod(String)
  /// The file contains no key for the method.
  case invalidKey(path: String)
  /// The public key does not belong to the private key.
  case keyMismatch

  /// One-line error message.
  package var message: String {
    switch self {
    case .missingLibrary(let name, let package): "\(name) is missing: install \(package)"
    case .unknownMethod(let name): "unknown signing method \"\(name)\""
    case .invalidKey(let path): "\(path) holds no key for this signing method"
    case .keyMismatch: "auth: public and private keys don't match"
    }
  }
}
