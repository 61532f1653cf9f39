internal import SnapFormat

/// Id of a node in a tree; valid until the node is removed.
struct V2NodeID: Hashable, Sendable {
  var slot: Int
}

/// A directory or file of the v2 store.
///
/// > Source: formats.md §3.3; upstream `etcdserver/api/v2store/node.go`, `node`.
struct TreeNode: Sendable {
  var name: ByteText
  var parent: V2NodeID?
  var createdIndex: UInt64
  var modifiedIndex: UInt64
  var expireTime: V2Time?
  /// Value of a file; nil for a directory.
  var value: String?
  var children: [ByteText: V2NodeID] = [:]

  var isDirectory: Bool { value == nil }
}

/// The nodes of the v2 store, in one array with a list of free slots.
///
/// A copy is independent. No function is recursive, so deep paths cannot overflow the stack.
struct NodeTree: Sendable {
  private var nodes: [TreeNode]
  private var free: [Int] = []

  static let root = V2NodeID(slot: 0)

  /// Creates a tree with only the root.
  init() {
    nodes = [TreeNode(name: ByteText(""), createdIndex: 0, modifiedIndex: 0)]
  }

  /// Number of nodes.
  var count: Int { nodes.count - free.count }

  subscript(id: V2NodeID) -> TreeNode {
    get { nodes[id.slot] }
    _modify { yield &nodes[id.slot] }
  }

  /// The child with a name; nil if there is none.
  func child(of parent: V2NodeID, _ name: ByteText) -> V2NodeID? {
    nodes[parent.slot].children[name]
  }

  /// The children of a node, sorted by the bytes of their names.
  ///
  /// - Complexity: O(*n* log *n*)
  func children(of parent: V2NodeID) -> [V2NodeID] {
    nodes[parent.slot].children.sorted { $0.key < $1.key }.map(\.value)
  }

  /// Adds a node to a directory that has no child with this name.
  mutating func add(
    _ name: ByteText,
    to parent: V2NodeID,
    value: String?,
    index: UInt64,
    expireTime: V2Time? = nil
  ) -> V2NodeID {
    precondition(nodes[parent.slot].isDirectory, "\(path(of: parent)) is a file")
    precondition(child(of: parent, name) == nil, "\(name.text) already exists")
    let node = TreeNode(
      name: name,
      parent: parent,
      createdIndex: index,
      modifiedIndex: index,
      expireTime: expireTime,
      value: value
    )
    let id: V2NodeID
    if let slot = free.popLast() {
      id = V2NodeID(slot: slot)
      nodes[slot] = node
    } else {
      id = V2NodeID(slot: nodes.count)
      nodes.append(node)
    }
    nodes[parent.slot].children[name] = id
    return id
  }

  /// The path of a node.
  ///
  /// It is built from the names of all parents. Storing it in each node would take quadratic space
  /// in a deep tree.
  ///
  /// - Complexity: O(*n*) in the bytes of the path
  func path(of id: V2NodeID) -> String {
    var names: [ByteText] = []
    var next = id
    while let parent = nodes[next.slot].parent {
      names.append(nodes[next.slot].name)
      next = parent
    }
    return V2Path.join(names.reversed())
  }

  /// Removes a node and everything below it, and returns the removed ids, children first.
  ///
  /// - Complexity: O(*n* log *n*) in the removed nodes
  mutating func remove(_ top: V2NodeID) -> [V2NodeID] {
    precondition(top != Self.root, "the root is never removed")
    let removed = descendants(of: top).reversed().map(\.id)
    if let parent = nodes[top.slot].parent {
      nodes[parent.slot].children[nodes[top.slot].name] = nil
    }
    for id in removed {
      nodes[id.slot] = TreeNode(name: ByteText(""), createdIndex: 0, modifiedIndex: 0)
      free.append(id.slot)
    }
    return removed
  }

  /// Returns a node and its descendants, depth first, with siblings sorted by name.
  ///
  /// - Parameters:
  ///   - top: First node, at depth 0.
  ///   - depthMax: Maximum depth of the result.
  ///   - includes: Whether to include a descendant and everything below it.
  /// - Returns: The nodes, each with its depth below `top`.
  /// - Complexity: O(*n* log *n*)
  func descendants(
    of top: V2NodeID,
    depthMax: Int = .max,
    where includes: (TreeNode) -> Bool = { _ in true }
  ) -> [(depth: Int, id: V2NodeID)] {
    var result: [(depth: Int, id: V2NodeID)] = []
    var pending = [(depth: 0, id: top)]
    while let next = pending.popLast() {
      result.append(next)
      guard next.depth < depthMax else { continue }
      for child in children(of: next.id).reversed() where includes(nodes[child.slot]) {
        pending.append((next.depth + 1, child))
      }
    }
    return result
  }
}
