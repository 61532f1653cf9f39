internal import EtcdMessages
internal import RaftCore

// Requests in the log of a server, in the text format of protocol buffers. They show which keys are
// meant, but no value, password or token.
//
// > Source: features.md ES-23; `api/etcdserverpb/raft_internal_stringer.go`, in etcd.
extension InternalRaftRequest.Request {
  /// The request in one line of limited length, such as `put:<key:"a" value_size:3 >`.
  var logText: String {
    let fields =
      switch self {
      case .range(let range): keyText(range.key, range.rangeEnd)
      case .deleteRange(let range): keyText(range.key, range.rangeEnd)
      case .put(let put): keyText(put.key) + "value_size:\(put.value.count) "
      case .txn(let txn): txn.logFields
      case .compaction(let compaction): "revision:\(compaction.revision) "
      case .leaseRevoke(let lease): "id:\(String(UInt64(bitPattern: lease.id), radix: 16)) "
      case _: ""
      }
    return "\(kind.rawValue):<\(fields)>"
  }
}

extension TxnRequest {
  /// The first conditions and operations; nested transactions are left out.
  fileprivate var logFields: String {
    let countMax = 4
    var text = compare.prefix(countMax).map { "compare:<\(keyText($0.key, $0.rangeEnd))> " }
      .joined()
    for (name, operations) in [("success", success), ("failure", failure)] {
      for operation in operations.prefix(countMax) {
        let request: InternalRaftRequest.Request =
          switch operation.request {
          case .range(let range): .range(range)
          case .put(let put): .put(put)
          case .deleteRange(let range): .deleteRange(range)
          case .txn, nil: .txn(TxnRequest())
          }
        text += "\(name):<request_\(request.logText) > "
      }
    }
    let isCut = max(compare.count, success.count, failure.count) > countMax
    return isCut ? text + "... " : text
  }
}

/// The fields of a key or of a range; long keys are cut.
private func keyText(_ key: [UInt8], _ rangeEnd: [UInt8] = []) -> String {
  [("key", key), ("range_end", rangeEnd)].filter { !$1.isEmpty }
    .map { "\($0):\(goQuoted(Array($1.prefix(256))))\($1.count > 256 ? "..." : "") " }.joined()
}
