import EtcdMessages
import GRPCFormat
import TestRunning
import Testing

@testable import ClientAPI

@Suite(.deadline)
struct MessageReaderTests {
  private let messages: [[UInt8]] = [[1, 2, 3], [], Array(repeating: 7, count: 300)]

  /// Reads messages from pieces of a body.
  private func read(_ pieces: [[UInt8]], _ reader: MessageReader) throws -> [[UInt8]] {
    var reader = reader
    var messages: [[UInt8]] = []
    for piece in pieces {
      reader.append(piece)
      while let range = try reader.next() { messages.append(Array(reader.bytes[range])) }
    }
    return messages
  }

  @Test func `messages are the same however their bytes arrive`() throws {
    let body = messages.flatMap(frame)
    for first in 0...body.count {
      for second in stride(from: first, through: body.count, by: 17) {
        let pieces = [body[..<first], body[first..<second], body[second...]].map(Array.init)
        let found = try read(pieces, MessageReader(byteCountMax: 300))
        if found != messages { Issue.record("cut at \(first) and \(second): \(found)") }
      }
    }
  }

  @Test func `packed and plain messages come in their order, however their bytes arrive`() throws {
    let flags: [UInt8] = [0, 1, 1, 0, 1]
    let body: [UInt8] = flags.flatMap { [$0, 0, 0, 0, 2, $0, 9] }
    let reader = MessageReader(byteCountMax: 300, encoding: "gzip") { packed, _ in
      Array(packed + packed)
    }
    let (plain, unpacked): ([UInt8], [UInt8]) = ([0, 9], [1, 9, 1, 9])
    for cut in 0...body.count {
      let found = try read([Array(body[..<cut]), Array(body[cut...])], reader)
      #expect(found == [plain, unpacked, unpacked, plain, unpacked], "cut at \(cut)")
    }
    var lone = reader
    lone.append([1, 0, 0, 0, 1, 7])
    #expect(try lone.next()?.count == 2 && !lone.isInsideMessage)
  }

  @Test func `a message that is cut off is known as such`() throws {
    let body = frame([1, 2, 3])
    for count in 0...body.count {
      var reader = MessageReader(byteCountMax: 3)
      reader.append(Array(body.prefix(count)))
      #expect(try (reader.next() != nil) == (count == body.count))
      #expect(reader.isInsideMessage == (1..<body.count).contains(count))
    }
  }

  @Test func `large and compressed messages are refused before they arrive`() {
    let large: [UInt8] = [0, 0, 0, 1, 45]
    #expect(
      throws: RPCError(
        .resourceExhausted,
        "grpc: received message larger than max (301 vs. 300)"
      )
    ) { try read([large], MessageReader(byteCountMax: 300)) }
    let compressed: [UInt8] = [1, 0, 0, 0, 4]
    #expect(
      throws: RPCError(
        .unimplemented,
        "grpc: Decompressor is not installed for grpc-encoding \"gzip\""
      )
    ) { try read([compressed], MessageReader(byteCountMax: 300, encoding: "gzip")) }
    #expect(
      throws: RPCError(
        .internal,
        "grpc: compressed flag set with identity or empty encoding"
      )
    ) { try read([compressed], MessageReader(byteCountMax: 300)) }
  }

  @Test(
    arguments: [
      "5S": 5_000, "100m": 100, "1H": 3_600_000, "2M": 120_000, "1500u": 1, "99999999n": 99,
      "": nil, "S": nil, "5": nil, "123456789S": nil, "-1S": nil, "1x": nil,
    ]
  )
  func `timeouts are read in all units`(text: String, milliseconds: Int64?) {
    #expect(RPCTimeout.milliseconds(of: text) == milliseconds)
  }

  @Test func `a text travels percent-encoded`() {
    #expect("etcdserver: no leader".percentEncoded == "etcdserver: no leader")
    #expect("100 % schön\n".percentEncoded == "100 %25 sch%C3%B6n%0A")
  }
}
