internal import PropertyTesting

/// Which requests the clients of a cluster send.
package enum Traffic: Sendable {
  /// Each request writes one key, each value is unique, and auth is off.
  case plain
  /// The same, plus a random set of features.
  case varied

  /// Something that makes it harder to tell what an entry did.
  enum Feature: CaseIterable {
    /// Auth is switched on and off, and some requests are denied.
    case auth
    /// Range deletions, transactions with several writes or two branches, and shared leases.
    case multipleKeys
    /// Keys are written again with the same value, as heartbeats are.
    case repeatedValues
    /// The leader is killed and restarted.
    case restarts
  }

  /// Draws the features of one case.
  func features(_ choices: Choices) -> [Feature] {
    guard self == .varied else { return [] }
    let first = choices.element(of: Feature.allCases)
    let features = Feature.allCases.filter { $0 == first || choices.chance(1, in: 3) }
    choices.note("traffic: \(features.map { "\($0)" })")
    return features
  }

  /// Returns a law whose statement names this traffic.
  func law(
    _ statement: String,
    cases: Int,
    reaching: [String] = [],
    _ body: @escaping @Sendable (Choices) throws -> Void
  )
    -> Law
  {
    Law(
      statement + (self == .varied ? ", with varied traffic" : ""),
      cases: cases,
      reaching: reaching,
      body
    )
  }
}
