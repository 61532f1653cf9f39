package import ProtoWire

// The usual fields of the most frequent requests. Reading them directly is several times as fast as
// reading them by schema, and gives the same messages and errors.

extension RangeRequest {
  package mutating func read(
    _ tag: ProtoTag,
    _ reader: inout ProtoReader,
    _ bytes: borrowing RawSpan
  ) throws(ProtoError) {
    switch (tag.number, tag.wireType) {
    case (1, .lengthDelimited): key = try .init(from: &reader, bytes)
    case (2, .lengthDelimited): rangeEnd = try .init(from: &reader, bytes)
    case (7, .varint): serializable = .init(varint: try reader.varint(bytes))
    default: try readBySchema(tag, &reader, bytes)
    }
  }
}

extension PutRequest {
  package mutating func read(
    _ tag: ProtoTag,
    _ reader: inout ProtoReader,
    _ bytes: borrowing RawSpan
  ) throws(ProtoError) {
    switch (tag.number, tag.wireType) {
    case (1, .lengthDelimited): key = try .init(from: &reader, bytes)
    case (2, .lengthDelimited): value = try .init(from: &reader, bytes)
    default: try readBySchema(tag, &reader, bytes)
    }
  }
}

extension LeaseKeepAliveRequest {
  package mutating func read(
    _ tag: ProtoTag,
    _ reader: inout ProtoReader,
    _ bytes: borrowing RawSpan
  ) throws(ProtoError) {
    switch (tag.number, tag.wireType) {
    case (1, .varint): id = .init(varint: try reader.varint(bytes))
    default: try readBySchema(tag, &reader, bytes)
    }
  }
}

extension Compare {
  package mutating func read(
    _ tag: ProtoTag,
    _ reader: inout ProtoReader,
    _ bytes: borrowing RawSpan
  ) throws(ProtoError) {
    switch (tag.number, tag.wireType) {
    case (2, .varint): target = .init(varint: try reader.varint(bytes))
    case (3, .lengthDelimited): key = try .init(from: &reader, bytes)
    case (5, .varint): createRevision = Int64(varint: try reader.varint(bytes))
    case (6, .varint): modRevision = Int64(varint: try reader.varint(bytes))
    default: try readBySchema(tag, &reader, bytes)
    }
  }
}

extension RequestOp {
  package mutating func read(
    _ tag: ProtoTag,
    _ reader: inout ProtoReader,
    _ bytes: borrowing RawSpan
  ) throws(ProtoError) {
    switch (tag.number, tag.wireType) {
    case (1, .lengthDelimited) where request == nil: request = .range(try reader.message(bytes))
    case (2, .lengthDelimited) where request == nil: request = .put(try reader.message(bytes))
    default: try readBySchema(tag, &reader, bytes)
    }
  }
}

extension TxnRequest {
  package mutating func read(
    _ tag: ProtoTag,
    _ reader: inout ProtoReader,
    _ bytes: borrowing RawSpan
  ) throws(ProtoError) {
    switch (tag.number, tag.wireType) {
    case (1, .lengthDelimited): compare.append(try reader.message(bytes))
    case (2, .lengthDelimited): success.append(try reader.message(bytes))
    case (3, .lengthDelimited): failure.append(try reader.message(bytes))
    default: try readBySchema(tag, &reader, bytes)
    }
  }
}

extension RequestHeader {
  package mutating func read(
    _ tag: ProtoTag,
    _ reader: inout ProtoReader,
    _ bytes: borrowing RawSpan
  ) throws(ProtoError) {
    switch (tag.number, tag.wireType) {
    case (1, .varint): id = .init(varint: try reader.varint(bytes))
    default: try readBySchema(tag, &reader, bytes)
    }
  }
}

extension InternalRaftRequest {
  package mutating func read(
    _ tag: ProtoTag,
    _ reader: inout ProtoReader,
    _ bytes: borrowing RawSpan
  ) throws(ProtoError) {
    switch (tag.number, tag.wireType) {
    case (4, .lengthDelimited) where requests.isEmpty: requests = [.put(try reader.message(bytes))]
    case (6, .lengthDelimited) where requests.isEmpty: requests = [.txn(try reader.message(bytes))]
    case (100, .lengthDelimited) where header == nil:
      header = try reader.message(bytes) as RequestHeader
    default: try readBySchema(tag, &reader, bytes)
    }
  }
}
