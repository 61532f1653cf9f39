internal import ByteCoding
internal import DataDirCheck

/// The revisions of which no log has the entry, and no page shows every row.
///
/// A compaction hides only changes that a later change up to its revision has replaced, and
/// deletions. So from that revision on, a hidden put no longer matters.
struct UnknownChanges: Sendable {
  /// Revisions whose changes may be hidden.
  struct Part: Sendable {
    /// The gap in the log.
    var step: Int
    var revisions: ClosedRange<Int64>
    /// The revision from which on a hidden put no longer matters; `.max` if no page shows them.
    var until: Int64
  }

  /// The parts in the order of the gaps.
  private(set) var parts: [Part] = []
  /// The same without overlaps, each with the highest `until` so far.
  private var ordered: [Part] = []
  /// The revisions among them that a compaction has emptied, so that they may have been deletions.
  private var emptied: [Part] = []

  /// Has no parts.
  init() {}

  /// Compares the gaps in the log with what the pages show.
  init(_ match: EntryMatch, _ rows: KnownRows) {
    for step in match.steps.indices
    where match.steps[step].isGap && match.lower[step] < match.upper[step + 1] {
      let last = match.upper[step + 1] == EntryMatch.unbounded ? .max : match.upper[step + 1]
      for (revisions, level) in rows.compactions(in: match.lower[step] + 1...last) {
        let missing = revisions.subtracting(revisions.subtracting(rows.missing))
        if revisions.lowerBound <= level {
          let hidden = revisions.clamped(to: 1...level)
          parts.append(Part(step: step, revisions: hidden, until: level))
          for span in missing where level < .max && span.lowerBound <= level {
            Self.append(
              Part(step: step, revisions: span.clamped(to: hidden), until: 0),
              to: &emptied
            )
          }
        }
        // No compaction explains these.
        for span in missing where span.upperBound > level {
          parts.append(
            Part(step: step, revisions: span.clamped(to: level + 1 ... .max), until: .max)
          )
        }
      }
    }
    for part in parts { Self.append(part, to: &ordered) }
  }

  private static func append(_ part: Part, to list: inout [Part]) {
    guard let last = list.last else { return list.append(part) }
    let end = max(last.revisions.upperBound, part.revisions.upperBound)
    let first = max(last.revisions.lowerBound, part.revisions.lowerBound)
    list.append(Part(step: part.step, revisions: first...end, until: max(last.until, part.until)))
  }

  private static func last(of list: [Part], before moment: KnownHistory.Moment) -> Part? {
    let count = list.partitioningIndex {
      $0.step >= moment.possibleStepCount || $0.revisions.lowerBound > moment.revisions.upperBound
    }
    guard count > 0 else { return nil }
    var part = list[count - 1]
    part.revisions = part.revisions.clamped(to: 1...moment.revisions.upperBound)
    return part
  }

  /// Returns the last part before a moment if a hidden put may still matter then; otherwise nil.
  func lastOpenPart(before moment: KnownHistory.Moment) -> Part? {
    Self.last(of: ordered, before: moment).flatMap {
      $0.until > moment.revisions.lowerBound ? $0 : nil
    }
  }

  /// Returns the last revision before a moment that may have been a deletion; 0 if there is none.
  func lastHiddenDeletion(before moment: KnownHistory.Moment) -> Int64 {
    Self.last(of: emptied, before: moment)?.revisions.upperBound ?? 0
  }

  /// Whether changes of some revisions may be hidden.
  func overlaps(_ revisions: ClosedRange<Int64>) -> Bool {
    let position = ordered.partitioningIndex { $0.revisions.upperBound >= revisions.lowerBound }
    return position < ordered.count
      && ordered[position].revisions.lowerBound <= revisions.upperBound
  }
}
