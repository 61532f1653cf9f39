internal import CLibraries
internal import Glibc

/// Reading the certificate of a peer.
enum Certificate {
  /// The names in a certificate.
  static func names(_ certificate: OpaquePointer) -> CertificateNames {
    var names = unsafe CertificateNames(commonName: commonName(certificate))
    guard let list = unsafe X509_get_ext_d2i(certificate, NID_subject_alt_name, nil, nil)
    else { return names }
    defer { unsafe GENERAL_NAMES_free(list) }
    for index in 0..<max(0, unsafe OPENSSL_sk_num(list)) {
      var type: Int32 = 0
      guard let name = unsafe OPENSSL_sk_value(list, index),
        let value = unsafe GENERAL_NAME_get0_value(name, &type)
      else { continue }
      switch type {
      case GEN_DNS: names.hosts.append(String(decoding: unsafe bytes(value), as: UTF8.self))
      case GEN_IPADD: String(ipAddress: unsafe bytes(value)).map { names.addresses.append($0) }
      default: break
      }
    }
    return names
  }

  /// Whether a certificate is for a host or an IP address.
  static func isValid(_ certificate: OpaquePointer, for host: String) -> Bool {
    let flags = UInt32(X509_CHECK_FLAG_NEVER_CHECK_SUBJECT)
    return unsafe X509_check_ip_asc(certificate, host, flags) == 1
      || X509_check_host(certificate, host, host.utf8.count, flags, nil) == 1
  }

  /// Whether a trusted authority that has the certificate's own subject has signed it.
  ///
  /// OpenSSL takes such a certificate for self-signed, and does not look further; Go does. An
  /// authority with name constraints does not count, because nothing would check them.
  static func isSignedByNamesake(
    _ certificate: OpaquePointer,
    in store: OpaquePointer,
    isOfClient: Bool
  ) -> Bool {
    guard let list = unsafe X509_STORE_CTX_get1_certs(store, X509_get_subject_name(certificate))
    else { return false }
    defer { unsafe OPENSSL_sk_free(list) }
    let purpose = isOfClient ? X509_PURPOSE_SSL_CLIENT : X509_PURPOSE_SSL_SERVER
    var isSigned = false
    for index in 0..<max(0, unsafe OPENSSL_sk_num(list)) {
      guard let authority = unsafe OPENSSL_sk_value(list, index) else { continue }
      defer { unsafe X509_free(authority) }
      guard let key = unsafe X509_get0_pubkey(authority),
        unsafe X509_check_purpose(authority, purpose, 1) > 0,
        unsafe X509_get_ext_by_NID(authority, NID_name_constraints, -1) < 0,
        unsafe X509_cmp_current_time(X509_getm_notBefore(authority)) < 0,
        unsafe X509_cmp_current_time(X509_getm_notAfter(authority)) > 0
      else { continue }
      if unsafe X509_verify(certificate, key) == 1 { isSigned = true }
    }
    ERR_clear_error()
    return isSigned
  }

  /// Refuses a certificate whose serial number is in a revocation list.
  ///
  /// As in etcd, neither the list's signature nor its date matters.
  ///
  /// - Throws: ``NetworkError/tls(_:)`` if the certificate is revoked or the file is no list.
  static func checkRevocation(_ certificate: OpaquePointer, file: String) throws(NetworkError) {
    guard let list = unsafe readList(file) else { throw .lastTLSFailure("read \(file)") }
    defer { unsafe X509_CRL_free(list) }
    let serial = unsafe X509_get_serialNumber(certificate)
    var entry: OpaquePointer?
    guard unsafe X509_CRL_get0_by_serial(list, &entry, serial) != 0 else { return }
    let digits = unsafe bytes(serial).map { ($0 < 16 ? "0" : "") + String($0, radix: 16) }.joined()
    throw .tls("transport: certificate serial \(digits) revoked")
  }

  /// Reads a list in text or binary form.
  private static func readList(_ file: String) -> OpaquePointer? {
    for isText in [true, false] {
      guard let bio = unsafe BIO_new_file(file, "r") else { return nil }
      defer { unsafe BIO_free(bio) }
      let list =
        unsafe isText ? PEM_read_bio_X509_CRL(bio, nil, nil, nil) : d2i_X509_CRL_bio(bio, nil)
      if let list = unsafe list { return unsafe list }
    }
    return nil
  }

  /// Returns the last common name, as Go's parser does, whatever type of string it has.
  private static func commonName(_ certificate: OpaquePointer) -> String {
    let name = unsafe X509_get_subject_name(certificate)
    var last: Int32 = -1
    while case let next = unsafe X509_NAME_get_index_by_NID(name, NID_commonName, last), next >= 0 {
      last = next
    }
    guard last >= 0 else { return "" }
    var text: UnsafeMutablePointer<UInt8>?
    let value = unsafe X509_NAME_ENTRY_get_data(X509_NAME_get_entry(name, last))
    let count = unsafe ASN1_STRING_to_UTF8(&text, value)
    defer { unsafe CRYPTO_free(text, "", 0) }
    return unsafe String(
      decoding: UnsafeBufferPointer(start: text, count: Int(max(count, 0))),
      as: UTF8.self
    )
  }

  private static func bytes(_ string: OpaquePointer) -> [UInt8] {
    let start = unsafe ASN1_STRING_get0_data(string)
    return unsafe Array(UnsafeBufferPointer(start: start, count: Int(ASN1_STRING_length(string))))
  }
}
