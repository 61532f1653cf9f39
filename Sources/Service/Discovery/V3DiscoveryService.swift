package import ClientEngine
internal import EtcdMessages
internal import GRPCFormat
internal import ProtoWire

/// A discovery service with the v3 API, whose keys begin with `/_etcd/registry/TOKEN/`.
///
/// > Source: wire.md §16, Discovery.
package final class V3DiscoveryService: DiscoveryService {
  private let client: ClientCore
  private let sizeKey: [UInt8]
  /// The range of the members' keys.
  private let members: (prefix: [UInt8], end: [UInt8])
  private var watch: (any Cancellable)?

  /// Uses a client of the service, which the caller closes in the end.
  package init(_ client: ClientCore, token: String) {
    self.client = client
    let directory = "/_etcd/registry" + token.split(separator: "/").map { "/\($0)" }.joined()
    sizeKey = Array("\(directory)/_config/size".utf8)
    members = (Array("\(directory)/members/".utf8), Array("\(directory)/members0".utf8))
  }

  package func read(_ done: @escaping (Result<Registry, DiscoveryError>) -> Void) {
    call(RangeRequest.with { $0.key = sizeKey }) { [self] result in
      switch result.map(\.kvs.first) {
      case .success(let size?): readMembers(size: String(decoding: size.value, as: UTF8.self), done)
      case .success(nil): done(.failure(.sizeNotFound))
      case .failure(let error): done(.failure(error))
      }
    }
  }

  private func readMembers(
    size: String,
    _ done: @escaping (Result<Registry, DiscoveryError>) -> Void
  ) {
    call(RangeRequest.with { ($0.key, $0.rangeEnd) = members }) { [members] result in
      let registry = result.map { response in
        // As in etcd, a value that is not `name=URL` does not count.
        let found = response.kvs.filter { $0.value.contains(UInt8(ascii: "=")) }.map { pair in
          let id = String(decoding: pair.key.dropFirst(members.prefix.count), as: UTF8.self)
          return (id, String(decoding: pair.value, as: UTF8.self), pair.createRevision)
        }
        return Registry(size: size, members: found, version: response.header?.revision ?? 0)
      }
      done(registry)
    }
  }

  package func register(_ member: NewMember, _ done: @escaping (DiscoveryError?) -> Void) {
    let put = PutRequest.with {
      ($0.key, $0.value) = (members.prefix + member.id.utf8, Array(member.registration.utf8))
    }
    call(put) { result in
      if case .failure(let error) = result { done(error) } else { done(nil) }
    }
  }

  package func waitForChange(after version: Int64, _ done: @escaping (DiscoveryError?) -> Void) {
    let request = WatchCreateRequest.with {
      ($0.key, $0.rangeEnd) = members
      $0.startRevision = version &+ 1
    }
    watch = client.watch(request) { [self] news in
      if case .created = news { return }
      watch.take()?.cancel()
      if case .events = news { done(nil) } else { done(.unavailable("the watch had no event")) }
    }
  }

  private func call<Request: RPCRequest>(
    _ request: Request,
    _ done: @escaping (Result<Request.Response, DiscoveryError>) -> Void
  ) {
    client.call(request) { result in
      done(
        result.mapError {
          $0.isTemporary ? .unavailable($0.error.message) : .refused($0.error.message)
        }
      )
    }
  }
}
