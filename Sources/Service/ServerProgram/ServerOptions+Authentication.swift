internal import AuthCore
internal import Cryptography

// Passwords and tokens.
//
// > Source: wire.md §9, §20; `server/auth/store.go`, `NewTokenProvider`, in etcd.
extension ServerOptions {
  func passwordHasher() throws(SettingsProblem) -> BcryptHasher {
    do throws(CryptographyError) {
      let cost = Int(settings[\.auth.bcryptCost])
      return try BcryptHasher(cost: (4...31).contains(cost) ? cost : 10)
    } catch {
      throw SettingsProblem(message: error.message)
    }
  }

  /// Tokens that are signed, for `--auth-token=jwt,…`; nil for simple ones or none.
  func signedTokens() throws(SettingsProblem) -> SignedTokens? {
    let parts = settings[\.auth.authToken]
    guard !parts.isEmpty, parts.first != "simple" else { return nil }
    guard parts.first == "jwt" else {
      throw SettingsProblem(message: "auth: invalid auth options")
    }
    var values: [String: String] = [:]
    for part in parts.dropFirst() {
      let pair = part.split(separator: "=", maxSplits: 1).map(String.init)
      guard pair.count == 2, ["pub-key", "priv-key", "sign-method", "ttl"].contains(pair[0]) else {
        throw SettingsProblem(message: "auth: invalid auth options")
      }
      values[pair[0]] = pair[1]
    }
    var ttl = SignedTokens.defaultTTLSeconds
    if let text = values["ttl"] {
      guard let time = GoValue.milliseconds(text) else {
        throw SettingsProblem(message: "auth: invalid auth options")
      }
      ttl = time / 1_000
    }
    func file(_ name: String) throws(SettingsProblem) -> (path: String, bytes: [UInt8])? {
      guard let path = values[name] else { return nil }
      return (path, try Program.file(path))
    }
    let (publicKey, privateKey) = (try file("pub-key"), try file("priv-key"))
    do throws(CryptographyError) {
      let signer = try KeySigner(
        method: values["sign-method"] ?? "",
        publicKey: publicKey,
        privateKey: privateKey
      )
      return SignedTokens(signer: signer, ttlSeconds: ttl)
    } catch {
      throw SettingsProblem(message: error.message)
    }
  }
}
