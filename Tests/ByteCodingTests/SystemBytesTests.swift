import ByteCoding
import TestRunning
import Testing

@Suite(.deadline)
struct SystemBytesTests {
  /// Controls, a slash, parts of UTF-8 and of the reserved scalars, and bytes that are never valid.
  private static let alphabet: [UInt8] = [
    0x0A, 0x1B, 0x2F, 0x7F, 0x80, 0x8F, 0x9B, 0xB8, 0xBF, 0xC2, 0xF4, 0xFF,
  ]

  private static let words = (0..<4).reduce([[UInt8]()]) { words, _ in
    [[]] + words.flatMap { word in alphabet.map { word + [$0] } }
  }

  @Test func `any bytes come back from their text`() {
    #expect(Self.words.filter { String(systemBytes: $0).systemBytes != $0 } == [])
    #expect(String(systemBytes: Array("é/😀".utf8)) == "é/😀")
  }

  @Test(arguments: ["\u{301}a", "a'\u{301}\u{302}", "a\u{600}", "e\u{301}"])
  func `no mark hides the slash next to it`(name: String) {
    let bytes = Array(name.utf8)
    let path = "a/" + String(systemBytes: bytes) + "/b"
    #expect(path.split(separator: "/").map { String($0).systemBytes } == [[0x61], bytes, [0x62]])
  }

  @Test func `no path is shown with a control character`() {
    let shown = Self.words.flatMap { harmless(String(systemBytes: $0)).unicodeScalars }
    #expect(!shown.contains { [.control, .privateUse].contains($0.properties.generalCategory) })
    #expect(harmless(String(systemBytes: [0x61, 0x0A, 0xE9]) + "\n") == "a\\x0a\\xe9\n")
  }
}
