/// Splits a stream into JSON objects, with or without white space between them.
struct JSONSplitter {
  private var bytes: [UInt8] = []
  /// Where the next object begins.
  private var start = 0
  /// How far the next object was scanned.
  private var position = 0
  private var depth = 0
  private var isInString = false
  private var isEscaped = false

  private static let whiteSpace = Array(" \t\n\r".utf8)
  /// The bytes that JSON has outside of strings, besides brackets and braces.
  private static let unquoted = Array(":,0123456789+-.Etruefalsenull".utf8) + whiteSpace

  /// Number of bytes that were not returned yet.
  var count: Int { bytes.count - start }

  mutating func append(_ received: [UInt8]) {
    if start > 0 {
      bytes.removeFirst(start)
      position -= start
      start = 0
    }
    bytes.append(contentsOf: received)
  }

  /// Removes and returns the next object; nil until it is complete.
  ///
  /// At a byte that cannot be part of an object, it returns all the rest, for the parser to refuse.
  mutating func next() -> [UInt8]? {
    while position < bytes.count {
      let byte = bytes[position]
      position += 1
      if isEscaped {
        isEscaped = false
      } else if isInString {
        if byte == UInt8(ascii: "\\") { isEscaped = true }
        if byte == UInt8(ascii: "\"") { isInString = false }
      } else if depth == 0, byte != UInt8(ascii: "{") {
        if !Self.whiteSpace.contains(byte) { return takeRest() }
      } else {
        switch byte {
        case UInt8(ascii: "\""): isInString = true
        case UInt8(ascii: "{"), UInt8(ascii: "["): depth += 1
        case UInt8(ascii: "}"), UInt8(ascii: "]"):
          depth -= 1
          if depth <= 0 { return take() }
        default: if !Self.unquoted.contains(byte) { return takeRest() }
        }
      }
    }
    return nil
  }

  /// Removes and returns the rest; nil if it is only white space.
  mutating func takeRest() -> [UInt8]? {
    position = bytes.count
    let rest = take()
    return rest.allSatisfy(Self.whiteSpace.contains) ? nil : rest
  }

  private mutating func take() -> [UInt8] {
    defer { (start, depth) = (position, 0) }
    return Array(bytes[start..<position])
  }
}
