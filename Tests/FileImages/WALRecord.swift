package import EtcdMessages
package import ProtoWire

/// A WAL record, decoded by its schema; `RecordView`, which the product uses, must agree with it.
///
/// > Source: formats.md §2.4, §10 walpb; `server/storage/wal/walpb/record.proto`, `Record`.
package struct WALRecord: ProtoMessage {
  /// Type of the record, which says how to decode `data`.
  @Explicit package var type: RecordType = RecordType(rawValue: 0)
  /// Checksum of the chain, including this record.
  @Explicit package var crc: UInt32 = 0
  /// The encoded message; nil in crc records.
  package var data: [UInt8]?
  package var unknown = UnknownFields()

  package init() {}

  /// Creates a record with type and checksum set, as all releases write it.
  package init(type: RecordType, crc: UInt32, data: [UInt8]?) {
    self.type = type
    self.crc = crc
    self.data = data
  }

  package static let schema = MessageSchema<Self>(
    "walpb.Record",
    [
      .always(1, "type", \._type), .always(2, "crc", \._crc), .optional(3, "data", \.data),
    ]
  )
}
