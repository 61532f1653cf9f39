package import Applying

/// Measures how long the work of a member takes; a member has no clock to do that itself.
///
/// Pieces of work do not overlap. An observer must not call the member.
package protocol MemberObserver: AnyObject {
  /// A piece of work begins.
  func workBegan()
  /// The piece of work that began last has ended.
  func workEnded(_ work: MemberWork)
  /// A client has waited for the entry or read that ended last, for this long before it began.
  func clientWaited(milliseconds: Int64)
}

/// A piece of work that is measured.
package enum MemberWork {
  /// An entry was applied.
  case entry(Applied)
  /// Keys were read for a client.
  case read(Result<Applied.Response, ApplyRefusal>)
  /// A compaction has deleted a batch of rows.
  case compactionStep(isLast: Bool)
  /// A snapshot file was encoded and saved.
  case snapshot
}
