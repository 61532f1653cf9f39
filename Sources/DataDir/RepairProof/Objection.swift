package import Findings

/// Why a clause does not hold.
package struct Objection: Equatable, Sendable {
  /// How sure the loss is.
  package var kind: DataLoss.Kind
  /// What it is about.
  package var subject: DataLoss.Subject
  /// The source that gives rise to it; nil if it is about the claim itself.
  package var path: String?
  /// Hashes of the keys whose rows it doubts, although the result has them.
  package var doubtedKeys: Set<UInt64> = []
  /// The leases, users, roles or members that it is about.
  package var names: [[UInt8]] = []

  /// Nothing shows what the result should have.
  static let anything = Objection(.mayBeLost, .anything)

  init(_ kind: DataLoss.Kind, _ subject: DataLoss.Subject, of path: String? = nil) {
    (self.kind, self.subject, self.path) = (kind, subject, path)
  }

  init(_ doubt: DataLoss.Doubt, about keys: Set<UInt64> = [], of path: String? = nil) {
    self.init(.doubtful, .keptRows(doubt), of: path)
    doubtedKeys = keys
  }

  init(_ kind: DataLoss.Kind, _ subject: DataLoss.Subject, names: [[UInt8]]) {
    self.init(kind, subject)
    self.names = names.sorted { $0.lexicographicallyPrecedes($1) }
  }
}
