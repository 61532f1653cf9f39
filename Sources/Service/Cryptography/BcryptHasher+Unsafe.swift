internal import AuthCore
internal import CLibraries

/// Hashes passwords with bcrypt, as etcd does.
///
/// > Source: wire.md §9; `golang.org/x/crypto/bcrypt`.
package struct BcryptHasher: PasswordHasher, Sendable {
  /// Longest password; bcrypt ignores what comes after it, so longer ones are refused.
  package static let byteCountMax = 72

  /// The cost factor: bcrypt runs 2 to the power of `cost` rounds.
  private let cost: Int

  /// Opens the library.
  ///
  /// - Parameter cost: The cost factor, from 4 to 31; each step doubles the time. 10 takes 45 ms.
  /// - Throws: ``CryptographyError/missingLibrary(name:package:)``
  package init(cost: Int) throws(CryptographyError) {
    if let missing = Self.missing {
      throw .missingLibrary(name: missing, package: "libcrypt1")
    }
    self.cost = min(max(cost, 4), 31)
  }

  /// The missing library or function; nil if the library can be used.
  private static let missing = unsafe open_crypt().map { unsafe String(cString: $0) }

  package func hash(of password: [UInt8]) -> [UInt8]? { hash(of: password, salt: nil) }

  /// Hashes a password with the first 16 bytes of a salt, or else a random one; nil if that fails.
  package func hash(of password: [UInt8], salt: [UInt8]?) -> [UInt8]? {
    guard password.count <= Self.byteCountMax else { return nil }
    var setting = [CChar](repeating: 0, count: Int(CRYPT_GENSALT_OUTPUT_SIZE))
    // Without random bytes, the library takes those of the system.
    let random = salt?.map { CChar(bitPattern: $0) }
    let counts = (Int32(random?.count ?? 0), Int32(setting.count))
    guard unsafe crypt_gensalt_rn("$2a$", UInt(cost), random, counts.0, &setting, counts.1) != nil
    else { return nil }
    return Self.crypt(password, setting)
  }

  package func matches(_ hash: [UInt8], password: [UInt8]) -> Bool {
    guard !hash.isEmpty, !hash.contains(0), !password.contains(0) else { return false }
    let setting = hash.map { CChar(bitPattern: $0) } + [0]
    let found = Self.crypt(Array(password.prefix(Self.byteCountMax)), setting)
    return found?.isEqualInConstantTime(to: hash) ?? false
  }

  private static func crypt(_ password: [UInt8], _ setting: [CChar]) -> [UInt8]? {
    guard !password.contains(0) else { return nil }
    let password = password.map { CChar(bitPattern: $0) } + [0]
    var scratch = [UInt8](repeating: 0, count: Int(CRYPT_DATA_SIZE))
    return unsafe scratch.withUnsafeMutableBytes { scratch in
      guard let memory = scratch.baseAddress else { return nil }
      let hash = unsafe crypt_rn(password, setting, memory, Int32(scratch.count))
      return unsafe hash.map { unsafe Array(String(cString: $0).utf8) }
    }
  }
}
