internal import ByteCoding

/// A connection of a client; its first bytes determine the protocol.
final class ServerConnection: ConnectionHandler {
  private let connection: Connection
  private let server: HTTPServer
  private var peer: PeerIdentity
  /// Bytes that arrived before the protocol was known.
  private var greeting: [UInt8] = []
  private var tls: TLSSession?
  /// Whether a DNS lookup for the client's certificate is running.
  private var isLookingUp = false
  private var timer: TimerID?
  private var http1: HTTP1Connection?
  private var http2: HTTP2Connection?

  /// What every connection of HTTP/2 begins with.
  private static let preface = Array("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".utf8)
  /// The first byte of a TLS connection.
  private static let handshakeRecord: UInt8 = 22

  init(_ connection: Connection, _ peer: PeerIdentity, _ server: HTTPServer) {
    self.connection = connection
    self.peer = peer
    self.server = server
    let needsTLS = server.credentials != nil && !server.options.servesPlainText
    close(after: needsTLS ? handshakeMilliseconds : server.options.greetingMilliseconds)
  }

  private var handshakeMilliseconds: Int64 {
    min(server.options.handshakeMilliseconds, server.options.greetingMilliseconds)
  }

  /// Sets the time limit, in place of an earlier one.
  private func close(after milliseconds: Int64) {
    if let timer { server.loop.cancel(timer) }
    timer = server.loop.after(milliseconds: milliseconds) { [connection] in
      connection.close(.timedOut(operation: "handshake"))
    }
  }

  private var next: (any ConnectionHandler)? { http2 ?? http1 }

  func received(_ bytes: RawSpan) {
    if let next { return next.received(bytes) }
    greeting.append(bytes)
    if !isLookingUp { readGreeting() }
  }

  private func readGreeting() {
    guard let kind = greeting.first else { return }
    do throws(NetworkError) {
      if let credentials = server.credentials, !peer.isSecure {
        if kind == Self.handshakeRecord { return try beginTLS(credentials) }
        guard server.options.servesPlainText else {
          throw .tls("tls: first record does not look like a TLS handshake")
        }
      }
      let count = min(greeting.count, Self.preface.count)
      if greeting.prefix(count) != Self.preface.prefix(count) {
        http1 = HTTP1Connection(connection, peer, server.options, server.handle)
      } else if count == Self.preface.count {
        http2 = try HTTP2Connection(connection, peer, server.options, server.handle)
      } else {
        return
      }
    } catch {
      return connection.close(error)
    }
    if let timer { server.loop.cancel(timer) }
    let first = greeting
    greeting = []
    next?.received(first.rawSpan)
  }

  private func beginTLS(_ credentials: TLSCredentials) throws(NetworkError) {
    let session = try TLSSession(credentials.current(), host: nil)
    tls = session
    if server.options.servesPlainText { close(after: handshakeMilliseconds) }
    let first = greeting
    greeting = []
    connection.secure(session, first: first)
  }

  func secured(_ certificate: CertificateNames?) {
    close(after: server.options.greetingMilliseconds)
    peer.isSecure = true
    peer.certificate = certificate
    guard let certificate, server.options.tls?.checksClientAddress == true else { return }
    checkAddress(certificate)
  }

  /// Refuses a client whose certificate is not valid for its IP address.
  private func checkAddress(_ certificate: CertificateNames) {
    let host = ServerAddress.host(in: peer.address)
    if certificate.hosts.isEmpty, certificate.addresses.isEmpty { return }
    if certificate.addresses.contains(host) { return }
    if certificate.hosts.isEmpty { return connection.close(.tls(certificate.mismatch(with: host))) }
    isLookingUp = true
    connection.setReading(false)
    server.lookups.isAddress(host, ofAnyOf: certificate.hosts) { [self] isOurs in
      isLookingUp = false
      guard isOurs else {
        let names = certificate.hosts.map { "\"\($0)\"" }.joined(separator: " ")
        return connection.close(.tls("tls: \"\(host)\" does not match any of DNSNames [\(names)]"))
      }
      connection.setReading(true)
      readGreeting()
    }
  }

  func inputEnded() {
    if let next { next.inputEnded() } else { connection.close() }
  }

  func produce(_ output: inout [UInt8]) { next?.produce(&output) }

  func closed(_ error: NetworkError) {
    if let timer { server.loop.cancel(timer) }
    if let next {
      next.closed(error)
    } else if server.credentials != nil {
      server.rejected(
        RejectedConnection(address: peer.address, serverName: tls?.serverName ?? "", error: error)
      )
    }
    http1 = nil
    http2 = nil
    server.forget(self)
  }

  /// Whether bytes of a response have not reached the client yet.
  var isSending: Bool {
    http1?.hasOutput == true || http2?.hasOutput == true || connection.isSending
  }

  /// Stops accepting requests; open ones can finish.
  func stop() {
    http1?.stop()
    http2?.stop()
    if next == nil { connection.close() }
  }

  /// Ends everything at once.
  func close() { connection.close() }
}
