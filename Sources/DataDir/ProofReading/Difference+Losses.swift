internal import ByteCoding
internal import DataDirCheck
package import Findings
package import RepairProof
internal import SchemaFormat

/// A loss whose keys are still hashes.
package struct HashedLoss {
  /// How sure the loss is.
  package var kind: DataLoss.Kind
  /// What it is about.
  package var subject: DataLoss.Subject
  /// The source whose marks the result does not reach; nil for any other loss.
  package var markedPath: String?
  /// The changes that the result lacks.
  package var changes: [Difference.Change] = []
  /// Hashes of further keys that it concerns.
  package var keys: Set<UInt64> = []
  /// The leases, users or roles that it concerns.
  package var names: [[UInt8]] = []

  /// Hashes of all keys that it concerns.
  package var allKeys: Set<UInt64> { keys.union(changes.map(\.key)) }
}

extension Difference {
  /// Returns each objection of a proof with the changes that it explains, and then all the rest.
  ///
  /// The rest names each key once, by a change that `isReplaced` does not rule out.
  package func losses(by proof: Proof, isReplaced: (Change) -> Bool = { _ in false })
    -> [HashedLoss]
  {
    let objections = Proof.Clause.allCases.flatMap { clause in
      proof.objections(to: clause).map { ($0, clause) }
    }
    var losses = objections.map { objection, clause in
      HashedLoss(
        kind: objection.kind,
        subject: objection.subject,
        markedPath: clause == .end ? objection.path : nil,
        keys: objection.doubtedKeys,
        names: objection.names
      )
    }
    losses += doubts
    var rest: [Change] = []
    for change in changes {
      // What another history has is told as that, and not as a later write.
      let position =
        objections.firstIndex { $1 == .dissent && $0.explains(change, knowsOrder) }
        ?? objections.firstIndex { objection, _ in objection.explains(change, knowsOrder) }
      if let position { losses[position].changes.append(change) } else { rest.append(change) }
    }

    // A row shows that its key was served, which is more than that an entry may have written it.
    let served = Set(rest.filter { $0.isRow && !isReplaced($0) }.map(\.key))
    for position in losses.indices
    where losses[position].kind == .mayBeLost && losses[position].subject.indexes != nil {
      losses[position].changes.removeAll { served.contains($0.key) }
    }
    rest.removeAll { !$0.isRow && served.contains($0.key) }
    var listed = Set(losses.flatMap(\.changes).filter { !isReplaced($0) }.map(\.key))
    losses += Self.losses(of: rest.filter { !isReplaced($0) && listed.insert($0.key).inserted })
    for (bucket, names) in names where !names.isEmpty {
      let kind = losses.first { $0.subject == .bucket(bucket) }?.kind ?? .mayBeLost
      losses.append(
        HashedLoss(kind: kind, subject: .bucket(bucket), names: bucket == .auth ? [] : names)
      )
    }
    return losses
  }

  /// A row was served once; an entry may have been refused.
  private static func losses(of changes: [Change]) -> [HashedLoss] {
    var (rows, writes) = ([String: [Change]](), [(index: UInt64, change: Change)]())
    for change in changes {
      switch change.place {
      case .row: rows[change.path, default: []].append(change)
      case .entry(let index): writes.append((index, change))
      }
    }
    let found = rows.sorted { $0.key < $1.key }.map {
      HashedLoss(kind: .lost, subject: .rows(of: $0), changes: $1)
    }
    guard let first = writes.map(\.index).min(), let last = writes.map(\.index).max() else {
      return found
    }
    return found + [
      HashedLoss(kind: .mayBeLost, subject: .entries(first...last), changes: writes.map(\.change))
    ]
  }
}

extension Objection {
  /// Whether it is about the rows or the entries among which a change lies.
  fileprivate func explains(_ change: Difference.Change, _ knowsOrder: Bool) -> Bool {
    guard path ?? change.path == change.path else { return false }
    return switch (subject, change.place) {
    case (.revisions(let ranges), .row(let revision)): ranges.holds(revision)
    // Only an earlier state gives up all that follows.
    case (.revisions(let ranges), .entry): knowsOrder && ranges.last?.upperBound == .max
    case (.rows, .row): true
    case (_, .entry(let index)): subject.indexes?.contains(index) == true
    case (_, .row): false
    }
  }
}
