import ByteCoding
import TestRunning
import TestSupport
import Testing

@testable import Networking

@Suite(.deadline)
struct HTTP1ParserTests {
  private static let message = Array(
    """
    POST /a?b=c HTTP/1.1\r
    Host: example.com\r
    Transfer-Encoding: chunked\r
    X-Empty:\r
    \r
    5;extension\r
    hello\r
    1\r
     \r
    0\r
    Check: 1 \r
    \r
    GET / HTTP/1.1\r
    host: b\r
    \r

    """.utf8
  )

  /// Reads all pieces; bodies are put together, since they may be cut anywhere.
  private func read(_ parts: [[UInt8]]) throws -> [HTTP1Parser.Piece] {
    var parser = HTTP1Parser(headByteCountMax: 1000)
    var pieces: [HTTP1Parser.Piece] = []
    for part in parts {
      parser.append(part.rawSpan)
      while let piece = try parser.next() {
        if case .head(let head) = piece {
          parser.expect(try HTTP1BodyLength(head.fields, otherwise: .bytes(0)))
        }
        if case .body(let more) = piece, case .body(let bytes)? = pieces.last {
          pieces[pieces.count - 1] = .body(bytes + more)
        } else {
          pieces.append(piece)
        }
      }
    }
    return pieces
  }

  @Test func `a message is read however it is cut`() throws {
    let whole = try read([Self.message])
    #expect(whole.count == 5)
    #expect(whole[1] == .body(Array("hello ".utf8)))
    #expect(whole[2] == .end([HTTPField("check", "1")]))
    for first in Self.message.indices {
      let cut = [Array(Self.message[..<first]), Array(Self.message[first...])]
      #expect(try read(cut) == whole)
    }
    #expect(try read(Self.message.map { [$0] }) == whole)
  }

  @Test func `a message that is cut off has no end`() throws {
    for count in 0..<(Self.message.count - 1) {
      let pieces = try read([Array(Self.message.prefix(count))])
      #expect(pieces.count < 5)
    }
  }

  @Test(arguments: [
    "GET /\r\n", "GET / HTTP/1.1\r\nno colon\r\n", "GET / HTTP/1.1\r\na b: c\r\n",
    "GET / HTTP/1.1\r\n folded: c\r\n", "GET / HTTP/1.1\r\na: \u{1}\r\n",
    "GET / HTTP/1.1\r\nContent-Length: -1\r\n\r\n", "GET / HTTP/1.1\r\nContent-Length: +1\r\n\r\n",
    "GET / HTTP/1.1\r\nContent-Length: 1\r\nContent-Length: 2\r\n\r\n",
    "GET / HTTP/1.1\r\nContent-Length: 99999999999999999999\r\n\r\n",
    "GET / HTTP/1.1\r\nContent-Length: 1\r\nTransfer-Encoding: chunked\r\n\r\n",
    "GET / HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\nx\r\n",
    "GET / HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n-1\r\n",
    "GET / HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n8000000000000000\r\n",
    "GET / HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n1\r\nab\r\n",
  ])
  func `a malformed message is refused`(text: String) {
    #expect(throws: HTTP1Error.self) { try read([Array(text.utf8)]) }
  }

  @Test func `a head may have so many bytes and no more`() throws {
    let head = "GET / HTTP/1.1\r\na: \(String(repeating: "b", count: 977))\r\n"
    #expect(try read([Array((head + "\r\n").utf8)]).count == 2)
    #expect(throws: HTTP1Error.headTooLarge) { try read([Array(("X" + head + "\r\n").utf8)]) }
    let endless = [UInt8](repeating: 0x61, count: 1001)
    #expect(throws: HTTP1Error.headTooLarge) { try read([endless]) }
  }
}
