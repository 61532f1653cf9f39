package import ProtoWire

// The most frequent messages. They have their own encoding functions, which are several times as
// fast as encoding by schema and give the same bytes.

extension ResponseHeader {
  package func write(to writer: inout ProtoWriter) {
    writer.scalar(1, clusterID)
    writer.scalar(2, memberID)
    writer.scalar(3, revision)
    writer.scalar(4, raftTerm)
    writer.raw(unknown.bytes)
  }
}

extension KeyValue {
  package func write(to writer: inout ProtoWriter) {
    writer.scalar(1, key)
    writer.scalar(2, createRevision)
    writer.scalar(3, modRevision)
    writer.scalar(4, version)
    writer.scalar(5, value)
    writer.scalar(6, lease)
    writer.raw(unknown.bytes)
  }
}

extension RangeResponse {
  package func write(to writer: inout ProtoWriter) {
    if let header { writer.message(1, header) }
    for pair in kvs { writer.message(2, pair) }
    writer.scalar(3, more)
    writer.scalar(4, count)
    writer.raw(unknown.bytes)
  }
}

extension PutResponse {
  package func write(to writer: inout ProtoWriter) {
    if let header { writer.message(1, header) }
    if let prevKV { writer.message(2, prevKV) }
    writer.raw(unknown.bytes)
  }
}

extension Event {
  package func write(to writer: inout ProtoWriter) {
    writer.scalar(1, type.varint)
    if let kv { writer.message(2, kv) }
    if let prevKV { writer.message(3, prevKV) }
    writer.raw(unknown.bytes)
  }
}

extension WatchResponse {
  package func write(to writer: inout ProtoWriter) {
    if let header { writer.message(1, header) }
    writer.scalar(2, watchID)
    writer.scalar(3, created)
    writer.scalar(4, canceled)
    writer.scalar(5, compactRevision)
    writer.scalar(6, cancelReason)
    writer.scalar(7, fragment)
    for event in events { writer.message(11, event) }
    writer.raw(unknown.bytes)
  }
}

extension LeaseKeepAliveResponse {
  package func write(to writer: inout ProtoWriter) {
    if let header { writer.message(1, header) }
    writer.scalar(2, id)
    writer.scalar(3, ttl)
    writer.raw(unknown.bytes)
  }
}

extension ResponseOp {
  package func write(to writer: inout ProtoWriter) {
    switch response {
    case .range(let inner): writer.message(1, inner)
    case .put(let inner): writer.message(2, inner)
    case .deleteRange(let inner): writer.message(3, inner)
    case .txn(let inner): writer.message(4, inner)
    case nil: break
    }
    writer.raw(unknown.bytes)
  }
}

extension TxnResponse {
  package func write(to writer: inout ProtoWriter) {
    if let header { writer.message(1, header) }
    writer.scalar(2, succeeded)
    for response in responses { writer.message(3, response) }
    writer.raw(unknown.bytes)
  }
}

extension RangeRequest {
  package func write(to writer: inout ProtoWriter) {
    writer.scalar(1, key)
    writer.scalar(2, rangeEnd)
    writer.scalar(3, limit)
    writer.scalar(4, revision)
    writer.scalar(5, sortOrder.varint)
    writer.scalar(6, sortTarget.varint)
    writer.scalar(7, serializable)
    writer.scalar(8, keysOnly)
    writer.scalar(9, countOnly)
    writer.scalar(10, minModRevision)
    writer.scalar(11, maxModRevision)
    writer.scalar(12, minCreateRevision)
    writer.scalar(13, maxCreateRevision)
    writer.raw(unknown.bytes)
  }
}

extension Compare {
  package func write(to writer: inout ProtoWriter) {
    writer.scalar(1, result.varint)
    writer.scalar(2, target.varint)
    writer.scalar(3, key)
    switch targetUnion {
    case .version(let given): writer.field(4, given)
    case .createRevision(let given): writer.field(5, given)
    case .modRevision(let given): writer.field(6, given)
    case .value(let given): writer.field(7, given)
    case .lease(let given): writer.field(8, given)
    case nil: break
    }
    writer.scalar(64, rangeEnd)
    writer.raw(unknown.bytes)
  }
}

extension RequestOp {
  package func write(to writer: inout ProtoWriter) {
    switch request {
    case .range(let inner): writer.message(1, inner)
    case .put(let inner): writer.message(2, inner)
    case .deleteRange(let inner): writer.message(3, inner)
    case .txn(let inner): writer.message(4, inner)
    case nil: break
    }
    writer.raw(unknown.bytes)
  }
}

extension TxnRequest {
  package func write(to writer: inout ProtoWriter) {
    for condition in compare { writer.message(1, condition) }
    for operation in success { writer.message(2, operation) }
    for operation in failure { writer.message(3, operation) }
    writer.raw(unknown.bytes)
  }
}

extension PutRequest {
  package func write(to writer: inout ProtoWriter) {
    writer.scalar(1, key)
    writer.scalar(2, value)
    writer.scalar(3, lease)
    writer.scalar(4, prevKV)
    writer.scalar(5, ignoreValue)
    writer.scalar(6, ignoreLease)
    writer.raw(unknown.bytes)
  }
}

extension RequestHeader {
  package func write(to writer: inout ProtoWriter) {
    writer.scalar(1, id)
    writer.scalar(2, username)
    writer.scalar(3, authRevision)
    writer.raw(unknown.bytes)
  }
}

extension InternalRaftRequest {
  package func write(to writer: inout ProtoWriter) {
    guard requests.count == 1, id == 0 else { return writeBySchema(to: &writer) }
    switch requests[0] {
    case .put(let put): writer.message(4, put)
    case .deleteRange(let delete): writer.message(5, delete)
    case .txn(let txn): writer.message(6, txn)
    default: return writeBySchema(to: &writer)
    }
    if let header { writer.message(100, header) }
    writer.raw(unknown.bytes)
  }
}
