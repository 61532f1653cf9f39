internal import Synchronization

/// How one source is related to each other one that it was compared with.
///
/// A source never changes, so each pair is compared once, and all who ask get the same answer.
final class KnownRelations: Sendable {
  /// Stands for a source; holding it keeps its address from being used again, but not its rows alive.
  private final class Identity: Sendable {}

  private let identity = Identity()
  private let known = Mutex<[(other: Identity, relation: SourceRelation)]>([])

  /// Returns the relation to another source, and compares the two if that has not been done.
  func relation(to other: KnownRelations, comparing compare: () throws -> SourceRelation) rethrows
    -> SourceRelation
  {
    let identity = other.identity
    if let found = known.withLock({ $0.first { $0.other === identity } }) { return found.relation }
    let relation = try compare()
    known.withLock { $0.append((identity, relation)) }
    return relation
  }
}
