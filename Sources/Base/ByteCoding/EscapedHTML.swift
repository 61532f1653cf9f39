/// How HTML spells the characters that would be markup.
package enum HTMLReferences: Sendable {
  /// By name, such as `&lt;`; for elements, and attributes with double quotes.
  case named
  /// By number, such as `&#60;`; also for attributes with single quotes.
  case numeric
}

/// Returns a text that HTML shows as it is, in an element or in a quoted attribute.
///
/// It goes by scalars, because `<` and a combining mark after it are one `Character`.
package func escapedHTML(_ text: String, as references: HTMLReferences = .named) -> String {
  var escaped = ""
  for scalar in text.unicodeScalars {
    switch (scalar, references) {
    case ("&", .named): escaped += "&amp;"
    case ("<", .named): escaped += "&lt;"
    case (">", .named): escaped += "&gt;"
    case ("\"", .named): escaped += "&quot;"
    case ("&", _), ("<", _), (">", _), ("\"", _), ("'", .numeric): escaped += "&#\(scalar.value);"
    default: escaped.unicodeScalars.append(scalar)
    }
  }
  return escaped
}
