package import EtcdMessages

/// Limit on the size of the database, and the estimated cost of requests.
///
/// > Source: wire.md §4.1; `server/storage/quota.go`, in etcd.
package struct Quota: Equatable, Sendable {
  /// Maximum size of the database in bytes; nil for no limit.
  package let byteCountMax: Int64?
  /// Whether puts in nested transactions have a cost; since 3.5.33, 3.6.14 and 3.7.1.
  package var countsNestedPuts = true

  /// Default maximum size, in bytes.
  package static let defaultByteCount: Int64 = 2 << 30
  /// Cost of a put in addition to its key and value, in bytes.
  package static let keyOverhead = 256
  /// Cost of a lease, in bytes.
  package static let leaseOverhead = 64

  /// Creates a quota from the flag's value: 0 for the default, negative for no limit.
  package init(quotaBackendBytes flag: Int64) {
    byteCountMax = flag < 0 ? nil : flag == 0 ? Self.defaultByteCount : flag
  }

  /// Whether a database of a given size has space for a request.
  ///
  /// Requests without cost are always accepted.
  package func isAvailable(_ request: InternalRaftRequest.Request, byteCount: Int64) -> Bool {
    guard let byteCountMax else { return true }
    let cost = cost(of: request)
    guard cost > 0 else { return true }
    let (sum, overflow) = byteCount.addingReportingOverflow(Int64(cost))
    return !overflow && sum < byteCountMax
  }

  /// Estimated cost of a request in bytes; 0 if it frees space or writes nothing.
  package func cost(of request: InternalRaftRequest.Request) -> Int {
    switch request {
    case .put(let put): cost(of: put)
    case .txn(let txn): cost(of: txn)
    case .leaseGrant: Self.leaseOverhead
    default: 0
    }
  }

  private func cost(of put: PutRequest) -> Int {
    Self.keyOverhead + put.key.count + put.value.count
  }

  /// The cost of the more expensive branch.
  ///
  /// The decoder limits the depth of the recursion.
  private func cost(of txn: TxnRequest) -> Int {
    let success = cost(of: txn.success)
    let failure = cost(of: txn.failure)
    return max(success, failure)
  }

  private func cost(of operations: [RequestOp]) -> Int {
    operations.reduce(0) { sum, operation in
      switch operation.request {
      case .put(let put): sum + cost(of: put)
      case .txn(let txn): countsNestedPuts ? sum + cost(of: txn) : sum
      case .range, .deleteRange, nil: sum
      }
    }
  }
}
