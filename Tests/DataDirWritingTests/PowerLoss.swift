import Environment
import TestSupport
import Testing

/// Lets the power fail at each change of a write, and looks at everything the disk may then hold.
struct PowerLoss {
  /// Makes the disk before the write.
  var disk: () throws -> InMemoryFileSystem
  /// The name that the result gets when it is complete.
  var target: String

  /// Calls `look` with each disk on which the target exists.
  ///
  /// - Returns: Number of changes that the write makes.
  @discardableResult
  func tryAll(
    _ write: (InMemoryFileSystem) throws -> Void,
    _ look: (InMemoryFileSystem) throws -> Void
  ) throws -> Int {
    for count in 1... {
      let disk = try disk()
      disk.losePower(at: count)
      var isDone = true
      do { try write(disk) } catch { isDone = false }
      var foundCount = 0
      for keepsAll in [true, false] {
        try disk.forEachCrash(keepingAll: keepsAll, differingBy: 1) { crashed in
          guard try crashed.exists(target) else { return }
          foundCount += 1
          try look(crashed)
        }
      }
      guard isDone else { continue }
      #expect(foundCount > 0, "nothing is left of a finished write")
      return count - 1
    }
    return 0
  }
}

extension InMemoryFileSystem {
  /// Whether files still have the same bytes.
  func holds(_ files: [String: [UInt8]]) throws -> Bool {
    try files.allSatisfy { path, bytes in
      try contents(of: path, byteCountMax: .max) == bytes
    }
  }
}
