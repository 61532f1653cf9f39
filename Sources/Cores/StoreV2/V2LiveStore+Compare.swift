internal import SnapFormat

/// Writes that first compare a file with an expected state.
extension V2LiveStore {
  /// Expected state of a file; an empty value and index 0 match anything.
  package struct Comparison: Equatable, Sendable {
    /// Expected value; empty for any.
    package var value: String
    /// Expected modified index; 0 for any.
    package var index: UInt64

    /// Creates a comparison.
    package init(value: String = "", index: UInt64 = 0) {
      self.value = value
      self.index = index
    }
  }

  /// Changes the value and expiration of a file if it matches a comparison.
  package mutating func compareAndSwap(
    _ path: String,
    _ comparison: Comparison,
    value: String,
    ttl: V2TTLOptions = .permanent,
    now: V2Time
  ) throws(V2Error) -> V2Event {
    do throws(V2Error) {
      let path = V2Path.clean(path)
      try checkWritable(path)
      let id = try find(path)
      try check(id, path, comparison)
      let event = rewrite(.compareAndSwap, id, value: value, ttl, now)
      stats.compareAndSwapSuccess += 1
      return event
    } catch {
      fail(error.code == .rootReadOnly ? \.compareAndSwapSuccess : \.compareAndSwapFail)
      throw error
    }
  }

  /// Removes a file if it matches a comparison.
  package mutating func compareAndDelete(
    _ path: String,
    _ comparison: Comparison,
    now: V2Time
  ) throws(V2Error) -> V2Event {
    do throws(V2Error) {
      let path = V2Path.clean(path)
      let id = try find(path)
      try check(id, path, comparison)
      let event = remove(.compareAndDelete, id, now)
      stats.compareAndDeleteSuccess += 1
      return event
    } catch {
      let isCounted = error.code == .keyNotFound || error.code == .notDirectory
      fail(isCounted ? \.compareAndDeleteFail : \.compareAndDeleteSuccess)
      throw error
    }
  }

  /// - Throws: ``V2Error`` 102 for a directory, 101 if the file does not match.
  private func check(
    _ id: V2NodeID,
    _ path: String,
    _ comparison: Comparison
  ) throws(V2Error) {
    let node = tree[id]
    guard let value = node.value else {
      throw V2Error(.notFile, cause: path, index: currentIndex)
    }
    let isValue = comparison.value.isEmpty || comparison.value.hasSameBytes(as: value)
    let isIndex = comparison.index == 0 || comparison.index == node.modifiedIndex
    var causes: [String] = []
    if !isValue { causes.append("[\(comparison.value) != \(value)]") }
    if !isIndex { causes.append("[\(comparison.index) != \(node.modifiedIndex)]") }
    guard causes.isEmpty else {
      throw V2Error(.testFailed, cause: causes.joined(separator: " "), index: currentIndex)
    }
  }
}
