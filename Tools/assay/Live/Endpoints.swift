internal import ClientEngine
internal import ClientTransport
internal import Networking
internal import SystemIO

// What the verbs that call running servers have in common. Only they open nghttp2 and OpenSSL.

extension Argument {
  /// The servers of a cluster.
  static let endpoints = Argument("ENDPOINT", "URL or host:port of a server", count: .oneOrMore)
}

extension Option {
  /// How to reach the servers, with the names that `etcdctl` uses.
  static let connection = [user, authorities, certificate, key, skipVerification, timeout]

  fileprivate static let user = text(
    "user",
    "NAME[:PASSWORD]",
    "user; the password may be in ETCDCTL_PASSWORD"
  )
  fileprivate static let authorities = text(
    "cacert",
    "FILE",
    "authorities that sign the servers' certificates"
  )
  fileprivate static let certificate = text("cert", "FILE", "certificate of the client")
  fileprivate static let key = text("key", "FILE", "key of that certificate")
  fileprivate static let skipVerification = flag(
    "insecure-skip-tls-verify",
    "accept any certificate"
  )
  fileprivate static let timeout = number(
    "timeout",
    "SECONDS",
    "time limit for an answer (default: 10)"
  )
}

extension ParsedArguments {
  /// The number of an option; nil if it was not given.
  ///
  /// - Throws: ``UsageError`` if it lies outside a range.
  func integer(_ option: Option, in range: ClosedRange<Int>) throws(UsageError) -> Int? {
    guard let number = try integer(option) else { return nil }
    guard range.contains(number) else {
      throw UsageError("--\(option.name) must be from \(range.lowerBound) to \(range.upperBound)")
    }
    return number
  }

  /// The time limit for an answer.
  func timeoutMilliseconds() throws(UsageError) -> Int64 {
    1_000 * Int64(try integer(.timeout, in: 1...3_600) ?? 10)
  }

  /// The name and the password with which to authenticate; nil without `--user`.
  func user() throws(UsageError) -> (name: String, password: String)? {
    guard
      let parts = text(.user)?.split(separator: ":", maxSplits: 1, omittingEmptySubsequences: false)
    else { return nil }
    let given = parts.count == 2 ? String(parts[1]) : ThisProcess.environment("ETCDCTL_PASSWORD")
    guard let given else { throw UsageError("--user needs NAME:PASSWORD, or ETCDCTL_PASSWORD") }
    return (String(parts[0]), given)
  }

  /// Prepares the connections; from now on, Ctrl-C lets the verb clean up.
  func clientRunner() throws -> ClientRunner {
    let endpoints = all(.endpoints).flatMap {
      $0.split(separator: ",", omittingEmptySubsequences: false)
    }
    return try clientRunner(endpoints.map(String.init), catchesSignals: true)
  }

  /// Prepares the connections to some servers.
  func clientRunner(_ endpoints: [String], catchesSignals: Bool) throws -> ClientRunner {
    var options = ClientOptions()
    (options.timeoutMilliseconds, options.requestByteCountMax) = (try timeoutMilliseconds(), .max)
    options.user = try user()
    guard has(.certificate) == has(.key) else { throw UsageError("--cert and --key go together") }
    var (sockets, tls) = (SocketOptions(), TLSOptions())
    (tls.certificateFile, tls.keyFile) = (text(.certificate), text(.key))
    (tls.trustedCAFile, tls.skipsVerification) = (text(.authorities), has(.skipVerification))
    if tls != TLSOptions() { sockets.tls = tls }
    do throws(NetworkError) {
      let runner = try ClientRunner(endpoints, options, sockets)
      if catchesSignals { try runner.catchSignals() }
      return runner
    } catch {
      guard case .invalidAddress = error else { throw UnreadableInput("\(error)") }
      throw UsageError("\(error): expected a URL or host:port")
    }
  }

  /// Returns a prefix of keys that nobody else uses, after what `--prefix` says.
  func ownPrefix(_ name: String) -> String {
    (text(.ownPrefix) ?? "/") + name + "-" + SecretLetters.make(count: 8).lowercased()
  }
}

extension Option {
  /// Where a verb puts its keys.
  static let ownPrefix = text(
    "prefix",
    "TEXT",
    "create all keys below this prefix (default: /)"
  )
}
