internal import ByteCoding

/// A member of the cluster, as etcd encodes it in JSON.
///
/// The bucket `members` and the context of a ConfChange contain this object. The v2 store contains
/// it in two parts, `raftAttributes` and `attributes`. IDs can be greater than 2^53, so many JSON
/// parsers round them.
///
/// > Source: formats.md §6.1, §3.3, §9.3; upstream `server/etcdserver/api/membership/member.go`.
package struct MemberRecord: Equatable, Sendable {
  /// Member ID.
  package var id: UInt64
  /// Peer URLs; nil is written as `null`, like a nil slice in Go.
  package var peerURLs: [String]?
  /// Whether the member is a learner, which cannot vote.
  package var isLearner: Bool
  /// Name; empty until the member has started and published it.
  package var name: String
  /// Client URLs; empty until the member has started and published them.
  package var clientURLs: [String]
  /// Whether a ConfChange promotes a learner; nil if the record is not the context of a ConfChange.
  package var isPromote: Bool?

  /// Creates a record.
  package init(
    id: UInt64,
    peerURLs: [String]? = nil,
    isLearner: Bool = false,
    name: String = "",
    clientURLs: [String] = [],
    isPromote: Bool? = nil
  ) {
    self.id = id
    self.peerURLs = peerURLs
    self.isLearner = isLearner
    self.name = name
    self.clientURLs = clientURLs
    self.isPromote = isPromote
  }

  /// Parses a whole record: a value in the bucket `members`, or the context of a ConfChange.
  package init(parsing bytes: RawSpan) throws(RecordError) {
    let reader = try RecordReader(parsing: bytes)
    self.init(id: try reader.requiredUInt64("id"))
    try read(raftAttributes: reader)
    try read(attributes: reader)
    isPromote = try reader.bool("isPromote")
  }

  /// Parses the two parts of a record in the v2 store.
  ///
  /// - Parameters:
  ///   - id: ID of the member, from the path.
  ///   - raftAttributes: Value of the node `raftAttributes`.
  ///   - attributes: Value of the node `attributes`; nil if the member has not published it.
  /// - Throws: ``RecordError`` for the first invalid value.
  package init(
    id: UInt64,
    raftAttributes: RawSpan,
    attributes: [UInt8]?
  ) throws(RecordError) {
    self.init(id: id)
    try read(raftAttributes: try RecordReader(parsing: raftAttributes))
    if let attributes { try read(attributes: try RecordReader(parsing: attributes.rawSpan)) }
  }

  private mutating func read(raftAttributes reader: RecordReader) throws(RecordError) {
    peerURLs = try reader.strings("peerURLs")
    isLearner = try reader.bool("isLearner") ?? false
  }

  private mutating func read(attributes reader: RecordReader) throws(RecordError) {
    name = try reader.string("name")
    clientURLs = try reader.strings("clientURLs") ?? []
  }

  /// The ID in hexadecimal, as etcd writes it in keys and paths.
  package var idText: String { hexadecimal(id) }

  /// The encoded record, byte for byte as etcd writes it.
  package var encoded: [UInt8] {
    var text = JSONWriter(escaping: .go)
    text.beginObject()
    text.key("id")
    text.number(id)
    writeRaftAttributes(to: &text)
    writeAttributes(to: &text)
    if let isPromote {
      text.key("isPromote")
      text.bool(isPromote)
    }
    text.endObject()
    return text.bytes
  }

  /// The value of the v2 store's node `raftAttributes`.
  package var encodedRaftAttributes: [UInt8] {
    var text = JSONWriter(escaping: .go)
    text.beginObject()
    writeRaftAttributes(to: &text)
    text.endObject()
    return text.bytes
  }

  /// The value of the v2 store's node `attributes`.
  package var encodedAttributes: [UInt8] {
    var text = JSONWriter(escaping: .go)
    text.beginObject()
    writeAttributes(to: &text)
    text.endObject()
    return text.bytes
  }

  private func writeRaftAttributes(to text: inout JSONWriter) {
    text.key("peerURLs")
    // Go writes a nil slice as null.
    text.value(peerURLs.map { .array($0.map(JSONValue.string)) } ?? .null)
    if isLearner {
      text.key("isLearner")
      text.bool(true)
    }
  }

  private func writeAttributes(to text: inout JSONWriter) {
    if !name.isEmpty {
      text.key("name")
      text.string(name)
    }
    if !clientURLs.isEmpty {
      text.strings("clientURLs", clientURLs)
    }
  }
}

/// Parses an ID as etcd writes it: lowercase hexadecimal without padding; nil for any other text.
package func parseHexID(_ text: some StringProtocol) -> UInt64? {
  guard let id = UInt64(text, radix: 16), hexadecimal(id) == text else { return nil }
  return id
}
