/// The keys as one attempt of ``EtcdClient/atomically(_:)`` sees them.
///
/// All reads show one revision, and the attempt's own writes.
///
/// > Source: features.md MV-16.
public struct STM: Sendable {
  fileprivate let client: EtcdClient
  /// The revision of the first read; 0 before it.
  fileprivate var revision: Int64 = 0
  fileprivate var reads: [ByteString: KeyValuePair?] = [:]
  fileprivate var writes: [ByteString: ByteString?] = [:]

  /// Returns the value of a key; nil if there is no such key.
  public mutating func value(of key: ByteString) async throws -> ByteString? {
    if let written = writes[key] { return written }
    if let read = reads[key] { return read?.value }
    let result = try await client.get(.key(key), .revision(revision))
    if revision == 0 { revision = result.revision }
    reads.updateValue(result.pairs.first, forKey: key)
    return result.pairs.first?.value
  }

  /// Sets the value of a key, if the attempt succeeds.
  public mutating func put(_ key: ByteString, _ value: ByteString) { writes[key] = value }

  /// Deletes a key, if the attempt succeeds.
  public mutating func delete(_ key: ByteString) { writes.updateValue(nil, forKey: key) }

  fileprivate var txn: Txn {
    Txn(if: reads.map { .modRevision(of: .key($0), .equal, $1?.modRevision ?? 0) })
      .then(writes.map { key, value in value.map { .put(key, $0) } ?? .delete(.key(key)) })
  }
}

extension EtcdClient {
  /// Runs `body`, and commits its writes if nothing that it has read has changed; else runs it again.
  ///
  /// So `body` must have no other effects. The server's limit for a transaction applies to the
  /// number of keys, 128 by default.
  public nonisolated(nonsending) func atomically<Value>(
    _ body: nonisolated(nonsending) (inout STM) async throws -> Value
  ) async throws -> Value {
    while true {
      var attempt = STM(client: self)
      let value = try await body(&attempt)
      if attempt.writes.isEmpty { return value }
      if try await commit(attempt.txn).succeeded { return value }
    }
  }
}
