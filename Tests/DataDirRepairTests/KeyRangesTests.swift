import ByteCoding
import EtcdMessages
import PropertyTesting
import TestRunning
import Testing

@testable import Histories

@Suite(.deadline)
struct KeyRangesTests {
  @Test func `the union of ranges has a key exactly if one of them has it`() throws {
    try Law("the union of ranges has a key exactly if one of them has it") { choices in
      func key() -> [UInt8] {
        (0..<choices.int(in: 0...2)).map { _ in choices.element(of: [0, 1, 2, 255]) }
      }
      let ranges = (0..<choices.int(in: 0...4)).map { _ in KeyInterval(key: key(), rangeEnd: key())
      }
      let sought = key()
      try choices.hold(
        KeyRanges(ranges).contains(sought.rawSpan)
          == ranges.contains { $0.contains(sought.rawSpan) },
        "\(sought) in \(ranges)"
      )
    }.sample()
  }
}
