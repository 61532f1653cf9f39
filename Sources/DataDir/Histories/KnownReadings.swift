internal import DataDirCheck
internal import Synchronization

/// The rows and entries of a verified path, which all readers of its report share.
///
/// The checks, the comparison and each candidate of a repair open the path anew. They read it again
/// only if a finding has since changed what may be trusted in it.
final class KnownReadings: Sendable {
  /// The entries that the check of a WAL has found to be of no use.
  struct LeftOut: Equatable {
    private let unusable: [UInt64]
    private let skipped: ClosedRange<UInt64>?

    init(_ wal: WALReport?) {
      (unusable, skipped) = (wal?.unusableIndexes ?? [], wal?.skippedIndexes)
    }
  }

  private let log = Mutex<(leftOut: LeftOut, log: HashedLog)?>(nil)
  private let rows = Mutex<(leftOut: LeftOut, damage: KnownDamage, rows: HashedRows)?>(nil)

  private let leaves: Mutex<HashedLeaves?>

  /// Begins with what the check has handed on.
  init(leaves: HashedLeaves? = nil, log: HashedLog? = nil) {
    self.leaves = Mutex(leaves)
    self.log.withLock { $0 = log.map { (LeftOut(nil), $0) } }
  }

  /// Returns the leaves that the check has hashed, to the first caller.
  func takeLeaves() -> HashedLeaves? { leaves.withLock { $0.take() } }

  /// Returns the entries, and reads them unless they are known.
  func log<Failure>(without leftOut: LeftOut, reading read: () throws(Failure) -> HashedLog)
    throws(Failure) -> HashedLog
  {
    if let known = log.withLock({ $0 }), known.leftOut == leftOut { return known.log }
    log.withLock { $0 = nil }
    let found = try read()
    log.withLock { $0 = (leftOut, found) }
    return found
  }

  /// Returns the rows, and reads them unless they are known.
  func rows(with damage: KnownDamage, _ leftOut: LeftOut, reading read: () throws -> HashedRows)
    rethrows -> HashedRows
  {
    if let known = rows.withLock({ $0 }), known.leftOut == leftOut, known.damage == damage {
      return known.rows
    }
    rows.withLock { $0 = nil }
    let found = try read()
    rows.withLock { $0 = (leftOut, damage, found) }
    return found
  }
}
