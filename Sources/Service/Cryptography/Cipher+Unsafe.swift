internal import CLibraries

/// The ciphers with which Kubernetes encrypts objects at rest; each puts its nonce before the data.
///
/// > Source: `pkg/storage/value/encrypt/aes` and `secretbox`, in kubernetes/apiserver.
package enum Cipher: String, CaseIterable, Sendable {
  /// AES in CBC mode with PKCS #7 padding; it does not authenticate.
  case aescbc
  /// AES in GCM mode.
  case aesgcm
  /// XSalsa20 and Poly1305.
  case secretbox

  private static let missingForAES = unsafe open_aes().map { unsafe String(cString: $0) }
  private static let missingForSodium = unsafe open_sodium().map { unsafe String(cString: $0) }

  /// The library or function that is not installed; nil if the cipher can be used.
  package var missing: String? { self == .secretbox ? Self.missingForSodium : Self.missingForAES }

  /// Sizes that a key can have.
  package var keyByteCounts: [Int] { self == .secretbox ? [32] : [16, 24, 32] }

  private var nonceByteCount: Int {
    switch self {
    case .aescbc: 16
    case .aesgcm: 12
    case .secretbox: 24
    }
  }

  /// Decrypts a nonce and the data after it.
  ///
  /// - Parameters:
  ///   - sealed: Nonce and data.
  ///   - key: The key.
  ///   - context: What `aesgcm` authenticates besides the data.
  /// - Returns: The plain bytes; nil if the key is wrong or the data is damaged. With `aescbc`,
  ///   about one wrong key in 256 gives other bytes instead.
  /// - Precondition: Nothing is ``missing``, and the key has one of the sizes.
  package func open(_ sealed: [UInt8], key: [UInt8], context: [UInt8]) -> [UInt8]? {
    precondition(missing == nil && keyByteCounts.contains(key.count), "\(self) cannot be used")
    guard sealed.count >= nonceByteCount + 16, sealed.count < Int32.max / 2 else { return nil }
    let (nonce, data) = (Array(sealed[..<nonceByteCount]), Array(sealed[nonceByteCount...]))
    guard self == .secretbox else { return openAES(data, nonce, key, context) }
    var plain = [UInt8](repeating: 0, count: data.count)
    let status = unsafe crypto_secretbox_open_easy(&plain, data, UInt64(data.count), nonce, key)
    return status == 0 ? Array(plain.dropLast(16)) : nil
  }

  private func openAES(
    _ data: [UInt8],
    _ nonce: [UInt8],
    _ key: [UInt8],
    _ context: [UInt8]
  ) -> [UInt8]? {
    let name = "aes-\(key.count * 8)-\(self == .aesgcm ? "gcm" : "cbc")"
    guard let cipher = unsafe EVP_get_cipherbyname(name), let state = unsafe EVP_CIPHER_CTX_new()
    else { return nil }
    defer { unsafe EVP_CIPHER_CTX_free(state) }
    guard unsafe EVP_DecryptInit_ex(state, cipher, nil, key, nonce) == 1 else { return nil }
    var (count, lastCount, dataCount) = (Int32(0), Int32(0), Int32(data.count))
    if self == .aesgcm {
      var tag = Array(data.suffix(16))
      dataCount -= 16
      guard unsafe EVP_CIPHER_CTX_ctrl(state, EVP_CTRL_AEAD_SET_TAG, 16, &tag) == 1,
        unsafe EVP_DecryptUpdate(state, nil, &count, context, Int32(context.count)) == 1
      else { return nil }
    }
    var plain = [UInt8](repeating: 0, count: data.count + 16)
    var last = [UInt8](repeating: 0, count: 16)
    guard unsafe EVP_DecryptUpdate(state, &plain, &count, data, dataCount) == 1,
      unsafe EVP_DecryptFinal_ex(state, &last, &lastCount) == 1
    else { return nil }
    return Array(plain[..<Int(count)] + last[..<Int(lastCount)])
  }
}
