internal import ClientEngine
internal import EtcdMessages
internal import ProtoWire

/// A transaction: if all conditions hold, some operations happen at once, and otherwise others.
///
///     Txn(if: .absent("owner")).then(.put("owner", "ada")).else(.get("owner"))
///
/// > Source: features.md CL-8; wire.md §4.4.
public struct Txn: Sendable {
  fileprivate var request = TxnRequest()

  /// Creates a transaction without operations.
  public init(if conditions: TxnCondition...) { self.init(if: conditions) }
  /// Creates a transaction without operations.
  public init(if conditions: [TxnCondition]) { request.compare = conditions.map(\.compare) }

  /// Adds operations that happen if all conditions hold.
  public func then(_ operations: TxnOperation...) -> Txn { then(operations) }
  /// Adds operations that happen if all conditions hold.
  public func then(_ operations: [TxnOperation]) -> Txn { adding(operations, to: \.success) }
  /// Adds operations that happen if a condition does not hold.
  public func `else`(_ operations: TxnOperation...) -> Txn { self.else(operations) }
  /// Adds operations that happen if a condition does not hold.
  public func `else`(_ operations: [TxnOperation]) -> Txn { adding(operations, to: \.failure) }

  private func adding(
    _ operations: [TxnOperation],
    to branch: WritableKeyPath<TxnRequest, [RequestOp]>
  ) -> Txn {
    var txn = self
    txn.request[keyPath: branch] += operations.map { RequestOp($0.request) }
    return txn
  }
}

/// A condition on a key, or on every key of a range.
///
/// The numbers of a key that does not exist are 0, and no condition on its value holds.
public struct TxnCondition: Sendable {
  /// A comparison operator.
  public enum Relation: Int32, Sendable {
    /// The stored value is the left operand, and the given value is the right one.
    case equal, greater, less, notEqual
  }

  fileprivate var compare = Compare()

  private init(
    _ keys: Keys,
    _ relation: Relation,
    _ target: CompareTarget,
    _ given: Compare.TargetUnion
  ) {
    (compare.key, compare.rangeEnd) = (keys.key, keys.rangeEnd)
    (compare.target, compare.targetUnion) = (target, given)
    compare.result = CompareResult(rawValue: relation.rawValue)
  }

  /// Compares the value.
  public static func value(of keys: Keys, _ relation: Relation, _ value: ByteString) -> Self {
    Self(keys, relation, .value, .value(value.array))
  }
  /// Compares the number of puts since the key was created.
  public static func version(of keys: Keys, _ relation: Relation, _ version: Int64) -> Self {
    Self(keys, relation, .version, .version(version))
  }
  /// Compares the revision at which the key was created.
  public static func createRevision(of keys: Keys, _ relation: Relation, _ revision: Int64) -> Self
  {
    Self(keys, relation, .create, .createRevision(revision))
  }
  /// Compares the revision of the last change.
  public static func modRevision(of keys: Keys, _ relation: Relation, _ revision: Int64) -> Self {
    Self(keys, relation, .mod, .modRevision(revision))
  }
  /// Compares the ID of the lease.
  public static func lease(of keys: Keys, _ relation: Relation, _ id: Int64) -> Self {
    Self(keys, relation, .lease, .lease(id))
  }
  /// Holds if there is no such key.
  public static func absent(_ keys: Keys) -> Self { version(of: keys, .equal, 0) }
  /// Holds if there is such a key.
  public static func present(_ keys: Keys) -> Self { version(of: keys, .greater, 0) }
}

/// An operation of a transaction; it sees what the earlier ones have done.
public struct TxnOperation: Sendable {
  fileprivate let request: RequestOp.Request

  /// Reads keys.
  public static func get(_ keys: Keys, _ options: GetOption...) -> Self {
    Self(request: .range(RangeRequest(keys, options)))
  }
  /// Sets the value of a key.
  public static func put(_ key: ByteString, _ value: ByteString, _ options: PutOption...) -> Self {
    Self(request: .put(PutRequest(key, value, options)))
  }
  /// Deletes keys.
  public static func delete(_ keys: Keys, returnsPrevious: Bool = false) -> Self {
    Self(request: .deleteRange(DeleteRangeRequest(keys, returnsPrevious: returnsPrevious)))
  }
  /// Runs a nested transaction.
  public static func txn(_ txn: Txn) -> Self { Self(request: .txn(txn.request)) }
}

/// The result of a transaction.
public struct TxnResult: Equatable, Sendable {
  /// The result of one operation.
  public enum Item: Equatable, Sendable {
    /// That of a read.
    case get(GetResult)
    /// That of a put.
    case put(PutResult)
    /// That of a delete.
    case delete(DeleteResult)
    /// That of a nested transaction, which has no revision of its own.
    case txn(TxnResult)
  }

  /// Whether all conditions held.
  public let succeeded: Bool
  /// The results of the operations that happened, in order.
  public let items: [Item]
  /// The revision of the store after the transaction.
  public let revision: Int64

  fileprivate init(_ response: TxnResponse) {
    (succeeded, revision) = (response.succeeded, response.header?.revision ?? 0)
    items = response.responses.compactMap(\.response).map {
      switch $0 {
      case .range(let response): .get(GetResult(response))
      case .put(let response): .put(PutResult(response))
      case .deleteRange(let response): .delete(DeleteResult(response))
      case .txn(let response): .txn(TxnResult(response))
      }
    }
  }
}

extension EtcdClient {
  /// Carries out a transaction.
  @discardableResult
  public func commit(_ txn: Txn) async throws -> TxnResult {
    TxnResult(try await call(txn.request))
  }
}
