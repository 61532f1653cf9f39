internal import ByteCoding

/// One word of a script: text, `"text with spaces"`, or `0x` and hexadecimal digits.
///
/// Quoted text is taken literally, so `"0x12"` is four characters. It cannot contain a quotation
/// mark; write such bytes in hexadecimal.
struct ScriptWord: Equatable {
  /// The text without quotation marks.
  var text: Substring
  /// Whether the text was quoted.
  var isQuoted: Bool

  /// Returns the bytes that the word stands for.
  func bytes() throws(ScriptError) -> [UInt8] {
    isQuoted ? Array(text.utf8) : try Self.bytes(ofBare: text)
  }

  /// Returns the names in a bucket path, which `/` separates.
  func path() throws(ScriptError) -> [[UInt8]] {
    var names: [[UInt8]] = []
    for scalars in text.unicodeScalars.split(separator: "/", omittingEmptySubsequences: false) {
      let part = Substring(scalars)
      names.append(isQuoted ? Array(part.utf8) : try Self.bytes(ofBare: part))
    }
    return names
  }

  private static func bytes(ofBare text: Substring) throws(ScriptError) -> [UInt8] {
    guard text.hasPrefix("0x") else { return Array(text.utf8) }
    var bytes: [UInt8] = []
    var high: UInt8?
    for letter in text.dropFirst(2) {
      guard let digit = letter.hexDigitValue.map(UInt8.init), letter.isASCII else {
        throw ScriptError("'\(text)' is not hexadecimal")
      }
      if let digits = high {
        bytes.append(digits << 4 | digit)
        high = nil
      } else {
        high = digit
      }
    }
    guard high == nil else { throw ScriptError("'\(text)' has an odd number of digits") }
    return bytes
  }
}

extension ScriptWord {
  /// Splits a line into words.
  ///
  /// It goes by scalars, because a quotation mark and a combining mark are one `Character`.
  static func words(of line: Substring) throws(ScriptError) -> [ScriptWord] {
    var words: [ScriptWord] = []
    func isSpace(_ scalar: Unicode.Scalar) -> Bool { Self.isSpace(Character(scalar)) }
    var rest = line.unicodeScalars.drop(while: isSpace)
    while let first = rest.first {
      let word: ScriptWord
      if first == "\"" {
        let inner = rest.dropFirst()
        guard let end = inner.firstIndex(of: "\"") else {
          throw ScriptError("a quotation mark is not closed")
        }
        word = ScriptWord(text: Substring(inner[..<end]), isQuoted: true)
        rest = inner[inner.index(after: end)...]
        guard rest.first.map(isSpace) ?? true else {
          throw ScriptError("no space stands behind a closing quotation mark")
        }
      } else {
        let bare = rest.prefix { !isSpace($0) }
        word = ScriptWord(text: Substring(bare), isQuoted: false)
        rest = rest[bare.endIndex...]
      }
      words.append(word)
      rest = rest.drop(while: isSpace)
    }
    return words
  }

  /// Whether a character separates words.
  static func isSpace(_ letter: Character) -> Bool { letter == " " || letter == "\t" }
}

// MARK: - Writing words

/// Formats bytes so that a script reads the same bytes back.
enum ScriptText {
  /// Returns a key or value: as plain text if that is unambiguous, else quoted, else hexadecimal.
  static func word(_ bytes: [UInt8]) -> String {
    let isQuotable = bytes.allSatisfy { (0x20...0x7e).contains($0) && $0 != UInt8(ascii: "\"") }
    guard isQuotable else { return digits(bytes) }
    let text = String(decoding: bytes, as: UTF8.self)
    return isBare(bytes) ? text : "\"\(text)\""
  }

  /// Returns a bucket name as it is written in a path.
  static func name(_ bytes: [UInt8]) -> String {
    let isName =
      isBare(bytes) && !bytes.contains { $0 == UInt8(ascii: "\"") || $0 == UInt8(ascii: "/") }
    return isName ? String(decoding: bytes, as: UTF8.self) : digits(bytes)
  }

  /// Returns a bucket path; a single slash stands for the root bucket.
  static func path(_ names: [[UInt8]]) -> String {
    names.isEmpty ? "/" : names.map(name).joined(separator: "/")
  }

  /// Returns an item: a key with its value, or the name of a bucket with a slash.
  static func item(_ key: [UInt8], _ value: [UInt8]?) -> String {
    guard let value else { return name(key) + "/" }
    return word(key) + "=" + word(value)
  }

  private static func isBare(_ bytes: [UInt8]) -> Bool {
    !bytes.isEmpty && !bytes.starts(with: "0x".utf8)
      && bytes.allSatisfy { (0x21...0x7e).contains($0) && $0 != UInt8(ascii: "=") }
  }

  private static func digits(_ bytes: [UInt8]) -> String {
    "0x" + bytes.map { hexadecimal(UInt64($0), digits: 2) }.joined()
  }
}

/// Error for an invalid line of a script.
package struct ScriptError: Error, Equatable, Sendable {
  /// What is wrong, in lower case and without a full stop.
  package var message: String

  init(_ message: String) { self.message = message }
}
