import ByteCoding
import TestRunning
import TestSupport
import Testing
import ToolDriver

@Suite(.deadline)
struct ShellCommandTests {
  /// Pieces that a shell, `printf` or a terminal treats specially.
  private static let pieces: [[UInt8]] =
    [
      "'", "\"", "\\", "$(id)", "`id`", "\u{301}", "'\u{301}", " ", "\n", "\r\n", "\t", "\u{1B}[2J",
      "%s", "-", "--", "=", "--a=", "~", "*", "!", "#", ";", "a", "ä", "\u{202E}", "\\033",
    ].map { Array($0.utf8) } + [[0xE4], [0xFF], [0xC3], [0x7F], [0x9B], [1]]

  /// Returns the bytes that a shell makes of each word.
  private func words(_ quoted: [String], in shell: String) throws -> [[UInt8]] {
    let line = "printf '%s\\000' \(quoted.joined(separator: " ")) | od -An -v -tu1"
    let bytes = try Tool.run(shell, ["-c", line]).output.split(whereSeparator: \.isWhitespace)
      .compactMap { UInt8($0) }
    return bytes.split(separator: 0, omittingEmptySubsequences: false).dropLast().map(Array.init)
  }

  @Test(arguments: ["/bin/sh", "/bin/bash"])
  func `for any bytes, a real shell gives the word back`(shell: String) throws {
    var random = SeededGenerator(seed: 25)
    // The shortest words come first, so the first that fails is small.
    var originals: [[UInt8]] = [[]] + (1...255).map { [$0] }
    originals += Self.pieces.flatMap { first in Self.pieces.map { first + $0 } }
    originals += (0..<400).map { _ in
      (0..<5).flatMap { _ in Self.pieces[random.below(Self.pieces.count)] }
    }
    let quoted = originals.map { shellWord(bytes: $0) }
    let found = try words(quoted, in: shell)
    #expect(zip(originals, found).first { $0 != $1 }?.0 == nil, "seed 25")
    #expect(found.count == originals.count)
    #expect(quoted.first { $0.utf8.contains { $0 < 0x20 && $0 != 0x0A || $0 == 0x7F } } == nil)
  }

  @Test func `operators are syntax, and the same text as a word is not`() {
    let command = ShellCommand(["echo", "|", "--urls=http://[::1]:2380", "a b"])
      .followed(by: .pipe, ["cat"]).followed(by: .output, ["it's"])
    #expect(command.text == #"echo '|' --urls='http://[::1]:2380' 'a b' | cat > 'it'\''s'"#)
  }
}
