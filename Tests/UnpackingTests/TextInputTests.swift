import ByteCoding
import Environment
import FuzzEngine
import TestRunning
import Testing
import Unpacking

@Suite(.deadline)
struct TextInputTests {
  private static let lines = ["put é 😀", "", "last"]

  private static let forms: [[UInt8]] = ["\n", "\r\n", "\r"].flatMap { end -> [[UInt8]] in
    let text = lines.joined(separator: end)
    return [text, text + end, "\u{FEFF}" + text].flatMap { text -> [[UInt8]] in
      let little = text.utf16.flatMap { [UInt8($0 & 0xFF), UInt8($0 >> 8)] }
      let big = text.utf16.flatMap { [UInt8($0 >> 8), UInt8($0 & 0xFF)] }
      return ([Array(text.utf8)] + (text.hasPrefix("\u{FEFF}") ? [little, big] : [])).flatMap {
        [$0, Packed.gzip($0)]
      }
    }
  }

  private func lines(_ pieces: [[UInt8]]) throws(FileError) -> [String] {
    var input = TextInput(pieces: pieces)
    var lines: [String] = []
    while let line = try input.nextText() { lines.append(line) }
    return lines
  }

  private func refusal(_ bytes: [UInt8]) -> String? {
    #expect(throws: FileError.self) { try lines([bytes]) }?.message
  }

  @Test(arguments: forms)
  func `every form has the same lines, wherever its pieces end`(bytes: [UInt8]) throws {
    #expect(try lines(bytes.map { [$0] }) == Self.lines)
    for cut in 1...bytes.count {
      #expect(try lines([Array(bytes[..<cut]), Array(bytes[cut...])]) == Self.lines, "\(cut)")
    }
  }

  @Test(arguments: ["a\n", "dump\r", "dump\n", "dump\r\n"])
  func `a line is returned before more is read`(line: String) throws {
    var readCount = 0
    var input = TextInput("-", isTerminal: true) {
      readCount += 1
      return Array(line.utf8)
    }
    #expect(try input.nextText() != nil && readCount == 1)
  }

  @Test func `what is no text is refused with its cause`() {
    #expect(refusal(Array("a\nb".utf8) + [0xE9])?.contains(#"line 2 has the byte \xe9"#) == true)
    #expect(refusal([0xFF, 0xFE, 0x61, 0, 0x00, 0xD8])?.contains("line 1 has the byte") == true)
    #expect(refusal([0x61, 0, 0x62, 0])?.contains("save the file as text in UTF-8") == true)
    #expect(refusal([0x04, 0x22, 0x4D, 0x18, 0, 0])?.contains("not text, but lz4 data") == true)
    #expect(refusal(Packed.gzip([0x61]).dropLast())?.contains("gzip data: truncated") == true)
  }

  @Test func `an endless text is refused at the limit`() {
    var input = TextInput("-") { [UInt8](repeating: 0x61, count: 4096) }
    let error = #expect(throws: FileError.self) { try input.contents(byteCountMax: 10_000) }
    #expect(error?.message == "-: read: past the limit of 10,000 bytes")
  }
}
