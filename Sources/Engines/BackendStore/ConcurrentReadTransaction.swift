internal import BoltStore
internal import ByteCoding
package import SchemaFormat

/// A read of the backend in the state in which the read began.
///
/// The pages of that state cannot be reused until the read ends, so ``end()`` must be called.
///
/// > Source: `server/storage/backend/read_tx.go`, `concurrentReadTx`, in etcd.
package final class ConcurrentReadTransaction {
  private let backend: Backend
  private let shared: SharedRead
  private let buffer: ReadBuffer
  /// Whether the read has ended.
  package private(set) var isEnded = false

  init(of backend: Backend, _ shared: SharedRead) {
    self.backend = backend
    self.shared = shared
    buffer = backend.readBuffer
    shared.acquire()
    backend.concurrentReadCount += 1
  }

  /// Ends the read; after the last read of a state, its pages can be reused.
  ///
  /// > Source: `server/storage/backend/read_tx.go`, `concurrentReadTx.RUnlock`.
  package func end() throws(BackendError) {
    precondition(!isEnded, "a concurrent read ended twice")
    isEnded = true
    backend.concurrentReadCount -= 1
    try shared.release()
  }
}

extension ConcurrentReadTransaction: BufferedReader {
  package func value(
    for key: [UInt8],
    in bucket: EtcdBucket
  ) throws(BackendError) -> [UInt8]? {
    try visibleRead.value(for: key, in: bucket, buffer)
  }

  package func visit(
    _ bucket: EtcdBucket,
    from start: [UInt8],
    to end: [UInt8]?,
    limit: Int,
    _ body: (RawSpan, RawSpan) -> Bool
  ) throws(BackendError) {
    let rows = try visibleRead.rows(of: bucket, buffer)
    try withStorage { () throws(BoltStoreError) in
      try rows.visit(from: start, to: end, limit: limit, body)
    }
  }

  private var visibleRead: SharedRead {
    precondition(!isEnded, "the concurrent read has ended")
    return shared
  }
}
