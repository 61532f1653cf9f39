internal import Applying

/// The outcomes that one replay gives to the entries in doubt.
///
/// Releases, flags and restarts hold for long stretches of a log. So an outcome also holds for the
/// later doubts of its kind, until the next assumption.
struct Assumptions: Hashable, Sendable {
  /// Where an outcome begins to hold.
  private struct Start: Hashable {
    var kind: Doubt.Kind
    var index: UInt64
  }

  private var outcomes: [Start: Int] = [:]

  /// The outcome that begins to hold with a doubt; nil if that of the doubt before holds on.
  subscript(doubt: Doubt) -> Int? {
    get { outcomes[Start(kind: doubt.kind, index: doubt.index)] }
    set { outcomes[Start(kind: doubt.kind, index: doubt.index)] = newValue }
  }

  /// Returns the outcome that holds for each kind of doubt after an entry.
  func outcomes(after index: UInt64) -> [Doubt.Kind: Int] {
    let earlier = outcomes.filter { $0.key.index <= index }.sorted { $0.key.index < $1.key.index }
    return Dictionary(earlier.map { ($0.key.kind, $0.value) }) { $1 }
  }

  /// The same assumptions, except that refused transactions write nothing.
  var withoutDroppedRanges: Assumptions {
    var rest = self
    rest.outcomes = outcomes.filter { !$0.key.kind.isDroppedRange }
    return rest
  }
}

/// A doubt, and the outcome that a replay gave it.
struct Decision: Hashable, Sendable {
  var doubt: Doubt
  var outcome: Int
}

extension Doubt.Kind {
  /// Whether the other outcome is etcd's bug with refused transactions.
  var isDroppedRange: Bool { if case .droppedRange = self { true } else { false } }
}
