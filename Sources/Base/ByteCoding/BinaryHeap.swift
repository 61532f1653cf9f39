/// A priority queue whose least element comes first.
///
/// The changes report each element that gets a new position to a closure `placed`. With these
/// positions, ``KeyedHeap`` finds an element without a search.
///
/// - Invariant: No element is less than its parent, which is at `(position - 1) / 2`.
@usableFromInline
package struct BinaryHeap<Element: Comparable> {
  @usableFromInline var elements: [Element] = []

  /// Creates an empty heap.
  @inlinable
  package init() {}

  /// Number of elements.
  @inlinable package var count: Int { elements.count }

  /// The least element; nil if there is none.
  @inlinable package var first: Element? { elements.first }

  /// Adds an element.
  ///
  /// - Complexity: O(log *n*)
  @inlinable
  package mutating func insert(_ element: Element) { insert(element) { _, _ in } }

  /// Removes and returns the least element; nil if there is none.
  ///
  /// - Complexity: O(log *n*)
  @inlinable
  package mutating func popFirst() -> Element? {
    guard let first else { return nil }
    remove(at: 0) { _, _ in }
    return first
  }

  /// Removes the elements that satisfy a condition.
  ///
  /// - Complexity: O(*n* log *n*)
  @inlinable
  package mutating func removeAll(where isRemoved: (Element) -> Bool) {
    elements.removeAll(where: isRemoved)
    // A sorted array is a heap.
    elements.sort()
  }

  @inlinable
  mutating func insert(_ element: Element, placed: (Element, Int) -> Void) {
    elements.append(element)
    settle(element, from: elements.count - 1, placed: placed)
  }

  @inlinable
  mutating func remove(at position: Int, placed: (Element, Int) -> Void) {
    let last = elements.removeLast()
    guard position < elements.count else { return }
    settle(last, from: position, placed: placed)
  }

  /// Overwrites the element at a position, and moves the new one up or down to its place.
  @inlinable
  mutating func settle(_ element: Element, from start: Int, placed: (Element, Int) -> Void) {
    var gap = start
    while gap > 0, element < elements[(gap - 1) / 2] {
      gap = fill(gap, from: (gap - 1) / 2, placed: placed)
    }
    while let child = leastChild(of: gap), elements[child] < element {
      gap = fill(gap, from: child, placed: placed)
    }
    elements[gap] = element
    placed(element, gap)
  }

  /// Moves an element into a gap, and returns the gap that it leaves.
  @inlinable
  mutating func fill(_ gap: Int, from source: Int, placed: (Element, Int) -> Void) -> Int {
    elements[gap] = elements[source]
    placed(elements[gap], gap)
    return source
  }

  @inlinable
  func leastChild(of position: Int) -> Int? {
    let left = 2 * position + 1
    guard left < elements.count else { return nil }
    return left + 1 < elements.count && elements[left + 1] < elements[left] ? left + 1 : left
  }
}

extension BinaryHeap: Sendable where Element: Sendable {}
