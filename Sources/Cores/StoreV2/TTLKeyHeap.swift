/// The nodes with an expiration time, earliest first.
///
/// Nodes with the same time are sorted by path.
///
/// > Deviation: in upstream, their order depends on the shape of the heap, which is random after a
/// > recovery. Two members can then give the same expirations different indexes.
/// >
/// > Source: features.md V2-6; upstream `etcdserver/api/v2store/ttl_key_heap.go`.
struct TTLKeyHeap: Sendable {
  /// A node and its expiration time.
  struct Entry: Sendable {
    var time: V2Time
    var path: String
    var node: V2NodeID
  }

  private(set) var entries: [Entry] = []
  private var positions: [V2NodeID: Int] = [:]

  var isEmpty: Bool { entries.isEmpty }
  var count: Int { entries.count }
  var first: Entry? { entries.first }

  /// Adds a node, or changes its expiration time.
  mutating func set(_ node: V2NodeID, path: String, time: V2Time) {
    remove(node)
    entries.append(Entry(time: time, path: path, node: node))
    positions[node] = entries.count - 1
    siftUp(entries.count - 1)
  }

  /// Removes a node if it is in the heap.
  mutating func remove(_ node: V2NodeID) {
    guard let position = positions.removeValue(forKey: node) else { return }
    let last = entries.removeLast()
    guard position < entries.count else { return }
    entries[position] = last
    positions[last.node] = position
    siftDown(position)
    siftUp(position)
  }

  /// Whether the heap order and the map of positions are correct.
  var isSound: Bool {
    positions.count == entries.count
      && entries.indices.allSatisfy { index in
        positions[entries[index].node] == index
          && (index == 0 || !precedes(index, (index - 1) / 2))
      }
  }

  private func precedes(_ one: Int, _ other: Int) -> Bool {
    let (left, right) = (entries[one], entries[other])
    return left.time != right.time
      ? left.time < right.time
      : left.path.utf8.lexicographicallyPrecedes(right.path.utf8)
  }

  private mutating func siftUp(_ start: Int) {
    var index = start
    while index > 0, precedes(index, (index - 1) / 2) {
      swap(index, (index - 1) / 2)
      index = (index - 1) / 2
    }
  }

  private mutating func siftDown(_ start: Int) {
    var index = start
    while true {
      var least = index
      for child in [2 * index + 1, 2 * index + 2]
      where child < entries.count && precedes(child, least) {
        least = child
      }
      guard least != index else { return }
      swap(index, least)
      index = least
    }
  }

  private mutating func swap(_ one: Int, _ other: Int) {
    entries.swapAt(one, other)
    positions[entries[one].node] = one
    positions[entries[other].node] = other
  }
}
