import EtcdMessages
import PeerTransport
internal import ProtoWire
import RaftCore
import SchemaFormat
import TestRunning
import Testing

@Suite(.deadline)
struct MessageStreamTests {
  /// Appends that follow each other, one that starts elsewhere, and one of another term.
  private static let appends: [Message] = {
    func append(_ term: UInt64, after index: UInt64, _ texts: [String], logTerm: UInt64) -> Message
    {
      let entries = texts.enumerated().map { number, text in
        Entry.with {
          ($0.term, $0.index) = (term, index + 1 + UInt64(number))
          $0.data = Array(text.utf8)
        }
      }
      return Message(
        .app,
        to: 2,
        from: 1,
        term: term,
        logTerm: logTerm,
        index: index,
        commit: index,
        entries: entries
      )
    }
    return [
      append(4, after: 10, ["a", "b"], logTerm: 3), append(4, after: 12, [], logTerm: 4),
      append(4, after: 12, ["c"], logTerm: 4), append(4, after: 13, ["", "long"], logTerm: 4),
      append(4, after: 5, ["again"], logTerm: 4), append(7, after: 6, ["new term"], logTerm: 4),
    ]
  }()

  private static let others = [
    Message(.heartbeat, to: 2, from: 1, term: 4, commit: 9),
    Message(.vote, to: 2, from: 1, term: 5),
  ]

  private static func messages(_ kind: StreamKind) -> [Message] {
    kind == .append ? appends : appends + others
  }

  private static func encoded(_ kind: StreamKind, _ format: MessageFormat) -> [UInt8] {
    var encoder = MessageStreamEncoder(kind, format)
    var bytes: [UInt8] = []
    for message in messages(kind) {
      encoder.writeHeartbeat(to: &bytes)
      encoder.write(message, to: &bytes)
    }
    return bytes
  }

  @Test(arguments: StreamKind.allCases, [MessageFormat.v3_5, .v3_6, .v3_7])
  func `what one member writes, the other reads, in pieces of any size`(
    _ kind: StreamKind,
    _ format: MessageFormat
  ) throws {
    let bytes = Self.encoded(kind, format)
    // Encoded, because messages also know which of their fields were sent.
    let written = Self.messages(kind).map(MessageFormat.v3_5.encode)
    for size in 1...bytes.count {
      var decoder = MessageStreamDecoder(kind, from: 1, to: 2)
      var read: [Message] = []
      var rest = bytes[...]
      while !rest.isEmpty {
        read += try decoder.read(Array(rest.prefix(size)))
        rest = rest.dropFirst(size)
      }
      try #require(read.map(MessageFormat.v3_5.encode) == written, "pieces of \(size) bytes")
    }
  }

  @Test
  func `a changed bit gives other messages or an error, never a crash`() {
    for kind in StreamKind.allCases {
      let bytes = Self.encoded(kind, .v3_5)
      var readCount = 0
      for bit in 0..<bytes.count * 8 {
        var damaged = bytes
        damaged[bit / 8] ^= 1 << UInt8(bit % 8)
        var decoder = MessageStreamDecoder(kind, from: 1, to: 2)
        let messages = try? decoder.read(damaged)
        #expect(messages?.count ?? 0 <= bytes.count)
        if messages?.isEmpty == false { readCount += 1 }
      }
      #expect((1..<bytes.count * 8).contains(readCount))
    }
  }

  @Test
  func `a heartbeat has the bytes that etcd 3.5 sends`() {
    var bytes: [UInt8] = []
    MessageStreamEncoder(.message, .v3_5).writeHeartbeat(to: &bytes)
    let message: [UInt8] = [
      0x08, 0x08, 0x10, 0x00, 0x18, 0x00, 0x20, 0x00, 0x28, 0x00, 0x30, 0x00, 0x40, 0x00, 0x4a,
      0x0a, 0x12, 0x08, 0x0a, 0x02, 0x28, 0x00, 0x10, 0x00, 0x18, 0x00, 0x50, 0x00, 0x58, 0x00,
    ]
    #expect(bytes == [0, 0, 0, 0, 0, 0, 0, 30] + message)
    bytes = []
    MessageStreamEncoder(.append, .v3_5).writeHeartbeat(to: &bytes)
    #expect(bytes == [0])
  }

  @Test
  func `a frame longer than any message is refused before it is read`() {
    var decoder = MessageStreamDecoder(.message, from: 1, to: 2)
    #expect(throws: PeerError.tooLong(byteCount: 1 << 40)) {
      try decoder.read([0, 0, 1, 0, 0, 0, 0, 0])
    }
  }
}
