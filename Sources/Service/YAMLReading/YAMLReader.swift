package import ByteCoding

/// Why a text is not read as YAML; no message quotes the text, which may hold secrets.
package enum YAMLError: Error, Equatable, Sendable {
  /// libyaml, or a function of it, is not installed.
  case missingLibrary(String)
  /// The text breaks the syntax, or a limit.
  case invalid(line: Int, String)

  /// One-line error message.
  package var message: String {
    switch self {
    case .missingLibrary(let name): "reading YAML needs \(name), of the package libyaml-0-2"
    case .invalid(let line, let problem): "line \(line): \(problem)"
    }
  }
}

/// Reads YAML with the meaning that etcd and Kubernetes give it.
///
/// Both convert it to JSON first, by the rules of YAML 1.1: `yes` is true, `010` is eight, and `<<`
/// merges mappings. Of two equal keys the last one counts.
///
/// > Source: `sigs.k8s.io/yaml`, `YAMLToJSON`; `decode.go` and `resolve.go` in go-yaml v2.
package struct YAMLReader {
  /// Greatest size of a text, in bytes.
  package static let byteCountMax = 4 << 20
  /// Greatest number of values, with those that aliases repeat.
  private static let valueCountMax = 1_000_000
  /// Greatest depth of nesting.
  private static let depthMax = 100

  /// A value, with what it costs if an alias repeats it.
  private struct Node {
    var value: JSONValue
    var count = 1
    var depth = 1
    var isMergeKey = false
  }

  private let events: YAMLEvents
  private var anchors: [String: Node] = [:]
  private var valueCount = 0

  /// Whether libyaml is installed.
  package static var isAvailable: Bool { YAMLEvents.missing == nil }

  /// Returns the documents of a text; JSON is YAML, too.
  ///
  /// - Parameters:
  ///   - bytes: The text, in UTF-8 or UTF-16.
  ///   - limit: Number of documents after which the rest is not read.
  /// - Returns: The documents; none for a text without any.
  /// - Throws: ``YAMLError``.
  /// - Complexity: O(*n*)
  package static func documents(
    in bytes: [UInt8],
    limit: Int = .max
  ) throws(YAMLError) -> [JSONValue] {
    var reader = YAMLReader(events: try YAMLEvents(bytes))
    var documents: [JSONValue] = []
    while documents.count < limit, let node = try reader.node(depth: 0) {
      documents.append(node.value)
    }
    return documents
  }

  private func invalid(_ problem: String) -> YAMLError { .invalid(line: events.line, problem) }

  /// Reads the next value; nil at the end of a collection or of the text.
  private mutating func node(depth: Int) throws(YAMLError) -> Node? {
    var (node, anchor): (Node, String?)
    switch try events.next() {
    case nil, .end: return nil
    case .alias(let name):
      guard let known = anchors[name] else { throw invalid("an alias has no anchor before it") }
      (node, anchor) = (known, nil)
      valueCount += known.count
    case .scalar(let text, let tag, let isPlain, let name):
      (node, anchor) = (Node(value: Self.scalar(text, tag: tag, isPlain: isPlain)), name)
      node.isMergeKey = isPlain && text == "<<"
    case .start(let isMapping, let name):
      guard depth < Self.depthMax else { throw invalid("nested deeper than \(Self.depthMax)") }
      (node, anchor) = (try collection(isMapping: isMapping, depth: depth + 1), name)
    }
    valueCount += 1
    guard valueCount <= Self.valueCountMax, depth + node.depth <= Self.depthMax + 1 else {
      throw invalid("more than \(Self.valueCountMax) values, or aliases that nest too deeply")
    }
    if let anchor { anchors[anchor] = node }
    return node
  }

  private mutating func collection(isMapping: Bool, depth: Int) throws(YAMLError) -> Node {
    var items: [Node] = []
    while let item = try node(depth: depth) { items.append(item) }
    return Node(
      value: isMapping ? .object(try members(items)) : .array(items.map(\.value)),
      count: items.reduce(1) { $0 + $1.count },
      depth: (items.map(\.depth).max() ?? 0) + 1
    )
  }

  /// Makes members of keys and values in turn.
  private func members(_ items: [Node]) throws(YAMLError) -> [JSONMember] {
    var (members, places) = ([JSONMember](), [String: Int]())
    func set(_ member: JSONMember) {
      if let place = places[member.name] { return members[place] = member }
      places[member.name] = members.count
      members.append(member)
    }
    for place in stride(from: 0, to: items.count - 1, by: 2) {
      let (key, value) = (items[place], items[place + 1].value)
      guard key.isMergeKey else {
        guard let name = key.value.scalarText else { throw invalid("a key is no text") }
        set(JSONMember(name: name, value: value))
        continue
      }
      // Of several mappings, the first one counts most.
      for merged in (value.arrayValue ?? [value]).reversed() {
        guard let all = merged.objectValue else { throw invalid("`<<` merges only mappings") }
        for member in all { set(member) }
      }
    }
    return members
  }

  private static func scalar(_ text: String, tag: String?, isPlain: Bool) -> JSONValue {
    let type = tag.map { $0.hasPrefix("tag:yaml.org,2002:") ? String($0.dropFirst(18)) : "str" }
    if type == "binary", let bytes = Base64.decode(text.filter { !$0.isWhitespace }) {
      return .string(String(decoding: bytes, as: UTF8.self))
    }
    guard type.map({ ["bool", "float", "int", "null"].contains($0) }) ?? isPlain else {
      return .string(text)
    }
    switch text {
    case "", "~", "null", "Null", "NULL": return .null
    case "y", "Y", "yes", "Yes", "YES", "on", "On", "ON", "true", "True", "TRUE": return .bool(true)
    case "n", "N", "no", "No", "NO", "off", "Off", "OFF", "false", "False", "FALSE":
      return .bool(false)
    case _: return number(text).map(JSONValue.number) ?? .string(text)
    }
  }

  /// Returns a number as JSON writes it; nil for any other text.
  private static func number(_ text: String) -> String? {
    guard let first = text.utf8.first, "+-.0123456789".utf8.contains(first) else { return nil }
    let plain = text.filter { $0 != "_" }
    var digits = plain.dropFirst(plain.hasPrefix("+") || plain.hasPrefix("-") ? 1 : 0)
    var radix = digits.hasPrefix("0") ? 8 : 10
    if let known = ["0x": 16, "0o": 8, "0b": 2][digits.prefix(2).lowercased()] {
      (digits, radix) = (digits.dropFirst(2), known)
    }
    if digits.first?.isHexDigit == true, let value = UInt64(digits, radix: radix) {
      return (plain.hasPrefix("-") && value > 0 ? "-" : "") + String(value)
    }
    guard plain.utf8.allSatisfy("+-.0123456789eE".utf8.contains), let value = Double(plain),
      value.isFinite
    else { return nil }
    return Int64(exactly: value).map { String($0) } ?? "\(value)"
  }
}

extension JSONValue {
  /// The text that a setting of type string gets for a single value; nil for any other.
  package var scalarText: String? {
    switch self {
    case .bool(let value): "\(value)"
    case .number(let text), .string(let text): text
    case .null, .array, .object: nil
    }
  }
}
