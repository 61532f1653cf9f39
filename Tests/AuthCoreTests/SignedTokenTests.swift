import AuthCore
import ByteCoding
import TestRunning
import Testing

/// Signs with a checksum.
private struct Checksums: TokenSigner {
  var method = "HS256"

  func signature(of text: [UInt8]) -> [UInt8]? {
    Array("\(CRC32C.checksum(text.rawSpan))".utf8)
  }

  func matches(_ signature: [UInt8], _ text: [UInt8]) -> Bool {
    signature == self.signature(of: text)
  }
}

@Suite("Signed tokens", .deadline)
struct SignedTokenTests {
  private let tokens = SignedTokens(signer: Checksums(), ttlSeconds: 60)
  private let claims = JWTClaims(username: "ann \"\u{e4}\"", revision: 7)

  @Test func `a token says who it is for, until it expires`() throws {
    let token = try tokens.token(for: claims, now: 1_000)
    // The usual first part of a JWT that is signed with HS256.
    #expect(token.hasPrefix("eyJhbGciOiJIUzI1NiIsInR5cCI6IkpXVCJ9."))
    #expect(tokens.claims(in: token, now: 1_059) == claims)
    #expect(tokens.claims(in: token, now: 1_060) == nil)
  }

  @Test func `a token that was changed or signed by another method is not valid`() throws {
    let token = try tokens.token(for: claims, now: 0)
    for position in token.utf8.indices {
      var bytes = Array(token.utf8)
      let offset = token.utf8.distance(from: token.utf8.startIndex, to: position)
      bytes[offset] = bytes[offset] == UInt8(ascii: "A") ? UInt8(ascii: "B") : UInt8(ascii: "A")
      let changed = String(decoding: bytes, as: UTF8.self)
      #expect(tokens.claims(in: changed, now: 0) == nil, "\(offset)")
      #expect(tokens.claims(in: String(token.utf8.prefix(offset)) ?? "", now: 0) == nil)
    }
    let other = SignedTokens(signer: Checksums(method: "none"))
    #expect(other.claims(in: token, now: 0) == nil)
  }

  @Test func `base64 reads what it has written`() {
    for count in 0..<70 {
      let bytes = (0..<count).map { UInt8(truncatingIfNeeded: $0 &* 37 &+ count) }
      #expect(Base64.decode(Base64.encode(bytes)) == bytes)
    }
    #expect(Base64.encode(Array("any carnal pleas".utf8)) == "YW55IGNhcm5hbCBwbGVhcw==")
  }
}
