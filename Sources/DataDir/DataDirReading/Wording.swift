internal import ByteCoding

/// Returns a number with its noun: `1 entry`, `1200 entries`.
package func counted(_ number: Int, _ noun: String) -> String { "\(number) " + form(noun, number) }

/// Returns a number with thousands separators and its noun: `1,200 entries`.
package func countedGrouped(_ number: Int, _ noun: String) -> String {
  "\(grouped(number)) " + form(noun, number)
}

private func form(_ noun: String, _ number: Int) -> String {
  if number == 1 { return noun }
  return noun.hasSuffix("y") && !noun.hasSuffix("ey") ? "\(noun.dropLast())ies" : "\(noun)s"
}

/// Returns a number with thousands separators, for sizes; numbers for commands have none.
package func grouped(_ number: some BinaryInteger) -> String {
  let digits = String(number)
  var text = ""
  for (place, digit) in digits.enumerated() {
    let rest = digits.count - place
    if place > 0, rest % 3 == 0, digits.first != "-" || place > 1 { text += "," }
    text.append(digit)
  }
  return text
}

/// Joins paths or names for a sentence: `a`, `a and b`, `a, b and c`.
package func listed(_ names: [String]) -> String {
  let names = names.map(shown)
  guard let last = names.last, names.count > 1 else { return names.first ?? "" }
  return names.dropLast().joined(separator: ", ") + " and " + last
}

/// Escapes a path or a name, so that it cannot control the terminal.
package func shown(_ text: String) -> String { printable(text.systemBytes, limit: 4096) }
