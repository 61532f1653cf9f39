/// Elements sorted into numbered groups, all in one array.
///
/// An array for each of a million keys would take several times the memory of its elements.
struct Groups<Element: Sendable>: Sendable {
  private var elements: [Element]
  /// Where each group begins, and where the last one ends.
  private var starts: [Int32]

  /// Sorts elements, and keeps their order inside each group.
  ///
  /// - Parameters:
  ///   - unsorted: The elements.
  ///   - numbers: The group of each.
  ///   - count: Number of groups.
  /// - Complexity: O(*n*) in the elements and groups
  init(_ unsorted: [Element] = [], in numbers: [Int32] = [], count: Int = 0) {
    (elements, starts) = (unsorted, Array(repeating: 0, count: count + 1))
    for number in numbers { starts[Int(number)] += 1 }
    for number in starts.indices.dropFirst() { starts[number] += starts[number - 1] }
    for (element, number) in zip(unsorted.reversed(), numbers.reversed()) {
      starts[Int(number)] -= 1
      elements[Int(starts[Int(number)])] = element
    }
  }

  /// The elements of a group.
  subscript(number: Int32) -> ArraySlice<Element> {
    elements[Int(starts[Int(number)])..<Int(starts[Int(number) + 1])]
  }
}
