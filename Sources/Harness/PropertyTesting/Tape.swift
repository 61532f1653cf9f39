internal import Environment

/// The recorded sequence of choices of one case.
///
/// A draw changes nothing outside this value, so it takes only a few nanoseconds.
struct Tape {
  /// Values to return before any others: a replayed case or a repeated element.
  private(set) var script: [UInt64] = []
  /// Position of the next value of the script.
  private var scriptPosition = 0
  /// Whether zeros follow the script; otherwise random values do.
  private(set) var isReplay = true
  /// Number of draws after the end of a replayed script.
  private var overrunCount = 0

  /// The values drawn so far.
  private(set) var values: [UInt64] = []
  /// The maximum of each draw; recorded in replays only.
  private(set) var maxima: [UInt64] = []
  /// Spans of the sequence; recorded in replays only.
  private(set) var spans: [Span] = []
  /// Position of the open span; -1 if there is none.
  private(set) var openSpan = -1

  /// Generator of the random values.
  var random = SplitMix64(seed: 0)
  /// The mix of values of this case.
  private(set) var profile: CaseProfile
  /// Values drawn recently, which some cases repeat.
  private var recent: [UInt64] = []
  private var recentPosition = 0

  /// Highest number of draws in a case; more indicate an endless loop.
  private static let drawCountMax = 1 << 22
  /// Zeros that follow a replayed script; then other values follow, so that every loop ends.
  private static let overrunZeroCount = 4096
  /// Number of recent values that are kept.
  private static let recentCountMax = 32

  /// Creates an empty tape that returns zeros.
  init() { profile = CaseProfile(case: 0, using: &random) }

  /// Starts a random case, given its number.
  mutating func startRandom(seed: UInt64, case number: Int) {
    reset()
    random = SplitMix64(seed: seed, case: number)
    profile = CaseProfile(case: number, using: &random)
    isReplay = number == 0
  }

  /// Gives a random case that has not drawn yet its first values.
  mutating func begin(with first: [UInt64]) { script = first }

  /// Starts the replay of a sequence.
  mutating func startReplay(of sequence: [UInt64]) {
    reset()
    script = sequence
    isReplay = true
  }

  private mutating func reset() {
    script.removeAll(keepingCapacity: true)
    scriptPosition = 0
    overrunCount = 0
    values.removeAll(keepingCapacity: true)
    maxima.removeAll(keepingCapacity: true)
    spans.removeAll(keepingCapacity: true)
    openSpan = -1
    recent.removeAll(keepingCapacity: true)
    recentPosition = 0
  }
}

/// Draws.
extension Tape {
  /// Draws a value of `0...maximum` with the mix of the case.
  mutating func draw(upTo maximum: UInt64) -> UInt64 {
    if let value = scripted(upTo: maximum) { return value }
    let bits = random.next()
    // The low byte has almost no influence on the high word of the product below.
    if bits & 0xff < profile.special { return record(specialValue(upTo: maximum)) }
    let value = maximum == .max ? bits : bits.multipliedFullWidth(by: maximum + 1).high
    if profile.repeats > 0 { remember(value) }
    return record(value)
  }

  /// Draws a value of `0...maximum`, all equally likely.
  mutating func drawEvenly(upTo maximum: UInt64) -> UInt64 {
    if let value = scripted(upTo: maximum) { return value }
    return record(random.next(upTo: maximum))
  }

  /// Returns the next scripted value, or records the one that the caller computes.
  mutating func decide(upTo maximum: UInt64, _ made: (inout SplitMix64) -> UInt64) -> UInt64 {
    if let value = scripted(upTo: maximum) { return value }
    return record(made(&random))
  }

  /// Returns the next scripted value, or zeros after a replayed script; nil in a random case.
  @inline(__always)
  private mutating func scripted(upTo maximum: UInt64) -> UInt64? {
    let value: UInt64
    if scriptPosition < script.count {
      value = min(script[scriptPosition], maximum)
      scriptPosition += 1
    } else if isReplay {
      value = overrunValue(upTo: maximum)
    } else {
      return nil
    }
    if isReplay { maxima.append(maximum) }
    return record(value)
  }

  @inline(__always)
  private mutating func record(_ value: UInt64) -> UInt64 {
    if values.count == Self.drawCountMax { refuseMore() }
    values.append(value)
    return value
  }

  private func refuseMore() -> Never {
    preconditionFailure("a case drew \(values.count) values; does a loop of the law never end?")
  }

  /// Returns the value of a draw after the end of a replayed script.
  private mutating func overrunValue(upTo maximum: UInt64) -> UInt64 {
    overrunCount += 1
    if overrunCount <= Self.overrunZeroCount { return 0 }
    var random = SplitMix64(seed: UInt64(overrunCount))
    return random.next(upTo: maximum)
  }

  /// Draws a special value: at an end of the range, small, or drawn before.
  private mutating func specialValue(upTo maximum: UInt64) -> UInt64 {
    let bits = random.next()
    if bits & 0xff < profile.repeats, !recent.isEmpty {
      let value = min(recent[Int((bits >> 8) % UInt64(recent.count))], maximum)
      // Sometimes a neighboring value, to find off-by-one errors.
      switch bits >> 60 {
      case 0, 1: return value - min(value, 1)
      case 2, 3: return value == maximum ? value : value + 1
      default: return value
      }
    }
    let value =
      if (bits >> 16) & 0xff < profile.small {
        // Draws a bit width first, then a number of that width.
        min(random.next() >> (64 - ((bits >> 24) % UInt64(maximum.bitWidthUsed + 1))), maximum)
      } else {
        switch (bits >> 24) & 7 {
        case 0, 1: UInt64(0)
        case 2, 3: maximum
        case 4: min(1, maximum)
        case 5: maximum - min(1, maximum)
        default: random.next(upTo: min(maximum, 3))
        }
      }
    remember(value)
    return value
  }

  /// Keeps a value for later repetition.
  private mutating func remember(_ value: UInt64) {
    if recent.count < Self.recentCountMax {
      recent.append(value)
    } else {
      recent[recentPosition] = value
      recentPosition = (recentPosition + 1) % Self.recentCountMax
    }
  }
}

/// Loop counts and repetitions; they are not recorded, only the choices that follow from them.
extension Tape {
  /// Draws the number of rounds of a loop in a random case.
  mutating func plannedCount(_ count: ClosedRange<Int>) -> Int {
    if isReplay { return 0 }
    let width = UInt64(count.upperBound - count.lowerBound)
    // Rounded up, so that even early cases vary a short range.
    let product = width.multipliedFullWidth(by: profile.size)
    let maximum = min(width, (product.high << 56) | (product.low >> 8) + 1)
    let bits = random.next()
    let extra: UInt64 =
      switch bits & 15 {
      case 0: 0
      case 1: maximum
      case 2, 3: random.next(upTo: maximum) >> (bits >> 4 & 3)
      default: random.next(upTo: maximum)
      }
    return count.lowerBound + Int(extra)
  }

  /// Whether this case sometimes repeats a whole element.
  var repeatsElements: Bool { profile.elementRepeats > 0 && !isReplay }

  /// Sometimes replays the choices of an earlier element for the next one.
  mutating func maybeRepeat(one ranges: [Range<Int>]) {
    guard !ranges.isEmpty, scriptPosition == script.count else { return }
    let bits = random.next()
    guard bits & 0xff < profile.elementRepeats else { return }
    script = Array(values[ranges[Int((bits >> 8) % UInt64(ranges.count))]])
    scriptPosition = 0
  }
}

/// Spans.
extension Tape {
  /// Opens a span at a position.
  mutating func begin(_ kind: Span.Kind, at start: Int) -> Int {
    guard isReplay else { return -1 }
    spans.append(
      Span(kind: kind, start: start, content: values.count, end: start, parent: openSpan)
    )
    openSpan = spans.count - 1
    return openSpan
  }

  /// Closes a span.
  mutating func end(_ span: Int) {
    guard span >= 0 else { return }
    spans[span].end = values.count
    openSpan = spans[span].parent
  }
}

extension UInt64 {
  /// Number of bits up to the highest one that is set.
  fileprivate var bitWidthUsed: Int { bitWidth - leadingZeroBitCount }
}
