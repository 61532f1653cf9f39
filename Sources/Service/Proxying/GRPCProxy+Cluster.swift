internal import ByteCoding
internal import ClientEngine
internal import EtcdMessages
internal import ProtoWire

// The member list that clients get, so that those that sync their endpoints stay with the proxies.
//
// A proxy registers as `PREFIX/ADDRESS` with the value
// `{"Op":0,"Addr":"ADDRESS","Metadata":"{\"name\":\"HOST\"}"}`, which etcd's proxies read too.
//
// > Source: features.md GP-2; `server/proxy/grpcproxy/register.go`, in etcd.
extension GRPCProxy {
  private var registry: [UInt8] { Array((options.resolverPrefix + "/").utf8) }

  /// Answers with the registered proxies, or with this one if there is no registry.
  func listProxies(_ call: ProxiedCall) {
    func list(_ members: [ClusterMember]) -> MemberListResponse {
      .with { ($0.header, $0.members) = (ResponseHeader(), members) }
    }
    guard !options.resolverPrefix.isEmpty else {
      return call.end(with: .success(list([ClusterMember(options.name, options.advertisedURL)])))
    }
    let range = RangeRequest.with {
      ($0.key, $0.rangeEnd, $0.serializable) = (registry, KeyInterval.end(ofPrefix: registry), true)
    }
    call.work = client.call(range, call.options) { result in
      call.end(
        with: result.map { list($0.kvs.compactMap { ClusterMember(registration: $0.value) }) }
      )
    }
  }

  /// Keeps this proxy registered, with a new lease whenever the last one is lost.
  func register() {
    let retry = { [self] in _ = client.network.after(milliseconds: 1_000, register) }
    client.call(LeaseGrantRequest.with { $0.ttl = options.resolverTTL }) { [self] result in
      guard case .success(let lease) = result else { return retry() }
      let put = PutRequest.with {
        ($0.key, $0.value, $0.lease) = (
          registry + options.advertisedURL.utf8, registration, lease.id
        )
      }
      client.call(put) { [self] result in
        guard case .success = result else { return retry() }
        _ = client.keepAlive(lease.id) { if case .failure = $0 { retry() } }
      }
    }
  }

  private var registration: [UInt8] {
    var metadata = JSONWriter()
    metadata.value(.object([JSONMember(name: "name", value: .string(options.name))]))
    var writer = JSONWriter()
    writer.beginObject()
    writer.field("Op", 0)
    writer.field("Addr", options.advertisedURL)
    writer.field("Metadata", String(decoding: metadata.bytes, as: UTF8.self))
    writer.endObject()
    return writer.bytes
  }
}

extension ClusterMember {
  fileprivate init(_ name: String, _ url: String) {
    self = .with { ($0.name, $0.clientURLs) = (name, [url]) }
  }

  /// Reads a registration; nil for any other value.
  fileprivate init?(registration bytes: [UInt8]) {
    do {
      let value = try JSONValue(parsing: bytes.rawSpan)
      guard let address = value["Addr"]?.stringValue else { return nil }
      let metadata = Array((value["Metadata"]?.stringValue ?? "{}").utf8)
      self.init(try JSONValue(parsing: metadata.rawSpan)["name"]?.stringValue ?? "", address)
    } catch {
      return nil
    }
  }
}
