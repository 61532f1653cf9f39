package import ByteCoding
internal import Cryptography

/// Why an object is not decrypted, or a configuration not understood; no message has a key.
package struct EncryptionError: Error, Equatable, Sendable {
  /// The cause, in one line.
  package var message: String
}

/// The keys in the `EncryptionConfiguration` of an API server, old and new ones alike.
///
/// A value names its provider and its key: `k8s:enc:aescbc:v1:key1:`, then nonce and data.
///
/// > Source: `pkg/server/options/encryptionconfig/config.go`, in kubernetes/apiserver.
package struct EncryptionKeys: Sendable {
  private var keys: [(cipher: Cipher, prefix: [UInt8], secret: [UInt8])] = []

  /// Takes the keys of all resources and providers.
  ///
  /// - Throws: ``EncryptionError`` if the document is no such configuration, or a key is invalid.
  package init(_ document: JSONValue) throws(EncryptionError) {
    guard ["EncryptionConfiguration", "EncryptionConfig"].contains(document["kind"]?.stringValue),
      let resources = document["resources"]?.arrayValue
    else { throw EncryptionError(message: "no EncryptionConfiguration with `resources`") }
    for (place, resource) in resources.enumerated() {
      guard let providers = resource["providers"]?.arrayValue else {
        throw EncryptionError(message: "resources[\(place)] has no list `providers`")
      }
      for provider in providers.flatMap({ $0.objectValue ?? [JSONMember(name: "", value: $0)] })
      where provider.name != "identity" && provider.name != "kms" {
        try add(provider, of: "resources[\(place)]")
      }
    }
  }

  private mutating func add(_ provider: JSONMember, of place: String) throws(EncryptionError) {
    guard let cipher = Cipher(rawValue: provider.name), let all = provider.value["keys"]?.arrayValue
    else {
      throw EncryptionError(message: "\(place) has a provider that is unknown, or has no keys")
    }
    for (number, key) in all.enumerated() {
      let text = key["secret"]?.stringValue?.filter { !$0.isWhitespace }
      guard let name = key["name"].flatMap({ $0.stringValue ?? $0.int64Value.map { String($0) } }),
        let secret = text.flatMap(Base64.decode), cipher.keyByteCounts.contains(secret.count)
      else {
        let sizes = cipher.keyByteCounts.map { String($0) }.joined(separator: ", ")
        throw EncryptionError(
          message:
            "\(place), \(cipher) keys[\(number)]: expected a name, and a secret in base64 of "
            + "\(sizes) bytes"
        )
      }
      keys.append((cipher, Array("k8s:enc:\(cipher):v1:\(name):".utf8), secret))
    }
  }

  /// Returns the plain form of a value; one that is not encrypted stays as it is.
  ///
  /// - Parameters:
  ///   - value: The stored value.
  ///   - key: Its key in etcd, which `aesgcm` authenticates.
  /// - Returns: The plain value.
  /// - Throws: ``EncryptionError`` unless a key turns it into an object.
  package func decrypt(_ value: [UInt8], of key: [UInt8]) throws(EncryptionError) -> [UInt8] {
    guard let provider = StoredObject.provider(of: value.rawSpan) else { return value }
    let words = value.prefix(256).split(separator: UInt8(ascii: ":"), maxSplits: 5)
    let name =
      "\(printable(Array(provider.utf8))) key \(printable(Array(words.dropFirst(4).first ?? [])))"
    guard provider != "kms" else {
      throw EncryptionError(message: "encrypted by a KMS plugin, whose keys no file has")
    }
    let named = keys.filter { value.starts(with: $0.prefix) }
    for (cipher, prefix, secret) in named {
      if let missing = cipher.missing {
        throw EncryptionError(message: "\(cipher) needs \(missing)")
      }
      // CBC authenticates nothing, so only the form of the result tells a wrong key.
      guard let plain = cipher.open(Array(value[prefix.count...]), key: secret, context: key),
        StoredObject.json(in: plain) != nil
      else { continue }
      return plain
    }
    throw EncryptionError(
      message: named.isEmpty
        ? "encrypted by \(name), which the configuration lacks"
        : "\(name) does not decrypt it: the key is wrong, or the value is damaged"
    )
  }
}
