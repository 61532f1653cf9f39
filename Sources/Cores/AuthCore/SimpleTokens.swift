internal import ProtoWire

/// Simple tokens with their users and deadlines, the same on every member.
///
/// Times are in nanoseconds of a monotonic clock.
///
/// > Source: wire.md §9; `server/auth/simple_token.go`, in etcd.
package struct SimpleTokens: Equatable, Sendable {
  private struct Token: Equatable {
    var user: [UInt8]
    var deadline: Int64
  }

  private var tokens: [[UInt8]: Token] = [:]
  /// Whether tokens are accepted; only while authentication is enabled.
  package private(set) var isEnabled = false

  /// Creates a disabled store without tokens.
  init() {}

  /// Number of tokens.
  package var count: Int { tokens.count }

  mutating func enable() { isEnabled = true }

  mutating func disable() {
    isEnabled = false
    tokens = [:]
  }

  /// Text of a token: letters chosen by the proposer, and the index of the entry.
  static func text(prefix: String, index: UInt64) -> String { "\(prefix).\(index)" }

  /// Adds a token, or extends its lifetime.
  mutating func assign(_ token: String, to user: String, now: Int64, ttl: Int64) {
    guard isEnabled else { return }
    let deadline = now.addingReportingOverflow(ttl)
    tokens[Array(token.utf8)] = Token(
      user: user.nameBytes,
      deadline: deadline.overflow ? .max : deadline.partialValue
    )
  }

  /// Returns the user of a token, and extends the token's lifetime.
  mutating func use(_ token: String, now: Int64, rules: AuthRules) -> String? {
    let key = Array(token.utf8)
    guard let found = tokens[key] else { return nil }
    assign(
      token,
      to: String(nameBytes: found.user),
      now: now,
      ttl: rules.tokenTTL
    )
    return String(nameBytes: found.user)
  }

  /// Removes expired tokens; upstream does this every second.
  package mutating func expire(now: Int64) {
    tokens = tokens.filter { $0.value.deadline >= now }
  }

  /// Removes all tokens of a user.
  mutating func invalidate(user: [UInt8]) { tokens = tokens.filter { $0.value.user != user } }

  /// Removes the tokens of all users that do not meet a condition.
  mutating func keepUsers(where isKept: ([UInt8]) -> Bool) {
    tokens = tokens.filter { isKept($0.value.user) }
  }

  /// Returns the raft index that created a token; nil if the text is not a valid token.
  package static func index(of token: String) -> UInt64? {
    let parts = token.split(separator: ".", omittingEmptySubsequences: false)
    guard parts.count == 2, parts[1].utf8.allSatisfy({ (0x30...0x39).contains($0) }) else {
      return nil
    }
    return UInt64(parts[1])
  }
}
