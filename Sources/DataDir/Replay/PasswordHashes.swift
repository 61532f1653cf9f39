internal import Applying
internal import ByteCoding
internal import Cryptography
internal import DataDirReading
internal import EtcdMessages
internal import ProtoWire
internal import SchemaFormat

/// Gives the users of a new database the hashes of the passwords that a WAL of 3.4 has as plain text.
///
/// bcrypt is slow, so a replay leaves these hashes empty. They stay so where libcrypt is missing.
struct PasswordHashes {
  /// etcd's default `--bcrypt-cost`.
  private static let cost = 10
  /// A hash with a higher cost is not checked: one damaged digit could make that take days.
  private static let checkedCostMax = 14

  /// The last password of each user.
  let passwords: [[UInt8]: PlainPassword]
  /// Consistent index of the database whose hashes the users already have.
  var hashedIndex: UInt64 = 0

  /// Replaces each hash that is missing, or is not that of the user's last password.
  ///
  /// - Returns: The users who are left without a hash.
  @discardableResult
  func fill(in buckets: inout [EtcdBucket: [StoredRow]]) -> [String] {
    guard !passwords.isEmpty else { return [] }
    let hasher: BcryptHasher?
    do { hasher = try BcryptHasher(cost: Self.cost) } catch { hasher = nil }
    var unhashed: [String] = []
    buckets[.authUsers] = buckets[.authUsers]?.map { row in
      guard let password = passwords[row.key], var user = AuthUser(ifValid: row.value),
        user.options?.noPassword != true, !isCurrent(user.password, for: password, hasher)
      else { return row }
      // A request id has the member, a time and a counter: unique, and the same in every run.
      let seed = Array("\(password.requestID) \(password.index)".utf8)
      // bcrypt of 3.4 ignores the rest of a long password.
      let bytes = Array(password.bytes.prefix(BcryptHasher.byteCountMax))
      user.password = hasher?.hash(of: bytes, salt: SHA256.hash(seed.rawSpan)) ?? []
      if user.password.isEmpty { unhashed.append(String(decoding: row.key, as: UTF8.self)) }
      return StoredRow(row.key, user.encoded(as: .gogo))
    }
    return unhashed
  }

  private func isCurrent(_ hash: [UInt8], for password: PlainPassword, _ hasher: BcryptHasher?)
    -> Bool
  {
    guard let cost = Self.cost(of: hash) else { return false }
    guard let hasher, cost <= Self.checkedCostMax, !password.bytes.contains(0) else {
      return password.index <= hashedIndex
    }
    return hasher.matches(hash, password: password.bytes)
  }

  /// Returns the bcrypt cost of a hash; nil if it is not one that etcd writes.
  private static func cost(of hash: [UInt8]) -> Int? {
    hash.starts(with: "$2a$".utf8)
      ? Int(String(decoding: hash.dropFirst(4).prefix(2), as: UTF8.self)) : nil
  }

  /// Returns whether a hash is that of the empty password; false if it cannot be checked.
  static func isOfEmptyPassword(_ hash: [UInt8]) -> Bool {
    guard cost(of: hash) ?? .max <= checkedCostMax else { return false }
    do { return try BcryptHasher(cost: cost).matches(hash, password: []) } catch { return false }
  }
}

/// Recognizes the users whose password a member of 3.4 has replaced by an empty one.
///
/// Since 3.5, an entry has only `hashedPassword`. 3.4 does not know that field, and hashes the
/// empty `password` instead. The results are cached, because bcrypt is slow.
final class EmptyPasswords {
  private var answers: [[UInt8]: Bool] = [:]

  /// Returns whether a stored user differs from the replayed one only by an empty password.
  func explain(_ stored: [UInt8], for replayed: [UInt8]) -> Bool {
    guard let user = AuthUser(ifValid: stored), var logged = AuthUser(ifValid: replayed) else {
      return false
    }
    logged.password = user.password
    guard user == logged else { return false }
    let answer = answers[user.password] ?? PasswordHashes.isOfEmptyPassword(user.password)
    answers[user.password] = answer
    return answer
  }
}
