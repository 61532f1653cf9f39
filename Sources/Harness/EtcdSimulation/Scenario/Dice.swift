internal import PropertyTesting

/// Random numbers for details that are not worth shrinking, such as the latency of a message.
///
/// Each step of a ``Scenario`` and each host has its own. Removing one step therefore changes little
/// of the rest of a run, and the run is likely to fail again.
final class Dice {
  private var random: SplitMix64

  /// Creates the generator for one of several users of a seed.
  init(seed: UInt64, stream: Int = 0) { random = SplitMix64(seed: seed, case: stream) }

  func int(in range: ClosedRange<Int>) -> Int {
    range.lowerBound + Int(random.next(upTo: UInt64(range.count - 1)))
  }

  func oneIn(_ count: Int) -> Bool { int(in: 1...count) == 1 }

  /// - Precondition: The array is not empty.
  func element<Element>(of elements: [Element]) -> Element {
    elements[int(in: 0...elements.count - 1)]
  }
}
