internal import ByteCoding
package import ProtoWire

/// A WAL record without a copy of its data; `data` is a range in the decoded span.
///
/// > Source: formats.md §2.4, §10 walpb, raftpb, mvccpb; the messages of the same names.
package struct RecordView: Equatable, Sendable {
  /// Type of the record.
  package var type = RecordType(rawValue: 0)
  /// Checksum of the chain, including this record.
  package var crc: UInt32 = 0
  /// Position of the data; nil in crc records.
  package var data: Range<Int>?

  /// Decodes a `walpb.Record`.
  ///
  /// - Complexity: O(*n*) in the fields of the message, without allocation.
  package init(decoding bytes: RawSpan) throws(ProtoError) {
    var reader = ProtoReader(bytes)
    while !reader.isAtEnd {
      let tag = try reader.tag(bytes)
      switch tag.number {
      case 1:
        try tag.expect(.varint)
        type = RecordType(rawValue: Int64(bitPattern: try reader.varint(bytes)))
      case 2:
        try tag.expect(.varint)
        crc = UInt32(truncatingIfNeeded: try reader.varint(bytes))
      case 3:
        try tag.expect(.lengthDelimited)
        data = try reader.lengthDelimited(bytes)
      default: try reader.skip(tag, bytes)
      }
    }
  }
}

/// An entry of the raft log without a copy of its data; `data` is a range in the decoded span.
package struct EntryView: Equatable, Sendable {
  /// Type of the entry.
  package var type = EntryType(rawValue: 0)
  /// Term in which the entry was proposed.
  package var term: UInt64 = 0
  /// Log index, starting with 1.
  package var index: UInt64 = 0
  /// Position of the encoded request; nil for the empty entry of a new leader.
  package var data: Range<Int>?

  /// Creates a view of an entry whose data stand alone.
  package init(_ entry: Entry) {
    (type, term, index) = (entry.type, entry.term, entry.index)
    let byteCount = Int(entry.payloadByteCount)
    data = byteCount == 0 ? nil : 0..<byteCount
  }

  /// Decodes a `raftpb.Entry`.
  ///
  /// - Complexity: O(*n*) in the fields of the message, without allocation.
  package init(decoding bytes: RawSpan) throws(ProtoError) {
    var reader = ProtoReader(bytes)
    while !reader.isAtEnd {
      let tag = try reader.tag(bytes)
      switch tag.number {
      case 1:
        try tag.expect(.varint)
        type = EntryType(rawValue: Int32(truncatingIfNeeded: try reader.varint(bytes)))
      case 2:
        try tag.expect(.varint)
        term = try reader.varint(bytes)
      case 3:
        try tag.expect(.varint)
        index = try reader.varint(bytes)
      case 4:
        try tag.expect(.lengthDelimited)
        data = try reader.lengthDelimited(bytes)
      default: try reader.skip(tag, bytes)
      }
    }
  }
}

/// A ``KeyValue`` without copies of key and value, which are ranges in the decoded span.
package struct KeyValueView: Equatable, Sendable {
  /// Position of the key; empty if absent.
  package var key = 0..<0
  /// Main revision at which the key was created.
  package var createRevision: Int64 = 0
  /// Main revision of this change.
  package var modRevision: Int64 = 0
  /// Number of puts since the key was created, starting with 1.
  package var version: Int64 = 0
  /// Position of the value; empty if absent.
  package var value = 0..<0
  /// ID of the lease that the key is attached to; 0 for none.
  package var lease: Int64 = 0

  /// Creates the view of an empty message.
  package init() {}

  /// Decodes an `mvccpb.KeyValue`.
  ///
  /// - Complexity: O(*n*) in the fields of the message, without allocation.
  package init(decoding bytes: RawSpan) throws(ProtoError) {
    var reader = ProtoReader(bytes)
    while !reader.isAtEnd {
      let tag = try reader.tag(bytes)
      switch tag.number {
      case 1:
        try tag.expect(.lengthDelimited)
        key = try reader.lengthDelimited(bytes)
      case 2: createRevision = try Self.integer(tag, &reader, bytes)
      case 3: modRevision = try Self.integer(tag, &reader, bytes)
      case 4: version = try Self.integer(tag, &reader, bytes)
      case 5:
        try tag.expect(.lengthDelimited)
        value = try reader.lengthDelimited(bytes)
      case 6: lease = try Self.integer(tag, &reader, bytes)
      default: try reader.skip(tag, bytes)
      }
    }
  }

  static func integer(
    _ tag: ProtoTag,
    _ reader: inout ProtoReader,
    _ bytes: borrowing RawSpan
  ) throws(ProtoError) -> Int64 {
    try tag.expect(.varint)
    return Int64(bitPattern: try reader.varint(bytes))
  }
}
