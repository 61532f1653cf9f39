internal import DataDirReading
internal import RepairProof

/// What a proof rests on, to say in one line why a result is whole.
package struct ProofBasis: Sendable {
  /// The base, as the object of a sentence.
  package let base: String
  /// The entries that continue it; nil for none.
  package let entries: ClosedRange<UInt64>?
  /// Whether only the operator says that the WAL continues the base.
  package let isVouchedFor: Bool
  /// Whether the member is the only voter.
  package let isAlone: Bool

  init(_ claim: Claim) {
    var isVouchedFor = false
    switch claim.base {
    case .empty: base = "an empty database"
    case .salvage: base = "what can be read"
    case .database(let source):
      let name = source.isOwn && source.isDirectory ? "its database" : shown(source.path)
      base = source.database?.isWhole == true ? name : name + " with the lost rows put back"
    case .restored(let source, let isVouched):
      (base, isVouchedFor) = ("the restored \(shown(source.path))", isVouched)
    }
    let (first, last) = (claim.start.index, claim.result.lastIndex)
    entries = claim.result.state == .latest && first < last ? first + 1...last : nil
    (self.isVouchedFor, isAlone) = (isVouchedFor, claim.result.isAlone)
  }
}
