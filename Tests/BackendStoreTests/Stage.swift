import BackendStore
import BoltStore
import Environment
import SchemaFormat

/// A backend on files in memory, with small pages so that a few rows need several pages.
final class Stage {
  let files = InMemoryFileSystem()
  let path = "db"
  private(set) var backend: Backend

  /// Opens a backend and creates its buckets.
  init(
    _ change: (inout BackendOptions) -> Void = { _ in },
    preCommit: Backend.PreCommitHook? = nil
  ) throws {
    backend = try Backend(opening: path, in: files, Self.options(change), preCommit: preCommit)
    try createBuckets()
  }

  /// Returns options with small pages.
  static func options(_ change: (inout BackendOptions) -> Void = { _ in }) -> BackendOptions {
    BackendOptions {
      $0.storage.pageByteCount = 1024
      $0.storage.growthByteCount = 1 << 14
      change(&$0)
    }
  }

  /// Creates the buckets that the tests use, and commits.
  private func createBuckets() throws {
    try backend.write { batch throws(BackendError) in
      for bucket in [EtcdBucket.key, .meta, .lease] { try batch.createBucket(bucket) }
    }
    try backend.forceCommit()
  }

  /// Opens the database again, as after a crash.
  func reopen(_ change: (inout BackendOptions) -> Void = { _ in }) throws {
    backend = try Backend(opening: path, in: files, Self.options(change))
  }

  /// Writes a row in its own critical section.
  func put(_ key: String, _ value: String, in bucket: EtcdBucket = .lease) throws {
    try backend.write { batch throws(BackendError) in
      try batch.put(bytes(value), for: bytes(key), in: bucket)
    }
  }

  /// Deletes a key in its own critical section.
  func delete(_ key: String, in bucket: EtcdBucket = .lease) throws {
    try backend.write { batch throws(BackendError) in
      try batch.delete(bytes(key), in: bucket)
    }
  }
}

/// Returns the UTF-8 bytes of a text.
func bytes(_ text: String) -> [UInt8] { Array(text.utf8) }

extension BufferedReader {
  /// Returns a value as text.
  func text(_ key: String, in bucket: EtcdBucket = .lease) throws -> String? {
    try value(for: bytes(key), in: bucket).map { String(decoding: $0, as: UTF8.self) }
  }

  /// Returns rows as text: `key=value`.
  func texts(
    in bucket: EtcdBucket = .lease,
    from start: String = "",
    to end: String? = nil,
    limit: Int = .max
  ) throws -> [String] {
    try rows(in: bucket, from: bytes(start), to: end.map(bytes), limit: limit).map { row in
      String(decoding: row.key, as: UTF8.self) + "=" + String(decoding: row.value, as: UTF8.self)
    }
  }
}
