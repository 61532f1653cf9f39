import Foundation
import Testing

/// A TCP connection to a server on this machine, for bytes that no client would send.
final class BlockingSocket {
  private let descriptor = socket(AF_INET, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0)

  /// Connects to the port of a URL, from the address 127.0.0.`source`.
  init(_ url: String, source: UInt32 = 1) throws {
    let port = try #require(url.split(separator: ":").last.flatMap { UInt16($0) })
    var limit = timeval(tv_sec: 120, tv_usec: 0)
    for option in [SO_RCVTIMEO, SO_SNDTIMEO] {
      unsafe setsockopt(descriptor, SOL_SOCKET, option, &limit, 16)
    }
    var (local, remote) = (Self.address(source, port: 0), Self.address(1, port: port))
    guard unsafe bind(descriptor, &local, 16) == 0, unsafe connect(descriptor, &remote, 16) == 0
    else { throw POSIXError(POSIXErrorCode(rawValue: errno) ?? .EIO) }
  }

  deinit { close(descriptor) }

  private static func address(_ host: UInt32, port: UInt16) -> sockaddr {
    var address = sockaddr_in()
    (address.sin_family, address.sin_port) = (sa_family_t(AF_INET), port.bigEndian)
    address.sin_addr.s_addr = (127 << 24 | host).bigEndian
    return unsafe unsafeBitCast(address, to: sockaddr.self)
  }

  /// Sends bytes; returns false if the server has closed the connection.
  @discardableResult
  func send(_ bytes: [UInt8]) -> Bool {
    var rest = bytes
    while true {
      let count = unsafe Glibc.send(descriptor, rest, rest.count, Int32(MSG_NOSIGNAL))
      if count == rest.count { return true }
      if count < 0, errno != EINTR { return false }
      rest.removeFirst(max(0, count))
    }
  }

  /// Receives a number of bytes; fewer if the server closes the connection.
  func receive(_ byteCount: Int) throws -> [UInt8] {
    var bytes: [UInt8] = []
    var piece = [UInt8](repeating: 0, count: min(byteCount, 4_096))
    while bytes.count < byteCount {
      let count = unsafe recv(descriptor, &piece, min(piece.count, byteCount - bytes.count), 0)
      if count < 0, errno == EINTR { continue }
      if count < 0, errno == EAGAIN { throw POSIXError(.ETIMEDOUT) }
      if count <= 0 { break }
      bytes += piece[..<count]
    }
    return bytes
  }

  /// Stops sending, and returns what arrives until the server closes the connection.
  @discardableResult
  func finish() throws -> String {
    shutdown(descriptor, Int32(SHUT_WR))
    return String(decoding: try receive(.max), as: UTF8.self)
  }

  /// Reads HTTP/2 frames up to the first message of a call; nil if the call ends without one.
  func firstMessage() throws -> [UInt8]? {
    while case let head = try receive(9), head.count == 9 {
      let payload = try receive(head[..<3].reduce(0) { $0 << 8 | Int($1) })
      switch RawFrame(rawValue: head[3]) {
      case .data where !payload.isEmpty: return Array(payload.dropFirst(5))
      case .headers where head[4] & RawFrame.endStream != 0, .reset: return nil
      default: continue
      }
    }
    return nil
  }
}

/// Types of HTTP/2 frames, and their bytes.
enum RawFrame: UInt8 {
  case data = 0
  case headers = 1
  case reset = 3
  case settings = 4
  case windowUpdate = 8
  case continuation = 9

  static let endStream: UInt8 = 1
  static let endHeaders: UInt8 = 4
  /// The first bytes of a client.
  static let greeting = Array("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".utf8) + settings.bytes(0, [])

  /// Returns a frame of this type.
  func bytes(_ stream: Int, flags: UInt8 = 0, _ payload: [UInt8]) -> [UInt8] {
    Array(Self.word(payload.count)[1...]) + [rawValue, flags] + Self.word(stream) + payload
  }

  /// Returns the header fields of a gRPC call, not compressed.
  static func fields(_ path: String, token: String? = nil, encoding: String? = nil) -> [UInt8] {
    var fields = [
      [":method", "POST"], [":scheme", "http"], [":path", path], [":authority", "a"],
      ["content-type", "application/grpc"],
    ]
    if let token { fields.append(["token", token]) }
    if let encoding { fields.append(["grpc-encoding", encoding]) }
    return fields.flatMap { [0] + $0.flatMap { [UInt8($0.utf8.count)] + Array($0.utf8) } }
  }

  /// Returns the frames of a gRPC call with one request.
  static func call(_ stream: Int, _ path: String, _ request: [UInt8], token: String? = nil)
    -> [UInt8]
  {
    headers.bytes(stream, flags: endHeaders, fields(path, token: token))
      + data.bytes(stream, flags: endStream, [0] + word(request.count) + request)
  }

  /// Returns the frames of a gRPC call whose request is compressed with gzip.
  static func call(_ stream: Int, _ path: String, gzipped request: [UInt8]) -> [UInt8] {
    headers.bytes(stream, flags: endHeaders, fields(path, encoding: "gzip"))
      + data.bytes(stream, flags: endStream, [1] + word(request.count) + request)
  }

  private static func word(_ number: Int) -> [UInt8] {
    [24, 16, 8, 0].map { UInt8(truncatingIfNeeded: number >> $0) }
  }
}
