internal import Environment

/// Random numbers for details that are not worth shrinking, such as the latency of a message.
///
/// If each step of a scenario has its own, then removing one step changes little
/// of the rest of a run, and the run is likely to fail again.
package final class Dice {
  private var random: SplitMix64

  /// Creates the generator for one of several users of a seed.
  package init(seed: UInt64, stream: Int = 0) { random = SplitMix64(seed: seed, case: stream) }

  /// Draws a number.
  package func int(in range: ClosedRange<Int>) -> Int {
    range.lowerBound + Int(random.next(upTo: UInt64(range.count - 1)))
  }

  /// Returns true once in `count` calls, on average.
  package func oneIn(_ count: Int) -> Bool { int(in: 1...count) == 1 }

  /// Draws an element.
  ///
  /// - Precondition: The array is not empty.
  package func element<Element>(of elements: [Element]) -> Element {
    elements[int(in: 0...elements.count - 1)]
  }
}
