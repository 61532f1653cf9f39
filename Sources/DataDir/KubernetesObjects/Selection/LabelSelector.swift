package import ByteCoding

/// A selector as `kubectl get -l` takes it: `app=web,tier in (a,b),!canary`.
///
/// > Source: `pkg/labels/selector.go`, in kubernetes/apimachinery.
package struct LabelSelector: Sendable {
  /// A label that must, or must not, exist with one of some values; nil for any value.
  private var terms: [(name: String, values: [String]?, isWanted: Bool)] = []

  /// Parses a selector; nil if it is none.
  package init?(_ text: String) {
    var (parts, isInList) = ([""], false)
    for letter in text {
      if letter == "(" || letter == ")" { isInList = letter == "(" }
      if letter == ",", !isInList {
        parts.append("")
      } else {
        parts[parts.count - 1].append(letter)
      }
    }
    for part in parts {
      var rest = part.drop(while: \.isWhitespace)
      let isNegated = rest.hasPrefix("!")
      rest = rest.dropFirst(isNegated ? 1 : 0)
      let name = String(rest.prefix(while: Self.isInName))
      let test = rest.dropFirst(name.count).filter { !$0.isWhitespace }
      guard !name.isEmpty, test.isEmpty || !isNegated else { return nil }
      guard let sign = ["==", "=", "!=", "in(", "notin(", ""].first(where: test.hasPrefix),
        sign.hasSuffix("(") == test.hasSuffix(")"), !sign.isEmpty || test.isEmpty
      else { return nil }
      let values = test.dropFirst(sign.count).dropLast(sign.hasSuffix("(") ? 1 : 0)
        .split(separator: ",", omittingEmptySubsequences: false).map(String.init)
      guard values.joined().allSatisfy(Self.isInName) else { return nil }
      terms.append(
        (name, sign.isEmpty ? nil : values, !isNegated && sign != "!=" && sign != "notin(")
      )
    }
  }

  private static func isInName(_ letter: Character) -> Bool {
    letter.isLetter || letter.isNumber || "-_./".contains(letter)
  }

  /// Whether an object has the labels.
  package func matches(_ object: JSONValue) -> Bool {
    terms.allSatisfy { name, values, isWanted in
      let label = object["metadata"]?["labels"]?[name]?.stringValue
      return isWanted == (label.map { values?.contains($0) ?? true } ?? false)
    }
  }
}
