internal import Environment
internal import SystemIO

/// Measures a workload and prints its result.
///
/// - Parameters:
///   - name: Name of the workload, as in the Go program.
///   - count: Number of operations.
///   - body: The workload; its result is printed as a checksum, so the compiler cannot remove it.
func measure(_ name: String, _ count: Int, _ body: () throws -> UInt64) rethrows {
  let clock = ContinuousClock()
  let start = clock.now
  let sum = try body()
  let elapsed = start.duration(to: clock.now).components
  let microseconds = elapsed.seconds * 1_000_000 + elapsed.attoseconds / 1_000_000_000_000
  let digits = String(microseconds % 1_000_000)
  let padding = String(repeating: "0", count: 6 - digits.count)
  let line = "\(name)\t\(count)\t\(microseconds / 1_000_000).\(padding)\(digits)\t\(sum)\n"
  _ = StandardStream.output.write(Array(line.utf8))
}

/// Returns the numbers below `count` in a random order, the same as in the Go program.
func shuffled(_ count: Int, seed: UInt64) -> [Int] {
  var random = SplitMix64(seed: seed)
  var order = Array(0..<count)
  for place in stride(from: count - 1, to: 0, by: -1) {
    order.swapAt(place, Int(random.next() % UInt64(place + 1)))
  }
  return order
}
