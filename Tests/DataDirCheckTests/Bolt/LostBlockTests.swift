import DamageRecipes
import DataDirCheck
import Findings
import TestRunning
import Testing

@Suite(.deadline)
struct LostBlockTests {
  private static let byte = UInt8(ascii: "~")

  /// Returns a database file that stores `value` in its last row.
  private func database(with value: [UInt8]) -> [UInt8] {
    var history = StoreHistory.sample(3)
    history.put("/large", "")
    var image = EtcdImage(history, pageByteCount: 4096)
    image.rows[image.rows.count - 1].value = value
    return image.encoded
  }

  @Test func `no page that has more than eight bytes of a value becomes zeros unnoticed`() throws {
    for count in stride(from: 4096, to: 13_000, by: 211) {
      let sound = database(with: Array(repeating: Self.byte, count: count))
      for start in stride(from: 0, to: sound.count, by: 4096)
      where sound[start..<start + 4096].count(where: { $0 == Self.byte }) > 8 {
        var bytes = sound
        bytes.replaceSubrange(start..<start + 4096, with: repeatElement(0, count: 4096))
        #expect(
          try verified(bytes).findings.contains { $0.severity != .notice },
          "\(count) \(start)"
        )
      }
    }
  }

  @Test func `a page of zeros is found at any offset of a value, and one zero less is not`() throws
  {
    for offset in [1, 2, 2_000, 4_095, 4_096, 4_097] {
      for count in [4_095, 4_096] {
        let value = Array(repeating: Self.byte, count: offset) + repeatElement(0, count: count)
        let found = try verified(database(with: value + [Self.byte])).findings.map(\.problem)
        #expect(found == (count == 4_096 ? [.valueZeroed] : []), "\(offset) \(count)")
      }
    }
  }

  /// Each object of Kubernetes ends with one zero.
  @Test(arguments: [1, 8])
  func `a value that ends with a few zeros is clean wherever it ends`(zeroCount: Int) throws {
    let probe = database(with: Array(repeating: Self.byte, count: 5_000))
    let end = try #require(probe.firstRange(of: Array(repeating: Self.byte, count: 5_000)))
      .upperBound
    // With so many bytes before them, the zeros begin with a page.
    let aligned = 5_000 + 4096 - end % 4096
    for count in aligned - 10...aligned + 10 {
      let value = Array(repeating: Self.byte, count: count) + repeatElement(0, count: zeroCount)
      #expect(try verified(database(with: value)).findings.isEmpty, "\(count)")
    }
  }
}
