internal import Applying
internal import ByteCoding
package import DataDirCheck
package import DataDirReading
internal import EtcdMessages

/// Applies the entries of a log, or matches them with rows, while the check reads them.
///
/// Only the end of a log shows which of its entries count. So the work begins with what the first
/// records say, and is handed over only if it has taken nothing but the first valid entries.
/// Otherwise it is dropped, and the replay reads the log itself.
package final class EarlyReplay: CheckFollower {
  /// What is done with the entries.
  private enum Work {
    /// The log begins with entry 1: they are applied.
    case run(ReplayRun)
    /// It begins later: they are matched with the rows.
    case origins(OriginSearch)
  }

  private let replayer: Replayer
  private var context: ReplayContext?
  private var work: Work?
  private var cursor = EntryLog.Cursor()
  /// The positions in the log of the entries that were taken.
  private var ordinals: [Range<Int>] = []

  init(_ replayer: Replayer) { self.replayer = replayer }

  package func rowFacts(for layout: DataDirLayout) -> RowFacts {
    // The check reports what cannot be read.
    guard case .success(let found?) = Result(catching: { try replayer.earlyContext(layout) }) else {
      return .none
    }
    context = found
    return found.survey.reachesBack ? .sums : .contents
  }

  package func begin(_ parts: DirectoryParts, contents: consuming RowContents?) -> Bool {
    guard var context, let stored = context.stored else { return false }
    if context.survey.reachesBack {
      context.verified = parts
      do {
        let run = try ReplayRun(context, Assumptions())
        try run.begin()
        work = .run(run)
      } catch {
        return false
      }
    } else if let contents {
      work = .origins(
        OriginSearch(RowOrigins(contents.rows, isWhole: contents.isWhole), of: stored)
      )
    }
    return work != nil
  }

  package func take(_ batch: EntryBatch) {
    guard let work, cursor.wantsMore, !batch.items.isEmpty else { return }
    cursor.start = EntryLog.SegmentStart(of: batch)
    for item in batch.items {
      let data = batch.bytes.rawSpan.extracting(item.data)
      // Another core wrote these bytes. Without a prefetch, each field would be a cache miss.
      data.prefetch()
      let place = EntryPlace(segment: batch.segment, offset: item.offset)
      switch work {
      case .origins(let search): search.take(item.entry, data, at: place)
      case .run(let run):
        // If this entry counts, the replay meets the error again.
        do { cursor.wantsMore = try run.apply(item.entry, data, at: place) } catch {
          self.work = nil
          return
        }
      }
      cursor.lastIndex = item.entry.index
      ordinals.extend(by: item.ordinal..<item.ordinal + 1)
      guard cursor.wantsMore else { return }
    }
  }

  /// Returns the replay if it has applied only valid entries, by the rules of the right release.
  func takeRun(for final: ReplayContext) -> (ReplayRun, EntryLog.Cursor)? {
    let isUsable = final.survey.reachesBack && final.rules == context?.rules
    guard case .run(let run) = takeWork(for: final.survey), isUsable else { return nil }
    return (run, cursor)
  }

  /// Hands over the search for the origins of rows, if it fits the final survey.
  func takeSearch(for survey: LogSurvey) -> (OriginSearch, EntryLog.Cursor)? {
    guard case .origins(let search) = takeWork(for: survey) else { return nil }
    return (search, cursor)
  }

  private func takeWork(for survey: LogSurvey) -> Work? {
    let (work, opening) = (work.take(), context.take()?.survey)
    var valid: [Range<Int>] = []
    for piece in survey.entries.pieces { valid.extend(by: piece.ordinals) }
    guard let last = ordinals.last, opening?.metadata == survey.metadata,
      valid.starts(with: ordinals.dropLast()), valid.count >= ordinals.count
    else { return nil }
    let own = valid[ordinals.count - 1]
    return own.lowerBound == last.lowerBound && own.upperBound >= last.upperBound ? work : nil
  }
}

extension [Range<Int>] {
  /// Adds a range, and joins it with the last one if they touch.
  fileprivate mutating func extend(by range: Range<Int>) {
    guard let last, last.upperBound == range.lowerBound else { return append(range) }
    self[count - 1] = last.lowerBound..<range.upperBound
  }
}
