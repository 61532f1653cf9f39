import SystemIO
import TestRunning

/// Chooses the cases of a sweep that this run tries.
enum Sweep {
  /// Whether every case is tried, which takes a long time.
  static let isWhole = ThisProcess.environment("ASSAY_SWEEP") != nil

  /// Returns about so many cases, and a tenth of that outside of CI; all in a whole sweep.
  static func sample<Case>(_ cases: some Sequence<Case>, count: Int, isSwept: Bool = true) -> [Case]
  {
    let all = Array(cases)
    let wanted = isWhole ? (isSwept ? all.count : 4 * count) : triesAllCases ? count : count / 10
    // An odd step does not keep to the same bit of a pattern.
    return stride(from: 0, to: all.count, by: all.count / max(wanted, 1) | 1).map { all[$0] }
  }

  /// Tries each case, and returns what is wrong with the first that fail.
  static func faults<Case>(in cases: [Case], _ check: (Case) throws -> Void) -> [String] {
    let all = cases.compactMap { one -> String? in
      do {
        try check(one)
        return nil
      } catch {
        return "\(one): \(error)"
      }
    }
    print("\(cases.count) cases, \(all.count) wrong")
    return all.count > 6 ? all.prefix(6) + ["and \(all.count - 6) more of \(cases.count)"] : all
  }
}

/// A result that is not the right one.
struct Wrong: Error, CustomStringConvertible {
  let description: String
}

func require(_ isRight: Bool, _ fault: @autoclosure () -> String) throws {
  if !isRight { throw Wrong(description: fault()) }
}
