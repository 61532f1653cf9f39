struct SecurityFlags: FlagGroup {
  static let title = "Security"

  let client = ListenerFlags(prefix: "", for: "clients", crl: "client-crl-file")
  let peer = ListenerFlags(prefix: "peer-", for: "other members", crl: "peer-crl-file")
  let clientCertAllowedCN = Setting.list(
    "client-cert-allowed-cn",
    "",
    "Common name that clients must have."
  )
  let peerClientCertFile = Setting.file(
    "peer-client-cert-file",
    "Certificate with which this member calls the others."
  )
  let peerClientKeyFile = Setting.text("peer-client-key-file", "", "Key of that certificate.")
  let clientCertAllowedHostname = Setting.list(
    "client-cert-allowed-hostname",
    "",
    "Host name that clients must have."
  )
  let peerCertAllowedCN = Setting.list(
    "peer-cert-allowed-cn",
    "",
    "Common name that the others must have."
  )
  let peerCertAllowedHostname = Setting.list(
    "peer-cert-allowed-hostname",
    "",
    "Host name that the others must have."
  )
  let peerSkipClientSANVerification = Setting.bool(
    "peer-skip-client-san-verification",
    false,
    "Let other members have a certificate for another address."
  )
  let selfSignedCertValidity = Setting.number(
    "self-signed-cert-validity",
    1,
    in: 1...1_000,
    "Years for which self-signed certificates are valid."
  )
  let cipherSuites = Setting.list(
    "cipher-suites",
    "",
    "Cipher suites by their Go names, separated by commas."
  )
  let tlsMinVersion = Setting.text("tls-min-version", "TLS1.2", "Lowest version of TLS.")
  let tlsMaxVersion = Setting.text("tls-max-version", "", "Highest version of TLS.")
  let cors = Setting.list("cors", "*", "Origins that browsers may call from.")
  let hostWhitelist = Setting.list(
    "host-whitelist",
    "*",
    "Host names that HTTP requests without TLS may use."
  )
}

struct AuthFlags: FlagGroup {
  static let title = "Authentication"

  let authToken = Setting.list(
    "auth-token",
    "simple",
    "Kind of tokens: `simple`, or `jwt` with its options."
  )
  let bcryptCost = Setting.number("bcrypt-cost", 10, "Work for hashing a password, from 4 to 31.")
  let authTokenTTL = Setting.number("auth-token-ttl", 300, "Lifetime of a simple token in seconds.")
}

/// The flags of TLS that the listeners for clients and for other members each have.
struct ListenerFlags: FlagList {
  let certFile: Setting<String?>
  let keyFile: Setting<String?>
  let trustedCAFile: Setting<String?>
  let clientCertAuth: Setting<Bool>
  let crlFile: Setting<String?>
  let autoTLS: Setting<Bool>

  init(prefix: String, for end: String, crl: String) {
    certFile = .file(prefix + "cert-file", "Certificate for \(end).")
    keyFile = .file(prefix + "key-file", "Key of the certificate for \(end).")
    trustedCAFile = .file(
      prefix + "trusted-ca-file",
      "Authorities that \(end) must be certified by."
    )
    clientCertAuth = .bool(prefix + "client-cert-auth", false, "Ask \(end) for a certificate.")
    crlFile = .file(crl, "Revoked certificates.")
    autoTLS = .bool(prefix + "auto-tls", false, "Make a certificate at the start.")
  }
}
