/// Parses values in the syntax of Go.
enum GoValue {
  /// A time such as `1h0m0s`, `1.5s` or `100ms`, in whole milliseconds; nil for any other text.
  static func milliseconds(_ text: String) -> Int64? {
    if text == "0" { return 0 }
    var rest = text[...]
    var sum = 0.0
    while !rest.isEmpty {
      let digits = rest.prefix { $0.isNumber || $0 == "." }
      rest = rest.dropFirst(digits.count)
      let letters = rest.prefix { !$0.isNumber && $0 != "." }
      rest = rest.dropFirst(letters.count)
      guard let number = Double(digits), let unit = units[String(letters)] else { return nil }
      sum += number * unit
    }
    return text.isEmpty || sum >= 9e15 ? nil : Int64(sum)
  }

  private static let units = [
    "h": 3_600_000, "m": 60_000, "s": 1_000, "ms": 1, "us": 0.001, "µs": 0.001, "μs": 0.001,
    "ns": 0.000_001,
  ]
}
