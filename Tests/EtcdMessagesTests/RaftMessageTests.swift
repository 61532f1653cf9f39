internal import ByteCoding
internal import EtcdMessages
internal import ProtoWire
import TestRunning
internal import TestSupport
import Testing

/// Messages with the bytes that real servers sent.
///
/// > Source: wire.md §11.4.
@Suite(.deadline)
struct RaftMessageTests {
  @Test func `a pre-vote of 3.5 is written byte for byte`() throws {
    var message = RaftMessage()
    message.type = RaftMessageType(rawValue: 17)
    message.to = 2
    message.from = 1
    message.term = 2
    message.logTerm = 1
    message.index = 2
    let bytes = hex(
      "0811 1002 1801 2002 2801 3002 4000 4a0a 1208 0a02 2800 1000 1800 5000 5800"
    )
    #expect(EarlierRaftMessage(message).encoded(as: .gogo) == bytes)
    let read = try RaftMessage(decoding: bytes.rawSpan)
    #expect(read.type.description == "MsgPreVote")
    #expect(read.index == 2 && read.logTerm == 1)
    #expect(read.snapshot?.metadata.index == 0)
  }

  @Test func `a heartbeat of the link itself is written as each version writes it`() {
    var heartbeat = RaftMessage()
    heartbeat.type = RaftMessageType(rawValue: 8)
    let earlier = "0808 1000 1800 2000 2800 3000 4000 4a0a 1208 0a02 2800 1000 1800 5000 5800"
    #expect(EarlierRaftMessage(heartbeat).encoded(as: .gogo) == hex(earlier))
    #expect(
      heartbeat.encoded(as: .gogo) == hex("0808 1000 1800 2000 2800 3000 4000 5000 5800 6800")
    )
    #expect(heartbeat.encoded(as: .google) == hex("0808"))
  }

  @Test func `entries and hard states are appended as they are encoded`() throws {
    var random = SeededGenerator(seed: 3)
    for _ in 0..<500 {
      func number() -> UInt64 { random.next() >> UInt64(random.below(64)) }
      var entry = Entry(term: number(), index: number(), data: random.bytes(random.below(40)))
      if random.chance(1, in: 4) { entry.data = nil }
      if random.chance(1, in: 4) { entry.setType(.normal) }
      if random.chance(1, in: 4) { entry = Entry() }
      var state = HardState(term: number(), vote: number(), commit: number())
      if random.chance(1, in: 4) { state = HardState() }
      if random.chance(1, in: 4) {
        let field: [UInt8] = [0x78, 0x01]
        entry.unknown = UnknownFields.with(field)
        state.unknown = UnknownFields.with(field)
      }
      for generation in WireGeneration.allCases {
        var buffer: [UInt8] = [9]
        entry.append(to: &buffer, as: generation)
        state.append(to: &buffer, as: generation)
        let expected = entry.encoded(as: generation) + state.encoded(as: generation)
        #expect(buffer == [9] + expected)
      }
    }
  }

  /// Decodes a message by its schema.
  private func decode<Message: ProtoMessage>(
    _ type: Message.Type,
    _ bytes: [UInt8]
  ) -> Result<Message, ProtoError> {
    Result { () throws(ProtoError) in try Message(decoding: bytes.rawSpan) }
  }

  @Test func `entries and hard states are decoded as their schemas say`() {
    var random = SeededGenerator(seed: 4)
    var errorCount = 0
    for _ in 0..<20_000 {
      var bytes: [UInt8] = []
      for _ in 0..<random.below(6) {
        // Field 5 is unknown, and each wire type is tried with each field.
        let wireType = random.chance(1, in: 20) ? random.below(8) : nil
        let field = random.below(6)
        bytes.append(UInt8(field << 3 | (wireType ?? (field == 4 ? 2 : 0))))
        bytes += field == 4 ? [3] + random.bytes(3) : [UInt8(random.below(140))]
      }
      let entry = Result { () throws(ProtoError) in try Entry(decoding: bytes.rawSpan) }
      let state = Result { () throws(ProtoError) in try HardState(decoding: bytes.rawSpan) }
      #expect(entry == decode(Entry.self, bytes))
      #expect(state == decode(HardState.self, bytes))
      if case .failure = entry { errorCount += 1 }
    }
    #expect((1000..<19_000).contains(errorCount))
  }
}

extension UnknownFields {
  fileprivate static func with(_ field: [UInt8]) -> UnknownFields {
    var fields = UnknownFields()
    fields.append(field)
    return fields
  }
}
