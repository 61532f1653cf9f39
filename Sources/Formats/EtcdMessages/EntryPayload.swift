internal import ByteCoding
package import ProtoWire

/// The decoded data of an entry in the raft log.
package enum EntryPayload: Equatable, Sendable {
  /// No data: the first entry of a new leader.
  case empty
  /// A request of the v3 API, or an internal request of the server.
  case request(InternalRaftRequest)
  /// A request to the v2 store, up to 3.6.
  case v2(V2Request)
  /// A membership change.
  case confChange(ConfChange)
  /// A membership change with a joint configuration.
  case confChangeV2(ConfChangeV2)

  /// Decodes the data of an entry.
  ///
  /// Like etcd, this first decodes a normal entry as an `InternalRaftRequest`. If that fails, it
  /// decodes it as a v2 request. If both fail, it throws the first error. A request that is only
  /// nested too deeply for this decoder is no v2 request: etcd has no such limit.
  ///
  /// > Source: formats.md §9.1; `server/etcdserver/server.go`, `applyEntryNormal`, release-3.5.
  package init(decoding data: RawSpan, type: EntryType) throws(ProtoError) {
    switch type {
    case .normal where data.isEmpty: self = .empty
    case .normal: self = try Self.normal(data)
    case .confChange: self = .confChange(try ConfChange(decoding: data))
    case .confChangeV2: self = .confChangeV2(try ConfChangeV2(decoding: data))
    default: throw .unknownKind(value: Int64(type.rawValue))
    }
  }

  private static func normal(_ data: RawSpan) throws(ProtoError) -> Self {
    do {
      return .request(try InternalRaftRequest(decoding: data))
    } catch {
      guard !error.isTooDeep, let request = Self.v2Request(data) else { throw error }
      return .v2(request)
    }
  }

  private static func v2Request(_ data: RawSpan) -> V2Request? {
    do { return try V2Request(decoding: data) } catch { return nil }
  }
}

extension EntryPayload {
  /// Returns a one-line description, without passwords, their hashes and tokens.
  package func describe() -> String {
    switch self {
    case .empty: "no-op"
    case .request(let request): request.describe()
    case .v2(let request): request.describe()
    case .confChange(let change): change.describe()
    case .confChangeV2(let change): change.describe()
    }
  }
}

extension InternalRaftRequest {
  /// Returns a one-line description of the request; if there are several, of all requests.
  package func describe() -> String {
    guard !requests.isEmpty else {
      return unknown.isEmpty
        ? "empty request" : "unknown request (\(phrase(byteCount: unknown.bytes.count)))"
    }
    return requests.map { $0.describe() }.joined(separator: " and ")
  }
}

extension InternalRaftRequest.Request {
  /// Returns a one-line description of the request.
  package func describe() -> String { request.describe() }
}

extension V2Request: RequestMessage {
  /// Returns text such as `v2 PUT /0/version (3.5.0)` or `v2 SYNC (time 1700000000000000000)`.
  package func describe() -> String {
    var details: [String] = []
    if dir { details.append("directory") }
    if !val.isEmpty { details.append(isSecret ? "value kept out" : phrase(val)) }
    if prevExist == true { details.append("if it exists") }
    if prevExist == false { details.append("if it does not exist") }
    if prevIndex != 0 { details.append("if at index \(prevIndex)") }
    if !prevValue.isEmpty {
      details.append("if it is \(isSecret ? "a value kept out" : phrase(prevValue))")
    }
    if expiration != 0 { details.append("expires \(expiration)") }
    if refresh == true { details.append("refresh") }
    if recursive { details.append("recursive") }
    if time != 0 { details.append("time \(time)") }
    let target = path.isEmpty ? "" : " \(phrase(path))"
    return "v2 \(phrase(method))\(target)\(phrase(details: details))"
  }

  /// Whether the path belongs to v2 authentication, whose values contain password hashes.
  private var isSecret: Bool { path.hasPrefix("/2/") }
}

extension ProtoError {
  /// Whether the message may be valid, and is only nested more deeply than the decoder follows.
  package var isTooDeep: Bool { if case .tooDeep = self { true } else { false } }
}
