internal import ByteCoding
package import EtcdMessages
internal import ProtoWire
package import WALFormat

/// A record of the log, decoded for listings.
package struct LogRecord: Sendable {
  /// Byte offset of the frame in the segment.
  package var offset: Int
  /// Bytes of the frame.
  package var frameByteCount: Int
  /// Kind of the record.
  package var kind: RecordKind
  /// Checksum of the chain, this record included.
  package var crc: UInt32
  /// How the checksum compares with the chain.
  package var crcState: CRCState
  /// Term of an entry, a state or a snapshot.
  package var term: UInt64?
  /// Raft index of an entry or a snapshot.
  package var index: UInt64?
  /// Request of an entry; nil if it does not decode, and for other records.
  package private(set) var payload: EntryPayload?
  /// The record in one line of text.
  package private(set) var description: String

  /// Decodes a record from a window of the segment.
  ///
  /// If the data do not decode, the description says so.
  package init(_ record: DecodedRecord, in window: RawSpan, redaction: Redaction = .off) {
    offset = record.offset
    frameByteCount = record.frameByteCount
    kind = record.kind
    crc = record.crc
    crcState = record.crcState
    description = ""
    let data = window.extracting(record.data ?? 0..<0)
    do throws(ProtoError) {
      try decode(data, redaction)
    } catch {
      description = "does not decode: \(error.description)"
    }
  }

  /// The puts that the entry asks for, in any branch of a transaction.
  package var puts: [PutRequest] {
    guard case .request(let request)? = payload else { return [] }
    return request.puts
  }

  private mutating func decode(_ data: RawSpan, _ redaction: Redaction) throws(ProtoError) {
    switch kind {
    case .metadata:
      let metadata = try MemberMetadata(decoding: data)
      let cluster = String(metadata.clusterID, radix: 16)
      description = "member \(String(metadata.nodeID, radix: 16)), cluster \(cluster)"
    case .entry:
      let entry = try EntryView(decoding: data)
      term = entry.term
      index = entry.index
      let payload = try EntryPayload(
        decoding: data.extracting(entry.data ?? 0..<0),
        type: entry.type
      )
      self.payload = payload
      description = redaction.describe(payload)
    case .state:
      let state = try HardState(decoding: data)
      term = state.term
      description = "vote \(String(state.vote, radix: 16)), commit \(state.commit)"
    case .crc:
      description = "chain starts"
    case .snapshot:
      let snapshot = try WALSnapshot(decoding: data)
      term = snapshot.term
      index = snapshot.index
      description = Self.describe(snapshot.confState)
    }
  }

  private static func describe(_ confState: ConfState?) -> String {
    guard let confState else { return "no membership" }
    let voters = confState.voters.map { String($0, radix: 16) }.joined(separator: " ")
    let learners = confState.learners.map { String($0, radix: 16) }.joined(separator: " ")
    return "voters \(voters)" + (learners.isEmpty ? "" : ", learners \(learners)")
  }
}
