import BoltStore
import ByteCoding
import TestRunning
import TestSupport
import Testing

/// A lookup estimates where a key is; the answer must not depend on how good the estimate is.
@Suite(.deadline)
struct LookupTests {
  /// How keys are spread.
  enum Spread: CaseIterable, Sendable {
    case even, clustered, wholeRange, commonPrefix, mixedLengths

    /// Returns a different key for each number below 2,048.
    func key(_ number: UInt64) -> [UInt8] {
      func bytes(_ word: UInt64) -> [UInt8] {
        (0..<8).map { UInt8(truncatingIfNeeded: word >> (56 - 8 * $0)) }
      }
      switch self {
      case .even: return bytes(number)
      case .clustered: return bytes(1 << (number / 32)) + bytes(number)
      case .wholeRange: return bytes(number < 1000 ? number : .max - (number - 1000))
      case .commonPrefix: return bytes(7) + bytes(number)
      case .mixedLengths: return Array((bytes(number << 48) + [1]).prefix(2 + Int(number % 8)))
      }
    }
  }

  @Test(arguments: Spread.allCases)
  func `a lookup finds the keys that were put and no others`(spread: Spread) throws {
    var generator = SeededGenerator(seed: 1)
    let keys = (0..<2048).map { (key: spread.key($0), isPut: generator.chance(2, in: 3)) }
    let bench = try Bench { $0.pageByteCount = 1024 }
    try bench.update { bucket in
      for (key, isPut) in keys where isPut { try bucket.put(key, for: key) }
    }
    let transaction = try bench.database.beginRead()
    defer { transaction.rollback() }
    let bucket = try #require(try transaction.bucket(named: Bench.name))
    for (key, isPut) in keys { #expect(try bucket.value(for: key) == (isPut ? key : nil)) }
  }
}
