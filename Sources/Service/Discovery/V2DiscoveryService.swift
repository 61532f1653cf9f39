internal import ByteCoding
package import Networking

/// A discovery service with the v2 keys API, such as `https://discovery.etcd.io/TOKEN`.
///
/// The URL is a directory. It holds `_config/size`, and a key for each member id.
///
/// > Source: wire.md §14, §16.
package final class V2DiscoveryService: DiscoveryService {
  private let client: HTTPClient
  /// Where requests are sent: to the service or to a proxy.
  private let address: ServerAddress
  private let authority: String
  /// What the target of each request begins with.
  private let directory: String

  /// Prepares the requests.
  ///
  /// - Parameters:
  ///   - url: Value of `--discovery`.
  ///   - proxy: An HTTP proxy for a URL without TLS; empty for none.
  ///   - loop: The event loop.
  /// - Throws: ``DiscoveryError/badEndpoint``
  package init(_ url: String, proxy: String, on loop: EventLoop) throws(DiscoveryError) {
    let parts = url.split(separator: "/")
    let next = proxy.isEmpty ? url : proxy.contains("://") ? proxy : "http://" + proxy
    guard parts.count >= 2, parts[0] == "http:" || parts[0] == "https:" && proxy.isEmpty,
      let address = ServerAddress(url: next)
    else { throw .badEndpoint }
    self.address = address
    authority = String(parts[1])
    directory = (proxy.isEmpty ? "" : "http://\(parts[1])") + parts[2...].map { "/\($0)" }.joined()
    var options = HTTPClientOptions()
    (options.silenceMilliseconds, options.keptConnectionCountMax) = (60_000, 0)
    client = HTTPClient(loop, options)
  }

  package func read(_ done: @escaping (Result<Registry, DiscoveryError>) -> Void) {
    send("GET", "/_config/size") { [self] size in
      send("GET", "") { listing in
        done(Result { () throws(DiscoveryError) in try Registry(size: size, listing: listing) })
      }
    }
  }

  package func register(_ member: NewMember, _ done: @escaping (DiscoveryError?) -> Void) {
    let form = "value=" + Form.escaped(member.registration)
    send("PUT", "/\(member.id)?prevExist=false", form: form) {
      done($0.status == 412 ? .duplicateID : $0.failure)
    }
  }

  package func waitForChange(after version: Int64, _ done: @escaping (DiscoveryError?) -> Void) {
    send("GET", "?wait=true&recursive=true&waitIndex=\(version &+ 1)") { reply in
      let hasEvent = reply.status == 200 && !reply.body.isEmpty
      done(hasEvent ? nil : .unavailable("the watch ended without an event"))
    }
  }

  private func send(
    _ method: String,
    _ rest: String,
    form: String = "",
    _ done: @escaping (HTTPReply) -> Void
  ) {
    let fields = form.isEmpty ? [] : [HTTPField("content-type", Form.contentType)]
    let request = HTTPRequest(method, directory + rest, authority: authority, fields: fields)
    client.send(request, to: address, body: Array(form.utf8), ReplyCollector(done))
  }
}

extension Registry {
  fileprivate init(size: HTTPReply, listing: HTTPReply) throws(DiscoveryError) {
    guard size.status != 404 else { throw .sizeNotFound }
    self.size = try size.node()["value"]?.stringValue ?? ""
    members = try (listing.node()["nodes"]?.arrayValue ?? []).compactMap { node in
      guard let id = node["key"]?.stringValue?.split(separator: "/").last,
        let value = node["value"]?.stringValue, let created = node["createdIndex"]?.int64Value
      else { return nil }
      return (String(id), value, created)
    }
    guard let index = Int64(listing.fields["x-etcd-index"] ?? "") else { throw .badEndpoint }
    version = index
  }
}

extension HTTPReply {
  fileprivate var failure: DiscoveryError? {
    switch status {
    case 200, 201: nil
    case 0: .unavailable("no response")
    case 429, 500...: .unavailable("status \(status)")
    default: .badEndpoint
    }
  }

  /// Returns the node of the event in the body.
  fileprivate func node() throws(DiscoveryError) -> JSONValue {
    if let failure { throw failure }
    do { return try JSONValue(parsing: body.rawSpan)["node"] ?? .null } catch { throw .badEndpoint }
  }
}
