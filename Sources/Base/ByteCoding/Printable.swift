/// Renders bytes as text: printable UTF-8 unchanged, every other byte as `\xNN`.
///
/// Control and format characters, line separators, unassigned and private-use characters are
/// escaped, so that a key cannot move the cursor or change the text direction of a terminal. A
/// backslash is doubled, so that the original bytes can be read back from the text.
///
/// - Parameters:
///   - bytes: The bytes to show; any content is allowed.
///   - limit: Maximum number of bytes shown; of the rest, only the count is printed.
/// - Returns: One line of text.
/// - Complexity: O(`limit`)
package func printable(_ bytes: RawSpan, limit: Int = 256) -> String {
  var text: [UInt8] = []
  text.reserveCapacity(min(bytes.byteCount, max(limit, 0)))
  var offset = 0
  while offset < bytes.byteCount {
    if let scalar = bytes.scalar(at: offset), isPrintable(scalar) {
      let next = offset + UTF8.width(scalar)
      if next > limit { break }
      if scalar == "\\" { text.append(UInt8(ascii: "\\")) }
      while offset < next {
        text.append(bytes.byte(at: offset))
        offset += 1
      }
    } else {
      if offset >= limit { break }
      text.append(contentsOf: "\\x\(hexadecimal(UInt64(bytes.byte(at: offset)), digits: 2))".utf8)
      offset += 1
    }
  }
  let shown = String(decoding: text, as: UTF8.self)
  if offset == bytes.byteCount { return shown }
  return "\(shown)… \(counted(bytes.byteCount - offset, more: true))"
}

/// Renders bytes as text: printable UTF-8 unchanged, every other byte as `\xNN`.
package func printable(_ bytes: [UInt8], limit: Int = 256) -> String {
  printable(bytes.rawSpan, limit: limit)
}

/// Returns a finished text in which nothing can act on a terminal.
///
/// What `printable` would escape becomes `\xNN`, and so does each kept byte of a path. Line feeds,
/// tabs and backslashes stay, so a text that was made with `printable` does not change.
///
/// - Parameters:
///   - text: The text.
///   - replacement: Returns what to write for a scalar that would be escaped; nil to escape it.
/// - Returns: The text to write.
/// - Complexity: O(*n*)
@_specialize(where Text == String)
package func harmless<Text: StringProtocol>(
  _ text: Text,
  replacing replacement: (Unicode.Scalar) -> String? = { _ in nil }
) -> String {
  guard text.utf8.contains(where: { $0 >= 0x7f || $0 < 0x20 && $0 != 0x0A }) else {
    return String(text)
  }
  var shown = ""
  for scalar in text.unicodeScalars {
    if scalar == "\n" || scalar == "\t" || isPrintable(scalar) {
      shown.unicodeScalars.append(scalar)
    } else {
      let bytes = scalar.keptByte.map { [$0] } ?? Array(scalar.utf8)
      shown +=
        replacement(scalar) ?? bytes.map { "\\x" + hexadecimal(UInt64($0), digits: 2) }.joined()
    }
  }
  return shown
}

/// Renders a number in lowercase hexadecimal, padded with zeros to a minimum width.
package func hexadecimal(_ value: UInt64, digits: Int = 1) -> String {
  let text = String(value, radix: 16)
  return String(repeating: "0", count: max(0, digits - text.utf8.count)) + text
}

/// Whether a terminal prints a scalar without side effects on the rest of the line.
private func isPrintable(_ scalar: Unicode.Scalar) -> Bool {
  if scalar.isASCII { return scalar.value >= 0x20 && scalar.value != 0x7f }
  switch scalar.properties.generalCategory {
  case .control, .format, .lineSeparator, .paragraphSeparator, .privateUse, .surrogate,
    .unassigned:
    return false
  default:
    return true
  }
}

/// Returns a count with its unit, such as `1 byte`, `2 bytes` or `2 more bytes`.
func counted(_ byteCount: Int, more: Bool) -> String {
  "\(byteCount)\(more ? " more" : "") byte\(byteCount == 1 ? "" : "s")"
}

/// Returns a text from another program as one line that cannot control a terminal.
package func harmlessLine(_ text: some StringProtocol) -> String {
  harmless(String(decoding: text.utf8.map { $0 == 0x0A ? 0x20 : $0 }, as: UTF8.self))
}
