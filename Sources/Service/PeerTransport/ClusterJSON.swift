internal import ByteCoding
internal import EtcdMessages
internal import ProtoWire
internal import SchemaFormat

// What members send to each other as JSON.
//
// > Source: wire.md §12.

extension [MemberRecord] {
  /// The members as a JSON array.
  var listed: [UInt8] {
    let members = map(\.encoded).joined(separator: [UInt8(ascii: ",")])
    return [UInt8(ascii: "[")] + [UInt8](members) + [UInt8(ascii: "]")]
  }
}

extension HashKVResponse {
  /// Parses the response of another member; nil if it is not valid.
  init?(json bytes: [UInt8]) {
    guard let answer = JSONValue(received: bytes),
      let hash = answer["hash"]?.uint64Value.flatMap({ UInt32(exactly: $0) })
    else { return nil }
    self.init()
    header = .with { $0.revision = answer["header"]?["revision"]?.int64Value ?? 0 }
    self.hash = hash
    compactRevision = answer["compact_revision"]?.int64Value ?? 0
    hashRevision = answer["hash_revision"]?.int64Value ?? 0
  }

  /// The response as members send it to each other.
  func json(_ revision: Int64) -> [UInt8] {
    var writer = JSONWriter()
    writer.beginObject()
    writer.key("header")
    writer.beginObject()
    writer.field("revision", revision)
    writer.endObject()
    writer.field("hash", hash)
    writer.field("compact_revision", compactRevision)
    if hashRevision != 0 { writer.field("hash_revision", hashRevision) }
    writer.endObject()
    return writer.bytes
  }
}
