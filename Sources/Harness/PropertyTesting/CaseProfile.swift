internal import Environment

/// The mix of values that one case draws.
///
/// Each case has a mix of its own, so that together they cover more. Shares are in 256ths. Case 0
/// draws only zeros and is the smallest case; the next cases are short and grow until
/// ``rampCaseCount``.
struct CaseProfile: Sendable {
  /// Share of special values: at an end of the range, small, or drawn before.
  var special: UInt64
  /// Share of the special values that repeat an earlier one.
  var repeats: UInt64
  /// Share of the special values that are small; every bit width is equally likely.
  var small: UInt64
  /// Share of array elements that are copies of an earlier element.
  var elementRepeats: UInt64
  /// Share of a count's range that the case uses, 1...256.
  var size: UInt64

  /// From this case on, counts use their whole range.
  static let rampCaseCount = 48

  /// Chooses the mix of a case.
  init(case number: Int, using random: inout SplitMix64) {
    let bits = random.next()
    (special, repeats, small) =
      switch bits & 7 {
      case 0, 1: (0, 0, 0)
      case 2, 3: (32, 85, 85)
      case 4: (96, 32, 64)
      case 5: (256, 0, 256)
      case 6: (128, 192, 32)
      default: (64, 64, 128)
      }
    elementRepeats = (bits >> 3) & 3 == 0 ? 48 : 0
    if number < Self.rampCaseCount {
      size = UInt64(max(number, 0) + 1) * 256 / UInt64(Self.rampCaseCount)
    } else {
      // One case in four stays short: a long case can hide a bug that a short one shows.
      size = (bits >> 5) & 3 == 0 ? 8 + random.next(upTo: 120) : 256
    }
  }
}
