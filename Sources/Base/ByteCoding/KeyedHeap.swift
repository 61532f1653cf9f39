/// A ``BinaryHeap`` with one element for each id, which can be replaced or removed by that id.
@usableFromInline
package struct KeyedHeap<Element: Comparable & Identifiable> {
  @usableFromInline var heap = BinaryHeap<Element>()
  @usableFromInline var positions: [Element.ID: Int] = [:]

  /// Creates an empty heap.
  @inlinable
  package init() {}

  /// Number of elements.
  @inlinable package var count: Int { heap.count }

  /// The least element; nil if there is none.
  @inlinable package var first: Element? { heap.first }

  /// Returns the element with an id; nil if there is none.
  @inlinable
  package subscript(id: Element.ID) -> Element? { positions[id].map { heap.elements[$0] } }

  /// Adds an element, or replaces the one with the same id.
  ///
  /// - Complexity: O(log *n*)
  @inlinable
  package mutating func update(_ element: Element) {
    if let position = positions[element.id] {
      heap.settle(element, from: position) { positions[$0.id] = $1 }
    } else {
      heap.insert(element) { positions[$0.id] = $1 }
    }
  }

  /// Removes the element with an id, if there is one.
  ///
  /// - Complexity: O(log *n*)
  @inlinable
  package mutating func remove(_ id: Element.ID) {
    guard let position = positions.removeValue(forKey: id) else { return }
    heap.remove(at: position) { positions[$0.id] = $1 }
  }

  /// An element that is less than its parent, or not where its id leads; nil in a sound heap.
  ///
  /// - Complexity: O(*n*)
  package var misplaced: Element? {
    heap.elements.enumerated().first { position, element in
      positions[element.id] != position || positions.count != count
        || element < heap.elements[max(position - 1, 0) / 2]
    }?.element
  }
}

extension KeyedHeap: Sendable where Element: Sendable, Element.ID: Sendable {}
