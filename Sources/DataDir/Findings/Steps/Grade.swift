/// What has checked a result against every source; only `Proof` is that.
package protocol Grading {
  /// What is proven.
  var grade: Grade.Kind { get }
  /// The last revision of the result, before any bump.
  var lastRevision: Int64 { get }
}

/// What is proven of the state that a cluster serves after a recovery.
///
/// Only a proof makes one that is `whole` or `earlier`.
package struct Grade: Equatable, Sendable {
  /// The three grades, the best first.
  package enum Kind: String, CaseIterable, Sendable {
    /// Nothing is lost.
    case whole
    /// It is a state that the cluster had; later writes may be lost.
    case earlier
    /// Neither.
    case unproven

    /// Its place in that order.
    package var rank: Int { Self.allCases.prefix { $0 != self }.count }
  }

  /// Nothing is proven.
  package static let unproven = Grade(.unproven, revision: nil)

  /// Which grade it is.
  package let kind: Kind
  /// The revision of an earlier state; otherwise nil.
  package let revision: Int64?

  private init(_ kind: Kind, revision: Int64?) { (self.kind, self.revision) = (kind, revision) }

  /// Takes the grade of a proof; at most `earlier` if the cluster may have gone on after its sources.
  package init(_ proof: some Grading, mayHaveGoneOn: Bool = false) {
    let kind = mayHaveGoneOn && proof.grade == .whole ? .earlier : proof.grade
    self.init(kind, revision: kind == .earlier ? proof.lastRevision : nil)
  }

  /// The grade as a heading has it.
  package var text: String { kind.rawValue + (revision.map { ", revision \($0)" } ?? "") }
}
