internal import Applying
internal import EtcdMember
internal import EtcdMessages
internal import GRPCFormat
internal import MemberRunning
internal import ProtoWire

/// Sends a range in parts, so that neither side holds all of it in memory.
///
/// All parts show the keys at the revision of the first one.
///
/// > Source: wire.md §4.2, RangeStream; `rangeStream` in `server/etcdserver/v3_server.go`, in etcd.
final class RangeStream: StreamHandler {
  private let api: ClientAPI
  private let call: Call
  /// The rest of the range.
  private var rest = RangeRequest()
  /// Number of keys that the client still wants.
  private var wantedCount = Int64.max
  /// Number of keys in the next part.
  private var partCount: Int64 = 10
  /// Header and number of all keys, from the first part.
  private var first: (header: ResponseHeader, count: Int64)?
  private var isReading = false

  init(_ api: ClientAPI, _ call: Call) { (self.api, self.call) = (api, call) }

  func received(_ request: RangeRequest) {
    let isByKey = request.sortOrder == .ascend && request.sortTarget == .key
    guard request.sortOrder == .none || isByKey else {
      return refuse("custom sort orders")
    }
    let filters = [
      request.minModRevision, request.maxModRevision, request.minCreateRevision,
      request.maxCreateRevision,
    ]
    guard filters.allSatisfy({ $0 == 0 }) else { return refuse("revision filters") }
    rest = request
    if request.limit > 0 { wantedCount = request.limit }
    readPart()
  }

  private func refuse(_ what: String) {
    call.end(RPCError(.unimplemented, "RangeStream does not support \(what)"))
  }

  func drained() {
    if first != nil { readPart() }
  }

  func closed() {}

  private func readPart() {
    guard call.isOpen, !isReading else { return }
    isReading = true
    rest.limit = min(partCount, wantedCount)
    api.runner.call(.request(.range(rest)), call.context.credentials) { [self] result in
      isReading = false
      switch result {
      case .success(let answer):
        if case .applied(.range(let part)) = answer.body { send(part, answer.header) }
      case .failure(let error): call.end(RPCError(error, api.release))
      }
    }
  }

  private func send(_ part: RangeResponse, _ header: ResponseHeader) {
    let first = first ?? (header, part.count)
    self.first = first
    wantedCount -= Int64(part.kvs.count)
    let isLast = !part.more || wantedCount == 0
    var response = RangeResponse.with { $0.kvs = part.kvs }
    if isLast {
      (response.header, response.count, response.more) = (first.header, first.count, part.more)
    }
    continueAfter(part, at: first.header.revision)
    call.send(RangeStreamResponse.with { $0.rangeResponse = response })
    if isLast { return call.end() }
    if !call.isCongested { readPart() }
  }

  /// Determines the start and size of the next part.
  private func continueAfter(_ part: RangeResponse, at revision: Int64) {
    guard let last = part.kvs.last else { return }
    rest.key = last.key + [0]
    if rest.revision <= 0 { rest.revision = revision }
    // The member has applied that revision.
    rest.serializable = true
    let byteCount = part.kvs.reduce(0) { $0 + $1.key.count + $1.value.count }
    let wanted = api.runner.member.options.requestByteCountMax
    if byteCount < wanted / 2 { partCount *= 2 }
    if byteCount > wanted * 2 { partCount = max(1, partCount / 2) }
  }
}
