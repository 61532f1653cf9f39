import SystemIO

/// Whether tests try all their cases, as in CI; otherwise the slow ones try a part.
package let triesAllCases = ThisProcess.environment("ASSAY_ALL_CASES") != nil

extension Sequence {
  /// Returns all cases in CI, and otherwise the first one and one in some of the others.
  package func sampled(oneIn step: Int) -> [Element] {
    enumerated().filter { triesAllCases || $0.offset.isMultiple(of: step) }.map(\.element)
  }
}
