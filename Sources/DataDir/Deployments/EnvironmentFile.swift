/// A file of variables such as `ETCD_NAME=m1`, as a unit of systemd has it for `EnvironmentFile=`.
///
/// > Source: systemd.exec(5); `src/basic/env-file.c` in systemd.
struct EnvironmentFile {
  /// An assignment, or any other line.
  private struct Line {
    var text: Substring
    /// Name of the flag that it sets; nil for none.
    var flag: String?
    var value = ""
  }

  private var lines: [Line] = []

  /// Returns the flag for a variable; nil if etcd does not read the variable.
  static func flag(of variable: String) -> String? {
    guard variable.hasPrefix("ETCD_") else { return nil }
    return String(variable.dropFirst(5).lowercased().map { $0 == "_" ? "-" : $0 })
  }

  /// Reads a text; nil if its first line that is no comment is no assignment.
  ///
  /// - Throws: ``DeploymentError`` for a later line that is none.
  init?(_ bytes: [UInt8], path: String) throws(DeploymentError) {
    var rest = String(decoding: bytes, as: UTF8.self).unicodeScalars[...]
    var (number, hasAssignment) = (1, false)
    while !rest.isEmpty {
      let whole = rest
      var line = Line(text: "")
      rest = rest.drop { $0 == " " || $0 == "\t" }
      if rest.starts(with: "export ".unicodeScalars) { rest = rest.dropFirst(7) }
      let name = rest.prefix { $0 == "_" || $0.isASCII && $0.properties.isXIDContinue }
      let after = rest.dropFirst(name.count).drop { $0 == " " }
      if !name.isEmpty, after.first == "=" {
        rest = after.dropFirst()
        guard let value = Self.value(&rest) else {
          throw DeploymentError(path, "line \(number): a quote is not closed")
        }
        (line.flag, line.value, hasAssignment) = (Self.flag(of: String(name)), value, true)
      } else if let first = rest.first, !"#;\n".unicodeScalars.contains(first) {
        guard hasAssignment else { return nil }
        throw DeploymentError(path, "line \(number) is not NAME=VALUE")
      }
      rest = rest.drop { $0 != "\n" }
      line.text = Substring(whole[..<rest.startIndex])
      number += line.text.utf8.count { $0 == 0x0A } + 1
      lines.append(line)
      rest = rest.dropFirst()
    }
    if !hasAssignment { return nil }
  }

  /// Reads up to the end of a value; nil if a quote is not closed.
  private static func value(_ rest: inout Substring.UnicodeScalarView) -> String? {
    var (value, blanks) = ("", "")
    // A quote is one only at the beginning, or after another quoted part.
    var (quote, isBare) = (Unicode.Scalar?.none, false)
    while let scalar = rest.first, scalar != "\n" || quote != nil {
      rest = rest.dropFirst()
      if scalar == quote {
        quote = nil
      } else if quote == nil, scalar == " " || scalar == "\t" {
        if isBare { blanks.unicodeScalars.append(scalar) }
      } else if quote == nil, !isBare, scalar == "'" || scalar == "\"" {
        quote = scalar
      } else {
        (value, blanks, isBare) = (value + blanks, "", quote == nil)
        guard scalar == "\\", quote != "'", let next = rest.popFirst() else {
          value.unicodeScalars.append(scalar)
          continue
        }
        if quote != nil, !"\"\\`$\n".unicodeScalars.contains(next) { value += "\\" }
        if next != "\n" { value.unicodeScalars.append(next) }
      }
    }
    return quote == nil ? value : nil
  }

  /// The flags that the variables set.
  var flags: [String: String] {
    Dictionary(lines.compactMap { line in line.flag.map { ($0, line.value) } }) { $1 }
  }

  /// Returns the text with other values of some flags; all other lines stay as they are.
  func setting(_ changes: [(name: String, value: String)]) -> String {
    let kept = lines.filter { line in !changes.contains { $0.name == line.flag } }
    let added = changes.map { name, value in
      var text = "ETCD_" + name.uppercased().map { $0 == "-" ? "_" : $0 } + "=\""
      for scalar in value.unicodeScalars {
        if "\"\\`$".unicodeScalars.contains(scalar) { text += "\\" }
        text.unicodeScalars.append(scalar)
      }
      return text + "\""
    }
    return (kept.map { String($0.text) } + added).map { $0 + "\n" }.joined()
  }
}
