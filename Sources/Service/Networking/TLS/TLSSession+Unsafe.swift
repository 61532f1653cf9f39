internal import ByteCoding
internal import CLibraries

/// A TLS session: encrypted bytes on one side, plain ones on the other.
@safe final class TLSSession {
  /// Whether the handshake is complete.
  private(set) var isEstablished = false
  /// Names in the peer's certificate; nil without one.
  private(set) var peer: CertificateNames?
  private let context: TLSContext
  private let session: OpaquePointer
  /// Encrypted bytes that arrived; they are lent by the caller of ``receive(_:_:)``.
  private var input = unsafe UnsafeRawBufferPointer(start: nil, count: 0)
  /// Encrypted bytes to be sent.
  private var output: [UInt8] = []
  /// The host that a server's certificate must be valid for.
  private let expectedHost: String
  /// Why the peer's certificate was refused.
  private var refusal: String?

  /// Begins a session.
  ///
  /// `host` is the server's name for a client, and nil for a server.
  ///
  /// - Throws: ``NetworkError/tls(_:)`` without memory.
  init(_ context: TLSContext, host: String?) throws(NetworkError) {
    self.context = context
    expectedHost = context.options.serverName ?? host ?? ""
    guard let session = unsafe context.makeSession(), let bytes = unsafe BIO_new(Self.bytes) else {
      throw .tls("no memory")
    }
    unsafe self.session = session
    unsafe BIO_set_data(bytes, Unmanaged.passUnretained(self).toOpaque())
    unsafe BIO_set_init(bytes, 1)
    unsafe SSL_set_bio(session, bytes, bytes)
    unsafe SSL_set_ex_data(session, 0, Unmanaged.passUnretained(self).toOpaque())
    if host == nil {
      unsafe SSL_set_accept_state(session)
    } else {
      unsafe SSL_set_connect_state(session)
      expect(host: expectedHost)
    }
  }

  deinit { unsafe SSL_free(session) }

  /// Sets the host name for SNI and for the check of the server's certificate.
  private func expect(host: String) {
    unsafe SSL_set_hostflags(session, UInt32(X509_CHECK_FLAG_NEVER_CHECK_SUBJECT))
    if unsafe X509_VERIFY_PARAM_set1_ip_asc(SSL_get0_param(session), host) == 1 { return }
    unsafe SSL_set1_host(session, host)
    var name = Array(host.utf8CString)
    unsafe SSL_ctrl(session, SSL_CTRL_SET_TLSEXT_HOSTNAME, 0, &name)
  }

  /// Asks the server for HTTP/2, before the handshake.
  func offerHTTP2() {
    let names = [2] + Array("h2".utf8)
    unsafe SSL_set_alpn_protos(session, names, UInt32(names.count))
  }

  /// The host that a client asked for; empty without one.
  var serverName: String {
    unsafe SSL_get_servername(session, 0).map { unsafe String(cString: $0) } ?? ""
  }

  /// Begins or continues the handshake.
  ///
  /// - Throws: ``NetworkError/tls(_:)`` if the handshake fails.
  func handshake() throws(NetworkError) {
    guard !isEstablished else { return }
    ERR_clear_error()
    let result = unsafe SSL_do_handshake(session)
    if result != 1 {
      if unsafe SSL_get_error(session, result) == SSL_ERROR_WANT_READ { return }
      throw failure()
    }
    if let certificate = unsafe SSL_get1_peer_certificate(session) {
      defer { unsafe X509_free(certificate) }
      if let file = context.options.revocationListFile {
        try unsafe Certificate.checkRevocation(certificate, file: file)
        // The authorities that the peer has sent count, too.
        if let chain = unsafe SSL_get_peer_cert_chain(session) {
          for place in 0..<max(0, unsafe OPENSSL_sk_num(chain)) {
            guard let authority = unsafe OPENSSL_sk_value(chain, place) else { continue }
            try unsafe Certificate.checkRevocation(authority, file: file)
          }
        }
      }
      peer = unsafe Certificate.names(certificate)
    }
    isEstablished = true
  }

  /// Passes received encrypted bytes to the session while `body` reads from it.
  func receive(_ bytes: RawSpan, _ body: () -> Void) {
    unsafe bytes.withUnsafeBytes { bytes in
      unsafe input = unsafe bytes
      body()
      unsafe input = UnsafeRawBufferPointer(start: nil, count: 0)
    }
  }

  /// Decrypts what it can into a buffer.
  ///
  /// - Returns: The number of bytes, 0 without any; nil after the peer's `close_notify`.
  /// - Throws: ``NetworkError/tls(_:)`` if a record is not authentic.
  func read(into buffer: ReceiveBuffer) throws(NetworkError) -> Int? {
    ERR_clear_error()
    let count =
      unsafe buffer.memory.baseAddress.map {
        unsafe SSL_read(session, $0, Int32(buffer.memory.count))
      } ?? 0
    if count > 0 { return Int(count) }
    switch unsafe SSL_get_error(session, count) {
    case SSL_ERROR_WANT_READ: return 0
    case SSL_ERROR_ZERO_RETURN: return nil
    default: throw failure()
    }
  }

  /// Appends encrypted bytes to `target`, after any handshake messages.
  ///
  /// - Throws: ``NetworkError/tls(_:)`` if the session is closed.
  func write(_ bytes: RawSpan, to target: inout [UInt8]) throws(NetworkError) {
    // The session writes into the memory of `target`, so that it needs none of its own.
    target += output
    swap(&target, &output)
    defer {
      swap(&target, &output)
      output = []
    }
    if bytes.isEmpty { return }
    ERR_clear_error()
    let count = unsafe bytes.withUnsafeBytes { bytes in
      unsafe bytes.baseAddress.map { unsafe SSL_write(session, $0, Int32(bytes.count)) } ?? 0
    }
    if count != bytes.byteCount { throw failure() }
  }

  /// Returns the `close_notify` alert.
  func end() -> [UInt8] {
    unsafe SSL_shutdown(session)
    defer { output = [] }
    return output
  }

  private func failure() -> NetworkError {
    if let refusal { return .tls(refusal) }
    let reason = Int32(ERR_peek_last_error() & 0x7f_ffff)
    switch reason {
    case 1000..<1256:
      ERR_clear_error()
      return .tls("remote error: tls: " + TLSAlert.text(Int(reason) - 1000))
    case SSL_R_PEER_DID_NOT_RETURN_A_CERTIFICATE:
      return .tls("tls: client didn't provide a certificate")
    case 0: return .closed
    default: return .lastTLSFailure("tls")
    }
  }
}

// How the library reads and writes encrypted bytes.
extension TLSSession {
  private nonisolated(unsafe) static let bytes: OpaquePointer = {
    guard let method = unsafe BIO_meth_new(BIO_TYPE_SOURCE_SINK, "connection") else {
      preconditionFailure("no memory for TLS")
    }
    unsafe BIO_meth_set_read(method) { bio, buffer, count in
      let session = unsafe session(bio)
      unsafe BIO_clear_flags(bio, BIO_FLAGS_RETRY)
      let read = min(Int(count), unsafe session.input.count)
      guard read > 0, let start = unsafe session.input.baseAddress else {
        unsafe BIO_set_flags(bio, BIO_FLAGS_RETRY_READ)
        return -1
      }
      unsafe UnsafeMutableRawPointer(buffer).copyMemory(from: start, byteCount: read)
      unsafe session.input = UnsafeRawBufferPointer(rebasing: session.input.dropFirst(read))
      return Int32(read)
    }
    unsafe BIO_meth_set_write(method) { bio, bytes, count in
      let bytes = unsafe UnsafeRawBufferPointer(start: bytes, count: Int(count))
      unsafe session(bio).output.append(bytes.bytes)
      return count
    }
    unsafe BIO_meth_set_ctrl(method) { _, command, _, _ in command == BIO_CTRL_FLUSH ? 1 : 0 }
    return unsafe method
  }()

  private static func session(_ bio: OpaquePointer) -> TLSSession {
    guard let data = unsafe BIO_get_data(bio) else { preconditionFailure("TLS without a session") }
    return unsafe Unmanaged<TLSSession>.fromOpaque(data).takeUnretainedValue()
  }
}

// Checks of the peer's certificate beyond those of the library.
extension TLSSession {
  /// Called for each certificate of the chain, the peer's own last.
  static let verify: SSL_verify_callback = { isValid, store in
    let index = SSL_get_ex_data_X509_STORE_CTX_idx()
    guard let ssl = unsafe X509_STORE_CTX_get_ex_data(store, index),
      let data = unsafe SSL_get_ex_data(OpaquePointer(ssl), 0)
    else { return 0 }
    let session = unsafe Unmanaged<TLSSession>.fromOpaque(data).takeUnretainedValue()
    return unsafe session.verify(store, isValid: isValid == 1) ? 1 : 0
  }

  private func verify(_ store: OpaquePointer, isValid: Bool) -> Bool {
    guard let certificate = unsafe X509_STORE_CTX_get_current_cert(store) else { return false }
    if !isValid {
      let error = unsafe X509_STORE_CTX_get_error(store)
      let isOfClient = unsafe SSL_is_server(session) == 1
      if error == X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT,
        unsafe Certificate.isSignedByNamesake(certificate, in: store, isOfClient: isOfClient)
      {
        // OpenSSL goes on with the purpose, the names and the dates of the certificate.
        unsafe X509_STORE_CTX_set_error(store, X509_V_OK)
        return true
      }
      refusal = unsafe reason(error, certificate)
      return false
    }
    guard unsafe X509_STORE_CTX_get_error_depth(store) == 0 else { return true }
    refusal = unsafe objection(certificate)
    guard refusal != nil else { return true }
    // The peer receives the alert `bad_certificate`.
    unsafe X509_STORE_CTX_set_error(store, X509_V_ERR_HOSTNAME_MISMATCH)
    return false
  }

  /// Why the options do not allow a valid certificate; nil if they do.
  private func objection(_ certificate: OpaquePointer) -> String? {
    let options = context.options
    let names = unsafe Certificate.names(certificate)
    let isAllowed =
      options.allowedCommonNames.isEmpty && options.allowedHostnames.isEmpty
      || options.allowedCommonNames.contains(names.commonName)
      || options.allowedHostnames.contains { unsafe Certificate.isValid(certificate, for: $0) }
    if !isAllowed { return "client certificate authentication failed" }
    return nil
  }

  private func reason(_ error: Int32, _ certificate: OpaquePointer) -> String {
    let text: String
    switch error {
    case X509_V_ERR_HOSTNAME_MISMATCH, X509_V_ERR_IP_ADDRESS_MISMATCH:
      text = unsafe Certificate.names(certificate).mismatch(with: expectedHost)
    case X509_V_ERR_CERT_NOT_YET_VALID, X509_V_ERR_CERT_HAS_EXPIRED:
      text = "x509: certificate has expired or is not yet valid"
    case X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT...X509_V_ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE,
      X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT:
      text = "x509: certificate signed by unknown authority"
    default: text = unsafe "x509: " + String(cString: X509_verify_cert_error_string(Int(error)))
    }
    return "tls: failed to verify certificate: " + text
  }
}
