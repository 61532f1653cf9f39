/// Writes metrics in the text format of Prometheus.
///
/// > Source: wire.md §19; prometheus.io, "Exposition formats".
package struct MetricsText: Sendable {
  /// Names and values of labels.
  package typealias Labels = KeyValuePairs<String, String>

  /// The text so far.
  package private(set) var bytes: [UInt8] = []

  /// Creates an empty text.
  package init() {}

  /// Writes a counter.
  package mutating func counter(_ name: String, _ help: String, _ value: some BinaryInteger) {
    begin(name, help, "counter")
    line(name, [:], String(value))
  }

  /// Writes a gauge.
  package mutating func gauge(
    _ name: String,
    _ help: String,
    _ value: some BinaryInteger,
    _ labels: Labels = [:]
  ) {
    begin(name, help, "gauge")
    line(name, labels, String(value))
  }

  /// Writes a gauge that is 1 or 0.
  package mutating func flag(_ name: String, _ help: String, _ isSet: Bool) {
    gauge(name, help, isSet ? 1 : 0)
  }

  /// Writes a histogram.
  package mutating func histogram(_ name: String, _ help: String, _ histogram: Histogram) {
    begin(name, help, "histogram")
    lines(name, [:], histogram)
  }

  /// Writes the values of a histogram for one set of labels.
  package mutating func lines(_ name: String, _ labels: Labels, _ histogram: Histogram) {
    var count: UInt64 = 0
    for (index, added) in histogram.counts.enumerated() {
      count += added
      let isLast = index == histogram.limits.count
      let limit = (key: "le", value: isLast ? "+Inf" : Self.label(histogram.limits[index]))
      write("\(name)_bucket", Array(labels) + [limit], String(count))
    }
    line("\(name)_sum", labels, "\(histogram.sum)")
    line("\(name)_count", labels, String(count))
  }

  /// The limit of a bucket as Go writes it, because queries match this text: `0.5`, `2`, `1.5e+06`.
  private static func label(_ limit: Double) -> String {
    guard let integer = Int(exactly: limit) else { return "\(limit)" }
    let digits = String(integer)
    guard digits.count > 6 else { return digits }
    var fraction = digits.dropFirst()
    while fraction.last == "0" { fraction.removeLast() }
    let exponent = (digits.count > 10 ? "e+" : "e+0") + String(digits.count - 1)
    return String(digits.prefix(1)) + (fraction.isEmpty ? "" : "." + fraction) + exponent
  }

  /// Begins a metric of which ``line(_:_:_:)`` writes the values.
  package mutating func begin(_ name: String, _ help: String, _ type: String) {
    write("# HELP \(name) \(help)\n# TYPE \(name) \(type)\n")
  }

  /// Writes one value of a metric.
  package mutating func line(_ name: String, _ labels: Labels, _ value: String) {
    write(name, Array(labels), value)
  }

  private mutating func write(_ name: String, _ labels: [Labels.Element], _ value: String) {
    write(name)
    for (index, label) in labels.enumerated() {
      write(index == 0 ? "{" : ",")
      write("\(label.key)=\"\(Self.escaped(label.value))\"")
    }
    write(labels.isEmpty ? " \(value)\n" : "} \(value)\n")
  }

  private static func escaped(_ value: String) -> String {
    value.reduce(into: "") { text, letter in
      switch letter {
      case "\\": text += "\\\\"
      case "\"": text += "\\\""
      case "\n": text += "\\n"
      default: text.append(letter)
      }
    }
  }

  private mutating func write(_ text: String) { bytes.append(contentsOf: text.utf8) }
}
