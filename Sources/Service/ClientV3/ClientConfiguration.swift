internal import ClientEngine
internal import ClientTransport
internal import Networking

/// Where a cluster is, and how a client talks to it.
///
/// > Source: features.md CL-1.
public struct ClientConfiguration: Sendable {
  /// Certificates, as files in PEM format.
  public struct TLS: Sendable {
    var options = TLSOptions()

    /// Creates settings.
    ///
    /// - Parameters:
    ///   - trustedCAFile: The authorities that sign the servers' certificates; nil for the system's.
    ///   - certificateFile: The client's own certificate; nil for none.
    ///   - keyFile: The key of that certificate.
    ///   - serverName: The name that the servers' certificates must have; nil for the endpoint's.
    public init(
      trustedCAFile: String? = nil,
      certificateFile: String? = nil,
      keyFile: String? = nil,
      serverName: String? = nil
    ) {
      (options.trustedCAFile, options.serverName) = (trustedCAFile, serverName)
      (options.certificateFile, options.keyFile) = (certificateFile, keyFile)
    }
  }

  /// The servers, each as `host:port` or as a URL with `http`, `https`, `unix` or `unixs`.
  public var endpoints: [String]
  /// Certificates; with them, endpoints without a scheme use TLS.
  public var tls: TLS?
  /// The user; the client gets a token, and a new one whenever that has expired.
  public var user: (name: String, password: String)?
  /// A prefix for all keys, which the application does not see.
  public var namespace: ByteString = ""
  /// Time in which a server must answer when the client is created; nil not to wait for one.
  public var dialTimeout: Duration? = .seconds(5)
  /// Time for a request with all its retries.
  public var requestTimeout = Duration.seconds(30)
  /// Interval at which the endpoints are replaced by those of the member list; nil for never.
  public var syncInterval: Duration?
  /// Maximum size of a request in bytes.
  public var requestByteCountMax = ClientOptions().requestByteCountMax
  /// Maximum size of a response in bytes; not less than that of a request.
  public var responseByteCountMax = ClientOptions().responseByteCountMax
  /// Whether the client refuses a cluster that is older than etcd 3.4.
  public var rejectsOldCluster = false

  /// Creates the default configuration for some servers.
  public init(endpoints: [String]) { self.endpoints = endpoints }

  var clientOptions: ClientOptions {
    var options = ClientOptions()
    (options.user, options.namespace) = (user, Namespace(namespace.array))
    options.timeoutMilliseconds = requestTimeout.milliseconds
    options.syncMilliseconds = syncInterval?.milliseconds
    options.requestByteCountMax = requestByteCountMax
    options.responseByteCountMax = responseByteCountMax
    return options
  }

  var socketOptions: SocketOptions {
    var options = SocketOptions()
    (options.tls, options.responseByteCountMax) = (tls?.options, responseByteCountMax)
    return options
  }
}

extension Duration {
  /// Whole milliseconds, rounded up; at most about 30,000 years, so that sums cannot overflow.
  var milliseconds: Int64 { Int64(min(max(0, self / .milliseconds(1)), 1e15).rounded(.up)) }
  /// Whole seconds, rounded up.
  var seconds: Int64 { (milliseconds + 999) / 1_000 }
}
