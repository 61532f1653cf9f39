internal import ByteCoding

/// HTML in which only literals are markup: every interpolated text is escaped.
///
/// Keys, paths and member names are hostile, so there is no way to interpolate a raw string.
struct Markup: ExpressibleByStringInterpolation, StringInterpolationProtocol {
  /// The HTML in UTF-8.
  private(set) var bytes: [UInt8] = []

  init(stringLiteral literal: StaticString) { appendLiteral(literal) }
  init(stringInterpolation markup: Markup) { self = markup }
  init(literalCapacity: Int, interpolationCount: Int) {}

  @inline(never)
  mutating func appendLiteral(_ literal: StaticString) { bytes += literal.description.utf8 }

  @inline(never)
  mutating func appendInterpolation(_ markup: Markup) { bytes += markup.bytes }

  @inline(never)
  mutating func appendInterpolation(_ number: some BinaryInteger) { bytes += String(number).utf8 }

  /// Appends text for an element or a quoted attribute; what is not printable becomes `\xNN`.
  @inline(never)
  mutating func appendInterpolation(_ text: String) {
    var shown = ""
    for scalar in text.unicodeScalars {
      switch scalar {
      case " "..."~": shown.unicodeScalars.append(scalar)
      case _: shown += printable(Array(scalar.utf8))
      }
    }
    bytes += escapedHTML(shown, as: .numeric).utf8
  }

  /// Appends a fraction as a percentage between 0 and 100.
  mutating func appendInterpolation(percent fraction: Double) {
    let hundredths = fraction > 0 ? Int(min(fraction, 1) * 10_000) : 0
    bytes += "\(hundredths / 100).\(hundredths / 10 % 10)\(hundredths % 10)%".utf8
  }

  /// Appends markup.
  mutating func add(_ markup: Markup) { appendInterpolation(markup) }

  /// Appends a term of a description list, unless it has no text.
  mutating func add(term: String, _ text: String?) {
    if let text, !text.isEmpty { add("<dt>\(term)</dt><dd>\(text)</dd>\n") }
  }

  /// Appends an item of a legend: the color of a CSS class, and its meaning.
  mutating func add(legend style: String, _ text: String) {
    add("<li><i class='\(style)'></i>\(text)</li>")
  }
}
