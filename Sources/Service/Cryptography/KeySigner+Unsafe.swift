internal import AuthCore
internal import CLibraries
internal import Synchronization

/// Signs tokens with a key, or checks signatures with a public key alone.
///
/// > Source: wire.md §9; RFC 7518 §3; `server/auth/options.go`, in etcd.
@safe package final class KeySigner: TokenSigner, Sendable {
  /// A family of methods.
  private enum Family: String {
    case hmac = "HS", rsa = "RS", rsaPSS = "PS", ecdsa = "ES", edDSA = "Ed"
  }

  package let method: String
  private let family: Family
  /// Name of the digest; nil for EdDSA, which has its own.
  private let digest: String?
  private let keys: Mutex<Keys>

  /// Keys of OpenSSL; HMAC methods have the same secret in both.
  @safe private struct Keys {
    var publicKey: OpaquePointer
    var privateKey: OpaquePointer?
  }

  /// Reads the keys.
  ///
  /// - Parameters:
  ///   - method: For example `RS256`.
  ///   - publicKey: Contents and path of a file with the public key or a certificate; nil for a
  ///     method with one secret.
  ///   - privateKey: Contents and path of a file with the private key, or with the secret; nil if
  ///     this member only checks tokens.
  /// - Throws: ``CryptographyError``
  package init(
    method: String,
    publicKey: (path: String, bytes: [UInt8])?,
    privateKey: (path: String, bytes: [UInt8])?
  ) throws(CryptographyError) {
    if let missing = Self.missing { throw .missingLibrary(name: missing, package: "libssl3") }
    guard let family = Family(rawValue: String(method.prefix(2))),
      family == .edDSA ? method == "EdDSA" : ["256", "384", "512"].contains(method.dropFirst(2))
    else { throw .unknownMethod(method) }
    self.method = method
    self.family = family
    digest = family == .edDSA ? nil : "SHA" + method.dropFirst(2)
    if family == .hmac {
      guard let secret = privateKey, !secret.bytes.isEmpty,
        let key = unsafe EVP_PKEY_new_raw_private_key(
          EVP_PKEY_HMAC,
          nil,
          secret.bytes,
          secret.bytes.count
        )
      else { throw .invalidKey(path: privateKey?.path ?? "priv-key") }
      keys = unsafe Mutex(Keys(publicKey: key, privateKey: key))
      return
    }
    guard let privateKey else {
      guard let publicKey, let key = unsafe Self.publicKey(in: publicKey.bytes) else {
        throw .invalidKey(path: publicKey?.path ?? "pub-key")
      }
      keys = unsafe Mutex(Keys(publicKey: key, privateKey: nil))
      return
    }
    let own = unsafe Self.read(privateKey.bytes) {
      unsafe PEM_read_bio_PrivateKey($0, nil, nil, nil)
    }
    guard let own = unsafe own else { throw .invalidKey(path: privateKey.path) }
    if let publicKey {
      let given = unsafe Self.publicKey(in: publicKey.bytes)
      let isSame = unsafe given.map { unsafe EVP_PKEY_eq($0, own) == 1 }
      if let given = unsafe given { unsafe EVP_PKEY_free(given) }
      guard isSame == true else {
        unsafe EVP_PKEY_free(own)
        throw isSame == nil ? .invalidKey(path: publicKey.path) : .keyMismatch
      }
    }
    // A private key has its public key.
    keys = unsafe Mutex(Keys(publicKey: own, privateKey: own))
  }

  deinit {
    keys.withLock { keys in
      if let own = unsafe keys.privateKey, unsafe own != keys.publicKey {
        unsafe EVP_PKEY_free(own)
      }
      unsafe EVP_PKEY_free(keys.publicKey)
    }
  }

  /// The missing library or function; nil if the library can be used.
  private static let missing = unsafe open_signing().map { unsafe String(cString: $0) }

  private static func publicKey(in file: [UInt8]) -> OpaquePointer? {
    if let key = unsafe read(file, { unsafe PEM_read_bio_PUBKEY($0, nil, nil, nil) }) {
      return unsafe key
    }
    let certificate = unsafe read(file) { unsafe PEM_read_bio_X509($0, nil, nil, nil) }
    guard let certificate = unsafe certificate else { return nil }
    defer { unsafe X509_free(certificate) }
    return unsafe X509_get_pubkey(certificate)
  }

  private static func read(
    _ file: [UInt8],
    _ parse: (OpaquePointer) -> OpaquePointer?
  ) -> OpaquePointer? {
    guard let bio = unsafe BIO_new_mem_buf(file, Int32(clamping: file.count)) else { return nil }
    defer { unsafe BIO_free(bio) }
    return unsafe parse(bio)
  }

  // MARK: TokenSigner

  package func signature(of text: [UInt8]) -> [UInt8]? {
    keys.withLock { unsafe signature(of: text, $0.privateKey) }
  }

  private func signature(of text: [UInt8], _ key: OpaquePointer?) -> [UInt8]? {
    guard let key = unsafe key, let context = unsafe EVP_MD_CTX_new() else { return nil }
    defer { unsafe EVP_MD_CTX_free(context) }
    var options: OpaquePointer?
    guard unsafe EVP_DigestSignInit_ex(context, &options, digest, nil, nil, key, nil) == 1,
      unsafe setPadding(options)
    else { return nil }
    var count = 0
    guard unsafe EVP_DigestSign(context, nil, &count, text, text.count) == 1 else { return nil }
    var signature = [UInt8](repeating: 0, count: count)
    guard unsafe EVP_DigestSign(context, &signature, &count, text, text.count) == 1 else {
      return nil
    }
    signature.removeLast(signature.count - count)
    return family == .ecdsa ? ECDSASignature(der: signature)?.joined(numberByteCount) : signature
  }

  package func matches(_ signature: [UInt8], _ text: [UInt8]) -> Bool {
    if family == .hmac {
      return self.signature(of: text)?.isEqualInConstantTime(to: signature) ?? false
    }
    var signature = signature
    if family == .ecdsa {
      guard signature.count == 2 * numberByteCount else { return false }
      signature = ECDSASignature(joined: signature).der
    }
    return keys.withLock { unsafe matches(signature, text, $0.publicKey) }
  }

  private func matches(_ signature: [UInt8], _ text: [UInt8], _ publicKey: OpaquePointer) -> Bool {
    guard let context = unsafe EVP_MD_CTX_new() else { return false }
    defer { unsafe EVP_MD_CTX_free(context) }
    var options: OpaquePointer?
    return unsafe EVP_DigestVerifyInit_ex(context, &options, digest, nil, nil, publicKey, nil) == 1
      && setPadding(options)
      && EVP_DigestVerify(context, signature, signature.count, text, text.count) == 1
  }

  private func setPadding(_ options: OpaquePointer?) -> Bool {
    guard family == .rsaPSS else { return true }
    guard let options = unsafe options else { return false }
    return unsafe EVP_PKEY_CTX_set_rsa_padding(options, RSA_PKCS1_PSS_PADDING) == 1
      && EVP_PKEY_CTX_set_rsa_pss_saltlen(options, RSA_PSS_SALTLEN_DIGEST) == 1
  }

  /// Size of each of the two numbers of an ECDSA signature.
  private var numberByteCount: Int {
    switch method {
    case "ES256": 32
    case "ES384": 48
    default: 66
    }
  }
}
