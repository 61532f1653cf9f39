internal import ByteCoding

/// A configuration file: JSON, or the part of YAML that etcd's sample file uses.
///
/// That is `name: value` on each line, comments, quoted texts, lists, and two groups of
/// indented lines: `client-transport-security` and `peer-transport-security`.
///
/// > Source: wire.md §20; `etcd.conf.yml.sample`, in etcd.
enum ConfigurationFile {
  /// Returns the flags that a file sets, in order.
  ///
  /// - Throws: ``SettingsProblem`` for a line that cannot be read.
  static func settings(
    in bytes: [UInt8]
  ) throws(SettingsProblem) -> [(name: String, value: String)] {
    if bytes.first(where: { $0 > 32 }) == UInt8(ascii: "{") { return try json(bytes) }
    var settings: [(name: String, value: String)] = []
    var group: String?
    let lines = String(decoding: bytes, as: UTF8.self).split(
      omittingEmptySubsequences: false,
      whereSeparator: \.isNewline
    )
    /// A list in brackets that goes over several lines.
    var list: (name: String, value: String)?
    for (number, line) in lines.enumerated() {
      let text = line.withoutComment.trimmed
      if text.isEmpty || text == "---" { continue }
      if let open = list {
        list = (open.name, open.value + text)
        if text.hasSuffix("]") {
          settings.append((open.name, (open.value + text).joinedList))
          list = nil
        }
        continue
      }
      if text.hasPrefix("- "), let last = settings.popLast() {
        let item = text.dropFirst().trimmed.unquoted
        settings.append((last.name, last.value.isEmpty ? item : last.value + "," + item))
        continue
      }
      guard let colon = text.firstIndex(of: ":") else {
        throw SettingsProblem(message: "config file: line \(number + 1) is not `name: value`")
      }
      let name = text[..<colon].trimmed.unquoted
      let value = text[text.index(after: colon)...].trimmed
      if line.first?.isWhitespace != true { group = nil }
      if value.hasPrefix("[") {
        if value.hasSuffix("]") {
          settings.append((flag(name, in: group), value.joinedList))
        } else {
          list = (flag(name, in: group), value)
        }
      } else if value.hasPrefix("{"), value != "{}" {
        throw SettingsProblem(
          message:
            "config file: line \(number + 1): write the settings of \(name) on indented lines"
        )
      } else if value.isEmpty, line.first?.isWhitespace != true {
        // A group follows, or the items of a list.
        group = name
        settings.append((name, ""))
      } else {
        settings.append((flag(name, in: group), value.unquoted))
      }
    }
    return settings.filter { !$0.value.isEmpty && $0.value != "null" }
  }

  private static func json(
    _ bytes: [UInt8]
  ) throws(SettingsProblem) -> [(name: String, value: String)] {
    do throws(JSONError) {
      let root = try JSONValue(parsing: bytes.rawSpan)
      return (root.objectValue ?? []).flatMap { member in
        guard let group = member.value.objectValue else {
          return [(member.name, member.value.text)]
        }
        return group.map { (flag($0.name, in: member.name), $0.value.text) }
      }
    } catch {
      throw SettingsProblem(message: "config file: \(error.message)")
    }
  }

  /// The flag of a setting that may stand in a group.
  private static func flag(_ name: String, in group: String?) -> String {
    switch (group, name) {
    case ("peer-transport-security", "allowed-cn"): "peer-cert-allowed-cn"
    case ("peer-transport-security", "allowed-hostname"): "peer-cert-allowed-hostname"
    case ("peer-transport-security", _): "peer-" + name
    case ("client-transport-security", "allowed-cn"): "client-cert-allowed-cn"
    case ("client-transport-security", "allowed-hostname"): "client-cert-allowed-hostname"
    default: name
    }
  }
}

extension StringProtocol {
  /// The text without a comment at its end.
  fileprivate var withoutComment: String {
    var quote: Character?
    var last: Character = " "
    var text = ""
    for letter in self {
      if let open = quote {
        if letter == open { quote = nil }
      } else if letter == "'" || letter == "\"" {
        quote = letter
      } else if letter == "#", last.isWhitespace {
        break
      }
      text.append(letter)
      last = letter
    }
    return text
  }

  /// The text without blanks at its ends.
  fileprivate var trimmed: String {
    var text = self[...]
    while text.first?.isWhitespace == true { text = text.dropFirst() }
    while text.last?.isWhitespace == true { text = text.dropLast() }
    return String(text)
  }

  /// The elements of a list in brackets, comma-separated.
  fileprivate var joinedList: String {
    dropFirst().dropLast().split(separator: ",").map(\.trimmed.unquoted)
      .filter { !$0.isEmpty }.joined(separator: ",")
  }

  /// The text without the quotes around it.
  fileprivate var unquoted: String {
    guard count >= 2, let first, first == last, first == "'" || first == "\"" else {
      return String(self)
    }
    return String(dropFirst().dropLast())
  }
}

extension JSONValue {
  /// The value in the syntax of a flag.
  fileprivate var text: String {
    switch self {
    case .null, .object: ""
    case .bool(let value): "\(value)"
    case .number(let text), .string(let text): text
    case .array(let values): values.map(\.text).joined(separator: ",")
    }
  }
}
