package import EtcdMessages
internal import ProtoWire

extension TxnRequest {
  /// Creates the transaction with which an API server writes an object, or deletes it for nil.
  package init(writing value: String?, to key: String, ifModifiedAt revision: Int64) {
    self.init()
    let key = Array(key.utf8)
    compare = [.with { ($0.key, $0.target, $0.targetUnion) = (key, .mod, .modRevision(revision)) }]
    var operation = RequestOp.with { $0.request = .deleteRange(.with { $0.key = key }) }
    if let value {
      operation.request = .put(.with { ($0.key, $0.value) = (key, Array(value.utf8)) })
    }
    success = [operation]
  }
}
