internal import CLibraries
internal import CSystemCalls
internal import Glibc

/// Certificates and settings for many TLS sessions.
@safe final class TLSContext {
  let options: TLSOptions
  private let context: OpaquePointer

  /// Reads the files of the options.
  ///
  /// - Throws: ``NetworkError`` if a file, a cipher suite or the library is missing.
  init(_ options: TLSOptions, isServer: Bool) throws(NetworkError) {
    try Self.openLibrary()
    self.options = options
    guard let context = unsafe SSL_CTX_new(TLS_method()) else { throw .tls("no memory") }
    unsafe self.context = context
    unsafe SSL_CTX_ctrl(
      context,
      SSL_CTRL_SET_MIN_PROTO_VERSION,
      options.minVersion.rawValue,
      nil
    )
    unsafe SSL_CTX_ctrl(
      context,
      SSL_CTRL_SET_MAX_PROTO_VERSION,
      options.maxVersion.rawValue,
      nil
    )
    // An idle connection needs no buffers.
    unsafe SSL_CTX_ctrl(context, SSL_CTRL_MODE, Int(SSL_MODE_RELEASE_BUFFERS), nil)
    // Session resumption would skip the check for revoked certificates.
    unsafe SSL_CTX_set_options(context, SSL_OP_NO_TICKET | SSL_OP_NO_RENEGOTIATION)
    unsafe SSL_CTX_set_num_tickets(context, 0)
    unsafe SSL_CTX_ctrl(context, SSL_CTRL_SET_SESS_CACHE_MODE, 0, nil)
    try loadCertificate()
    try loadAuthorities(isServer: isServer)
    try selectCiphers()
    if isServer { unsafe SSL_CTX_set_alpn_select_cb(context, Self.selectProtocol, nil) }
  }

  deinit { unsafe SSL_CTX_free(context) }

  /// Begins a session; nil without memory.
  func makeSession() -> OpaquePointer? { unsafe SSL_new(context) }

  /// The names in the own certificate; nil without one.
  var names: CertificateNames? {
    unsafe SSL_CTX_get0_certificate(context).map { unsafe Certificate.names($0) }
  }

  private func loadCertificate() throws(NetworkError) {
    guard let certificate = options.certificateFile, let key = options.keyFile else { return }
    guard unsafe SSL_CTX_use_certificate_chain_file(context, certificate) == 1 else {
      throw .lastTLSFailure("load certificate \(certificate)")
    }
    guard unsafe SSL_CTX_use_PrivateKey_file(context, key, SSL_FILETYPE_PEM) == 1,
      unsafe SSL_CTX_check_private_key(context) == 1
    else { throw .lastTLSFailure("load key \(key)") }
  }

  private func loadAuthorities(isServer: Bool) throws(NetworkError) {
    if let file = options.trustedCAFile {
      guard unsafe SSL_CTX_load_verify_file(context, file) == 1 else {
        throw .lastTLSFailure("load certificate authorities \(file)")
      }
      // As in Go, each certificate of the file is trusted, even one that is not a root.
      unsafe X509_VERIFY_PARAM_set_flags(SSL_CTX_get0_param(context), X509_V_FLAG_PARTIAL_CHAIN)
      if isServer, let names = unsafe SSL_load_client_CA_file(file) {
        unsafe SSL_CTX_set_client_CA_list(context, names)
      }
    } else {
      unsafe SSL_CTX_set_default_verify_paths(context)
    }
    let demands = options.trustedCAFile != nil || options.requiresClientCertificate
    let verifies = isServer ? demands : !options.skipsVerification
    let mode = verifies ? SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT : 0
    unsafe SSL_CTX_set_verify(context, mode, verifies ? TLSSession.verify : nil)
  }

  private func selectCiphers() throws(NetworkError) {
    if options.cipherSuites.isEmpty { return }
    var older: [String] = []
    var newer: [String] = []
    for suite in options.cipherSuites {
      // Go's names of two cipher suites lack the suffix `_SHA256`.
      let names = [suite, suite + "_SHA256"].map { (name: String) in
        unsafe String(cString: OPENSSL_cipher_name(name))
      }
      guard let name = names.first(where: { $0 != "(NONE)" }) else {
        throw .tls("unexpected TLS cipher suite \"\(suite)\"")
      }
      if name.hasPrefix("TLS_") { newer.append(name) } else { older.append(name) }
    }
    // TLS 1.3 has its own cipher suites, all of them secure; a list without any of them keeps all.
    if !newer.isEmpty { unsafe SSL_CTX_set_ciphersuites(context, newer.joined(separator: ":")) }
    if older.isEmpty { return }
    guard unsafe SSL_CTX_set_cipher_list(context, older.joined(separator: ":")) == 1 else {
      throw .lastTLSFailure("select cipher suites")
    }
  }

  /// Chooses HTTP/2 if the client offers it, else HTTP/1.1.
  private static let selectProtocol: SSL_alpn_select_callback = {
    _,
    chosen,
    chosenCount,
    offered,
    offeredCount,
    _ in
    for wanted in [Array("h2".utf8), Array("http/1.1".utf8)] {
      var next = 0
      while next < Int(offeredCount) {
        let count = Int(unsafe offered[next])
        let name = unsafe UnsafeBufferPointer(start: offered + next + 1, count: count)
        if next + 1 + count <= Int(offeredCount), unsafe name.elementsEqual(wanted) {
          unsafe chosen.pointee = unsafe offered + next + 1
          unsafe chosenCount.pointee = UInt8(count)
          return SSL_TLSEXT_ERR_OK
        }
        next += 1 + count
      }
    }
    return SSL_TLSEXT_ERR_NOACK
  }

  /// Opens the library, once for the process.
  ///
  /// - Throws: ``NetworkError/missingLibrary(name:package:)``
  static func openLibrary() throws(NetworkError) { try library.get() }

  private static let library: Result<Void, NetworkError> = {
    guard let missing = unsafe open_openssl() else { return .success(()) }
    let name = unsafe String(cString: missing)
    return .failure(.missingLibrary(name: name, package: "libssl3"))
  }()
}

/// Keeps a context as long as its files stay the same.
final class TLSCredentials {
  private let options: TLSOptions
  private let isServer: Bool
  private var context: TLSContext
  private var stamps: [FileStamp]

  /// Reads the files of the options.
  ///
  /// - Throws: ``NetworkError`` if one cannot be used.
  init(_ options: TLSOptions, isServer: Bool) throws(NetworkError) {
    self.options = options
    self.isServer = isServer
    stamps = Self.stamps(options)
    context = try TLSContext(options, isServer: isServer)
  }

  /// The context, made anew if a file has changed.
  ///
  /// - Throws: ``NetworkError`` if a new file cannot be used.
  func current() throws(NetworkError) -> TLSContext {
    let stamps = Self.stamps(options)
    if stamps != self.stamps {
      context = try TLSContext(options, isServer: isServer)
      self.stamps = stamps
    }
    return context
  }

  private static func stamps(_ options: TLSOptions) -> [FileStamp] {
    [options.certificateFile, options.keyFile, options.trustedCAFile].map { FileStamp($0) }
  }
}

/// Tells whether a file was written or replaced.
private struct FileStamp: Equatable {
  private var inode: UInt64 = 0
  private var size: Int64 = 0
  private var seconds = 0
  private var nanoseconds = 0

  /// Reads the modification time, size and inode of a file; all are 0 without one.
  init(_ path: String?) {
    var status = stat()
    guard let path, unsafe stat(path, &status) == 0 else { return }
    inode = UInt64(status.st_ino)
    size = Int64(status.st_size)
    seconds = status.st_mtim.tv_sec
    nanoseconds = status.st_mtim.tv_nsec
  }
}

extension NetworkError {
  /// The failure of the last function of OpenSSL on this thread.
  static func lastTLSFailure(_ operation: String) -> NetworkError {
    let code = ERR_peek_last_error()
    ERR_clear_error()
    guard let reason = unsafe ERR_reason_error_string(code) else {
      return .tls("\(operation): error \(code)")
    }
    return unsafe .tls("\(operation): \(String(cString: reason))")
  }
}
