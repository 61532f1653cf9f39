package import ByteCoding

/// What a repair would do, as far as a report says it.
package struct RepairProspect: Sendable {
  /// What each step does; empty if there is no repair.
  package var actions: [String] = []
  /// Why none is possible, and what to do instead; nil unless it is refused.
  package var refusal: String?
  /// Index of the last entry of the repaired log.
  package var lastIndex: UInt64 = 0
  /// What the result lacks or may have wrong.
  package var losses: [DataLoss] = []
  /// The keys that it loses or mends, as ``Impact`` counts and names them.
  package var keys: (count: Int, areObjects: Bool, example: String?) = (0, false, nil)

  /// Creates an empty forecast, for files that need no repair.
  package init() {}
}

extension RepairProspect: JSONRecord {
  package static var blank: Self { Self() }

  package mutating func visit(_ fields: inout JSONFields) {
    fields("actions", &actions)
    fields("refusal", &refusal)
    fields("lastIndex", &lastIndex)
    fields("losses", &losses)
    fields("keyCount", &keys.count)
    fields("areObjects", &keys.areObjects)
    fields("example", &keys.example)
  }
}

/// One of the two parts of a member that record its history.
package enum HistoryPart: String, CaseIterable, Sendable {
  /// The file `db`.
  case database
  /// The WAL segments and the `.snap` files.
  case wal
}
