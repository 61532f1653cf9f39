import Foundation
import TestRunning
import TestSupport
import Testing

@testable import Networking

@Suite(.deadline)
struct TLSTests {
  /// Two ends, and what comes of their handshake.
  struct Case: Sendable, CustomTestStringConvertible {
    var testDescription: String
    var server = TLSOptions(certificate: "server")
    var client = TLSOptions(authority: "ca")
    /// Why the client gets no answer; nil if it gets one.
    var clientError: String?
    /// Why the server refuses the client.
    var serverError: String?

    init(
      _ name: String,
      clientError: String? = nil,
      serverError: String? = nil,
      _ change: (inout Case) -> Void = { _ in }
    ) {
      testDescription = name
      self.clientError = clientError
      self.serverError = serverError
      change(&self)
    }

    /// Gives the client a certificate with the subject of the authority that the server trusts.
    mutating func trustNamesake(_ certificate: String) {
      server.trustedCAFile = TLSOptions.path("third-ca.crt")
      client = TLSOptions(certificate: certificate, authority: "ca")
    }
  }

  private static let cases = [
    Case("server's certificate alone"),
    Case("TLS 1.2 alone") { $0.server.maxVersion = .v1_2 },
    Case("TLS 1.3 alone") { $0.server.minVersion = .v1_3 },
    Case("a cipher suite") {
      $0.server.maxVersion = .v1_2
      $0.server.cipherSuites = ["TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305"]
    },
    Case("no common version", clientError: "protocol version not supported") {
      $0.server.minVersion = .v1_3
      $0.client.maxVersion = .v1_2
    },
    Case("unknown authority", clientError: "x509: certificate signed by unknown authority") {
      $0.client = TLSOptions()
    },
    Case("trusted certificates that are not roots") {
      $0.server.trustedCAFile = TLSOptions.path("client.crt")
      $0.client = TLSOptions(certificate: "client", authority: "server")
    },
    Case("a sibling of the trusted certificate", clientError: "signed by unknown authority") {
      $0.client = TLSOptions(authority: "client")
    },
    Case("no verification") {
      $0.client = TLSOptions()
      $0.client.skipsVerification = true
    },
    Case(
      "another host",
      clientError: "x509: certificate is valid for localhost, not example.org",
      serverError: "remote error: tls: bad certificate"
    ) { $0.client.serverName = "example.org" },
    Case("client's certificate") {
      $0.server.trustedCAFile = TLSOptions.path("ca.crt")
      $0.server.checksClientAddress = true
      $0.client = TLSOptions(certificate: "client", authority: "ca")
    },
    Case("no client certificate", serverError: "tls: client didn't provide a certificate") {
      $0.server.trustedCAFile = TLSOptions.path("ca.crt")
      $0.clientError = "certificate required"
    },
    Case("client elsewhere", clientError: "", serverError: "valid for 192.0.2.1, not 127.0.0.1") {
      $0.server.trustedCAFile = TLSOptions.path("ca.crt")
      $0.server.checksClientAddress = true
      $0.client = TLSOptions(certificate: "elsewhere", authority: "ca")
    },
    Case("revoked client", clientError: "", serverError: "certificate serial 04 revoked") {
      $0.server.trustedCAFile = TLSOptions.path("ca.crt")
      $0.server.revocationListFile = TLSOptions.path("revoked.crl")
      $0.client = TLSOptions(certificate: "revoked", authority: "ca")
    },
    Case("a revoked authority", clientError: "", serverError: "certificate serial 04 revoked") {
      $0.server.trustedCAFile = TLSOptions.path("second-ca.crt")
      $0.server.revocationListFile = TLSOptions.path("revoked.crl")
      $0.client = TLSOptions(certificate: "chained", authority: "ca")
    },
    Case("the last of two names counts, in any type of string") {
      $0.server.trustedCAFile = TLSOptions.path("second-ca.crt")
      $0.server.allowedCommonNames = ["alice"]
      $0.client = TLSOptions(certificate: "chained", authority: "ca")
    },
    Case("the subject of its authority") { $0.trustNamesake("namesake") },
    Case("the subject of its authority, expired", clientError: "", serverError: "has expired") {
      $0.trustNamesake("expired")
    },
    Case("the subject of its authority, forged", clientError: "", serverError: "unknown authority")
    {
      $0.trustNamesake("forged")
    },
    Case(
      "the subject of its authority, but no allowed name",
      clientError: "",
      serverError: "authentication failed"
    ) {
      $0.trustNamesake("namesake")
      $0.server.allowedCommonNames = ["bob"]
    },
    Case("a list of revoked others") {
      $0.server.trustedCAFile = TLSOptions.path("ca.crt")
      $0.server.revocationListFile = TLSOptions.path("revoked.crl")
      $0.client = TLSOptions(certificate: "client", authority: "ca")
    },
    Case("an allowed name") {
      $0.server.trustedCAFile = TLSOptions.path("ca.crt")
      $0.server.allowedCommonNames = ["alice"]
      $0.client = TLSOptions(certificate: "client", authority: "ca")
    },
    Case(
      "a name that is not allowed",
      clientError: "bad certificate",
      serverError: "client certificate authentication failed"
    ) {
      $0.server.trustedCAFile = TLSOptions.path("ca.crt")
      $0.server.allowedHostnames = ["example.org"]
      $0.client = TLSOptions(certificate: "client", authority: "ca")
    },
  ]

  @Test(arguments: cases)
  func `two ends agree if their options do`(trial: Case) throws {
    try onLoop { loop, end in
      var options = HTTPServerOptions()
      options.tls = trial.server
      let address = try ServerAddress(parsing: "https://127.0.0.1:0")
      let server = try HTTPServer(loop, address, options) { $0.handler = EchoHandler($0) }
      var refusal: String?
      var isAnswered = false
      func check() {
        if isAnswered, refusal != nil || trial.serverError == nil { end() }
      }
      server.rejected = { rejected in
        refusal = rejected.error.description
        if let expected = trial.serverError {
          #expect(rejected.error.description.contains(expected))
        }
        check()
      }
      var clientOptions = HTTPClientOptions()
      clientOptions.tls = trial.client
      HTTPClient(loop, clientOptions).send(HTTPRequest("GET", "/"), to: server.address) {
        #expect($0.status == (trial.clientError == nil ? 200 : 0))
        #expect(($1 == nil) == (trial.clientError == nil))
        if let expected = trial.clientError, !expected.isEmpty {
          #expect($1?.description.contains(expected) == true, "\(String(describing: $1))")
        }
        isAnswered = true
        check()
      }
    }
  }

  @Test func `a port may serve plain text and TLS`() throws {
    try onLoop { loop, end in
      var options = HTTPServerOptions()
      options.tls = TLSOptions(certificate: "server")
      options.servesPlainText = true
      var seen: [Bool] = []
      let address = try ServerAddress(parsing: "https://127.0.0.1:0")
      let server = try HTTPServer(loop, address, options) {
        seen.append($0.peer.isSecure)
        $0.handler = EchoHandler($0)
      }
      var clientOptions = HTTPClientOptions()
      clientOptions.tls = TLSOptions(authority: "ca")
      let client = HTTPClient(loop, clientOptions)
      let plain = ServerAddress(server.address.place)
      client.send(HTTPRequest("GET", "/"), to: plain) { _, error in
        #expect(error == nil)
        client.send(HTTPRequest("GET", "/"), to: server.address) { _, error in
          #expect(error == nil && seen == [false, true])
          end()
        }
      }
    }
  }

  @Test func `the names in a client's certificate are told`() throws {
    try onLoop { loop, end in
      var options = HTTPServerOptions()
      options.tls = TLSOptions(certificate: "server", authority: "ca")
      let address = try ServerAddress(parsing: "https://127.0.0.1:0")
      let server = try HTTPServer(loop, address, options) { exchange in
        let names = CertificateNames(
          commonName: "alice",
          hosts: ["localhost"],
          addresses: ["127.0.0.1"]
        )
        #expect(exchange.peer.certificate == names)
        exchange.handler = EchoHandler(exchange)
      }
      var clientOptions = HTTPClientOptions()
      clientOptions.tls = TLSOptions(certificate: "client", authority: "ca")
      HTTPClient(loop, clientOptions).send(HTTPRequest("GET", "/"), to: server.address) {
        #expect($0.status == 200 && $1 == nil)
        end()
      }
    }
  }

  @Test func `a certificate is made once, and one that is replaced is shown from then on`() throws {
    let folder = "/tmp/assay-\(UInt64.random(in: 0...UInt64.max))"
    let files = FileManager.default
    try files.createDirectory(atPath: folder, withIntermediateDirectories: false)
    defer { #expect(throws: Never.self) { try FileManager.default.removeItem(atPath: folder) } }
    let made = try SelfSignedCertificate(in: folder, hosts: ["127.0.0.1", "a.example"], years: 1)
    let bytes = files.contents(atPath: made.certificateFile)
    #expect(try SelfSignedCertificate(in: folder, hosts: [], years: 1) == made)
    #expect(files.contents(atPath: made.certificateFile) == bytes)
    try onLoop { loop, end in
      var options = HTTPServerOptions()
      options.tls = TLSOptions()
      options.tls?.certificateFile = made.certificateFile
      options.tls?.keyFile = made.keyFile
      let address = try ServerAddress(parsing: "https://127.0.0.1:0")
      let server = try HTTPServer(loop, address, options) { $0.handler = EchoHandler($0) }
      var clientOptions = HTTPClientOptions()
      clientOptions.tls.trustedCAFile = made.certificateFile
      let trusting = HTTPClient(loop, clientOptions)
      clientOptions.tls.trustedCAFile = TLSOptions.path("ca.crt")
      let other = HTTPClient(loop, clientOptions)
      let request = HTTPRequest("GET", "/")
      trusting.send(request, to: server.address) { _, error in
        #expect(error == nil)
        other.send(request, to: server.address) { _, error in
          #expect(error != nil)
          #expect(throws: Never.self) {
            for (from, to) in [("server.crt", "cert.pem"), ("server.key", "key.pem")] {
              try FileManager.default.removeItem(atPath: folder + "/" + to)
              try FileManager.default.copyItem(
                atPath: TLSOptions.path(from),
                toPath: folder + "/" + to
              )
            }
          }
          other.send(request, to: server.address) { _, error in
            #expect(error == nil)
            end()
          }
        }
      }
    }
  }

  @Test func `a client without the files of its options says so`() throws {
    try onLoop { loop, end in
      let server = try HTTPServer.echo(loop)
      var options = HTTPClientOptions()
      options.tls.trustedCAFile = "/no/such/file"
      let secure = ServerAddress(server.address.place, isSecure: true)
      HTTPClient(loop, options).send(HTTPRequest("GET", "/"), to: secure) { _, error in
        #expect(error?.description.contains("/no/such/file") == true)
        end()
      }
    }
  }

  @Test func `a secure address needs a certificate`() throws {
    try onLoop { loop, end in
      #expect(throws: NetworkError.self) { try HTTPServer.echo(loop, "https://127.0.0.1:0") }
      end()
    }
  }
}

extension TLSOptions {
  static func path(_ name: String) -> String {
    Repository.path("Tests/NetworkingTests/Certificates/\(name)")
  }

  /// Options with files of the folder `Certificates`.
  init(certificate: String? = nil, authority: String? = nil) {
    self.init()
    certificateFile = certificate.map { Self.path($0 + ".crt") }
    keyFile = certificate.map { Self.path($0 + ".key") }
    trustedCAFile = authority.map { Self.path($0 + ".crt") }
  }
}
