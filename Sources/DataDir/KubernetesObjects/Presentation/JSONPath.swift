package import ByteCoding

/// A template as `kubectl get -o jsonpath=` takes it.
///
/// It has text, `{"text"}`, `{range …}` up to `{end}`, and paths of `.name`, `['name']`, `[N]`, `[*]`
/// and `[?(@.name=="value")]`. A field that is missing prints nothing.
///
/// > Source: `util/jsonpath`, in kubernetes/client-go.
package struct JSONPath: Sendable {
  private enum Step: Sendable {
    case member(String)
    case index(Int)
    case all
    case filter([String], value: String, isEqual: Bool)
  }

  private indirect enum Part: Sendable {
    case text(String)
    case path([Step])
    case range([Step], [Part])
  }

  private let parts: [Part]

  /// Parses a template; nil if it has anything else.
  package init?(_ template: String) {
    var (rest, open) = (template[...], [(steps: [Step](), parts: [Part]())])
    while !rest.isEmpty {
      let text = rest.prefix { $0 != "{" }
      open[open.count - 1].parts.append(.text(String(text)))
      rest = rest.dropFirst(text.count)
      guard rest.popFirst() != nil else { break }
      var isQuoted = false
      let action = rest.prefix { letter in
        if letter == "\"" { isQuoted.toggle() }
        return isQuoted || letter != "}"
      }
      rest = rest.dropFirst(action.count)
      guard rest.popFirst() != nil else { return nil }
      if action == "end", open.count > 1, let (steps, body) = open.popLast() {
        open[open.count - 1].parts.append(.range(steps, body))
      } else if action.hasPrefix("range "), open.count < 16,
        let steps = Self.steps(action.dropFirst(6))
      {
        open.append((steps, []))
      } else if let part = Self.literal(action).map(Part.text) ?? Self.steps(action).map(Part.path)
      {
        open[open.count - 1].parts.append(part)
      } else {
        return nil
      }
    }
    guard open.count == 1 else { return nil }
    parts = open[0].parts
  }

  private static func literal(_ text: Substring) -> String? {
    guard text.count >= 2, let quote = text.first, "\"'".contains(quote), text.last == quote else {
      return nil
    }
    return String(text.dropFirst().dropLast()).replacing("\\n", with: "\n").replacing(
      "\\t",
      with: "\t"
    )
  }

  private static func steps(_ text: Substring) -> [Step]? {
    var (rest, steps) = (text.drop { " $@".contains($0) }, [Step]())
    while let first = rest.popFirst() {
      if first == "." {
        var name = ""
        while let letter = rest.first, letter != ".", letter != "[" {
          rest = rest.dropFirst(letter == "\\" ? 1 : 0)
          if let own = rest.popFirst() { name.append(own) }
        }
        guard rest.first != "." || !name.isEmpty else { return nil }
        if !name.isEmpty { steps.append(name == "*" ? .all : .member(name)) }
        continue
      }
      let inner = rest.prefix { $0 != "]" }
      rest = rest.dropFirst(inner.count)
      guard first == "[", rest.popFirst() != nil, let step = step(inner) else { return nil }
      steps.append(step)
    }
    return steps
  }

  private static func step(_ inner: Substring) -> Step? {
    if inner == "*" { return .all }
    if let index = Int(inner) { return .index(index) }
    if let name = literal(inner) { return .member(name.replacing("\\.", with: ".")) }
    guard inner.hasPrefix("?(@."), inner.hasSuffix(")"),
      let sign = inner.firstRange(of: "==") ?? inner.firstRange(of: "!=")
    else { return nil }
    let names = inner[..<sign.lowerBound].dropFirst(4).split { $0 == "." || $0 == " " }
    let value = inner[sign.upperBound...].dropLast().drop { $0 == " " }
    return .filter(
      names.map(String.init),
      value: literal(value) ?? String(value),
      isEqual: inner[sign] == "=="
    )
  }

  /// Fills in the template.
  package func text(of value: JSONValue) -> String { Self.text(parts, value) }

  private static func text(_ parts: [Part], _ value: JSONValue) -> String {
    parts.map { part in
      switch part {
      case .text(let text): text
      case .path(let steps): found(steps, in: value).map(printed).joined(separator: " ")
      case .range(let steps, let body): found(steps, in: value).map { text(body, $0) }.joined()
      }
    }.joined()
  }

  private static func found(_ steps: [Step], in root: JSONValue) -> [JSONValue] {
    steps.reduce([root]) { values, step in
      values.flatMap { value -> [JSONValue] in
        let items = value.arrayValue ?? []
        switch step {
        case .member(let name): return [value[name]].compactMap { $0 }
        case .all: return value.objectValue?.map(\.value) ?? items
        case .index(let index):
          let place = index < 0 ? items.count + index : index
          return items.indices.contains(place) ? [items[place]] : []
        case .filter(let names, let wanted, let isEqual):
          return items.filter { item in
            names.reduce(Optional(item)) { $0?[$1] }.map { (printed($0) == wanted) == isEqual }
              ?? false
          }
        }
      }
    }
  }

  private static func printed(_ value: JSONValue) -> String {
    if let text = value.stringValue { return text }
    var writer = JSONWriter()
    writer.value(value.withSortedMembers)
    return String(decoding: writer.bytes, as: UTF8.self)
  }
}
