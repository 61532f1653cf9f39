package import BoltStore
internal import Environment
package import SchemaFormat

/// Errors of the backend.
package enum BackendError: Error, Equatable, Sendable {
  /// A read or write in a batch names a bucket that does not exist; upstream panics.
  case bucketNotFound(EtcdBucket)
  /// The backend was closed.
  case closed
  /// A commit or defragmentation failed and it is unknown what is durable; reopen the database.
  case poisoned(BoltStoreError)
  /// All names for a temporary file are taken.
  case temporaryFilesLeft(path: String, count: Int)
  /// An invariant of the backend is broken; this is a bug of the implementation.
  case brokenInvariant(String)
  /// The database returned an error.
  case storage(BoltStoreError)
}

extension BackendError {
  /// The error as one line of text.
  package var message: String {
    switch self {
    case .bucketNotFound(let bucket): "failed to find a bucket: \(bucket.rawValue)"
    case .closed: "the backend is closed"
    case .poisoned(let error): "the backend must be opened anew: \(error.message)"
    case .temporaryFilesLeft(let path, let count):
      "\(path): \(count) temporary files are left over, remove them first"
    case .brokenInvariant(let what): "invariant broken: \(what)"
    case .storage(let error): error.message
    }
  }
}

/// Runs a body that uses the database, and converts its errors.
@inline(__always)
func withStorage<Value>(
  _ body: () throws(BoltStoreError) -> Value
) throws(BackendError) -> Value {
  do throws(BoltStoreError) {
    return try body()
  } catch {
    throw .storage(error)
  }
}

/// Runs a body that uses the file system, and converts its errors.
func withFiles<Value>(_ body: () throws(FileError) -> Value) throws(BackendError) -> Value {
  do throws(FileError) {
    return try body()
  } catch {
    throw .storage(.file(error))
  }
}
