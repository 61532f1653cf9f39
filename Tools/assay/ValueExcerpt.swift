internal import ByteCoding

/// Excerpts of two values around their first difference.
struct ValueExcerpt: Equatable, Sendable {
  /// Excerpt of the first value, printable.
  var before: String
  /// Excerpt of the second value, printable.
  var after: String

  /// Number of bytes before the first difference.
  private static let leadByteCount = 12

  /// Cuts both values at the same offset, shortly before the first difference.
  ///
  /// - Parameters:
  ///   - before: The first value.
  ///   - after: The second value.
  ///   - limit: Number of bytes shown of each.
  /// - Complexity: O(*n*) in the bytes that are the same
  init(_ before: [UInt8], _ after: [UInt8], limit: Int = 48) {
    let same = zip(before, after).prefix { $0 == $1 }.count
    var start = same > Self.leadByteCount ? same - Self.leadByteCount : 0
    // Do not cut inside a UTF-8 character.
    while start > 0, before[start] & 0xc0 == 0x80 { start -= 1 }
    self.before = Self.text(before, from: start, limit: limit)
    self.after = Self.text(after, from: start, limit: limit)
  }

  private static func text(_ value: [UInt8], from start: Int, limit: Int) -> String {
    if value.isEmpty { return "(empty)" }
    let rest = Array(value[min(start, value.count)...])
    return (start > 0 ? "…" : "") + printable(rest, limit: limit)
  }
}
