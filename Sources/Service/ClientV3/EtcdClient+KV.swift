internal import ClientEngine
internal import EtcdMessages
internal import ProtoWire

// > Source: features.md CL-6; wire.md §4.
extension EtcdClient {
  /// Returns the value of a key; nil if there is no such key.
  public func value(of key: ByteString) async throws -> ByteString? {
    try await get(.key(key)).pairs.first?.value
  }

  /// Reads keys.
  public func get(_ keys: Keys, _ options: GetOption...) async throws -> GetResult {
    GetResult(try await call(RangeRequest(keys, options)))
  }

  /// Sets the value of a key.
  @discardableResult
  public func put(_ key: ByteString, _ value: ByteString, _ options: PutOption...) async throws
    -> PutResult
  {
    PutResult(try await call(PutRequest(key, value, options)))
  }

  /// Deletes keys; with `returnsPrevious`, the result has the deleted pairs.
  @discardableResult
  public func delete(_ keys: Keys, returnsPrevious: Bool = false) async throws -> DeleteResult {
    DeleteResult(try await call(DeleteRangeRequest(keys, returnsPrevious: returnsPrevious)))
  }

  /// Discards the history before a revision; if `physical`, waits until it has left the database.
  public func compact(at revision: Int64, physical: Bool = false) async throws {
    try await call(CompactionRequest.with { ($0.revision, $0.physical) = (revision, physical) })
  }
}

/// An option of a read.
public enum GetOption: Sendable {
  /// What pairs can be sorted by.
  public enum SortField: Int32, Sendable {
    /// The property of ``KeyValuePair`` with this name.
    case key, version, createRevision, modRevision, value
  }

  /// Returns at most so many pairs.
  case limit(Int)
  /// Reads the keys as they were at a revision.
  case revision(Int64)
  /// Sorts the pairs.
  case sorted(by: SortField, descending: Bool = false)
  /// Lets the member answer without asking the leader, which is faster but may be out of date.
  case serializable
  /// Leaves out the values.
  case keysOnly
  /// Leaves out the pairs.
  case countOnly
  /// Returns only keys that were last changed within these revisions.
  case modRevisions(ClosedRange<Int64>)
  /// Returns only keys that were created within these revisions.
  case createRevisions(ClosedRange<Int64>)
}

/// An option of a put.
public enum PutOption: Sendable {
  /// Attaches the key to the lease with this ID.
  case lease(Int64)
  /// Returns the pair that is replaced.
  case returnsPrevious
  /// Keeps the key's value; the given value must be empty.
  case keepsValue
  /// Keeps the key's lease.
  case keepsLease
}

/// The result of a read.
public struct GetResult: Equatable, Sendable {
  /// The pairs.
  public let pairs: [KeyValuePair]
  /// Number of keys in the range, whatever the limit and the filters.
  public let count: Int
  /// Whether the limit has cut off pairs.
  public let hasMore: Bool
  /// The revision of the store when it answered.
  public let revision: Int64

  init(_ response: RangeResponse) {
    (pairs, count) = (response.kvs.map(KeyValuePair.init), Int(response.count))
    (hasMore, revision) = (response.more, response.header?.revision ?? 0)
  }
}

/// The result of a put.
public struct PutResult: Equatable, Sendable {
  /// The pair that was replaced, if it was asked for.
  public let previous: KeyValuePair?
  /// The revision of the put.
  public let revision: Int64

  init(_ response: PutResponse) {
    (previous, revision) = (response.prevKV.map(KeyValuePair.init), response.header?.revision ?? 0)
  }
}

/// The result of a delete.
public struct DeleteResult: Equatable, Sendable {
  /// Number of deleted keys.
  public let count: Int
  /// The deleted pairs, if they were asked for.
  public let previous: [KeyValuePair]
  /// The revision of the store after the delete.
  public let revision: Int64

  init(_ response: DeleteRangeResponse) {
    (count, previous) = (Int(response.deleted), response.prevKVs.map(KeyValuePair.init))
    revision = response.header?.revision ?? 0
  }
}

extension RangeRequest {
  init(_ keys: Keys, _ options: [GetOption]) {
    self.init()
    (key, rangeEnd) = (keys.key, keys.rangeEnd)
    for option in options {
      switch option {
      case .limit(let count): limit = Int64(count)
      case .revision(let past): revision = past
      case .sorted(let field, let isDescending):
        sortTarget = SortTarget(rawValue: field.rawValue)
        sortOrder = isDescending ? .descend : .ascend
      case .serializable: serializable = true
      case .keysOnly: keysOnly = true
      case .countOnly: countOnly = true
      // A maximum of 0 would mean none; no key has revision 1 either.
      case .modRevisions(let range):
        (minModRevision, maxModRevision) = (range.lowerBound, max(1, range.upperBound))
      case .createRevisions(let range):
        (minCreateRevision, maxCreateRevision) = (range.lowerBound, max(1, range.upperBound))
      }
    }
  }
}

extension PutRequest {
  init(_ key: ByteString, _ value: ByteString, _ options: [PutOption]) {
    self.init()
    (self.key, self.value) = (key.array, value.array)
    for option in options {
      switch option {
      case .lease(let id): lease = id
      case .returnsPrevious: prevKV = true
      case .keepsValue: ignoreValue = true
      case .keepsLease: ignoreLease = true
      }
    }
  }
}

extension DeleteRangeRequest {
  init(_ keys: Keys, returnsPrevious: Bool) {
    self.init()
    (key, rangeEnd, prevKV) = (keys.key, keys.rangeEnd, returnsPrevious)
  }
}
