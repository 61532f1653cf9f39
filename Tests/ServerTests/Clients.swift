import ByteCoding
import EtcdMessages
import Foundation
import Linearizability
import Networking
import ProtoWire
import TestSupport
import Testing
import ToolDriver

@testable import ClientAPI

/// Clients that read and write a few keys, two at each member, and what they saw.
final class Clients {
  /// The history, in the order in which the requests ended or were given up.
  private var history: [KeySpaceCheck.Action] = []
  /// Number of writes that each member has confirmed.
  private(set) var writeCounts: [Int]

  private unowned let cluster: ServerCluster
  private let client: HTTPClient
  private let addresses: [ServerAddress]
  private var generator = SeededGenerator(seed: 1)
  private var clock = 0
  private var processCount = 0
  private var pendingCount = 0
  private var isStopped = false

  /// Starts the clients, each of which waits for an answer before it asks again.
  init(_ cluster: ServerCluster) throws {
    self.cluster = cluster
    addresses = try cluster.members.map { try ServerAddress(parsing: $0.clientURL) }
    writeCounts = addresses.map { _ in 0 }
    var options = HTTPClientOptions()
    options.silenceMilliseconds = 2_000
    client = HTTPClient(cluster.loop, options)
    for place in addresses.indices { for _ in 0..<2 { startClient(at: place) } }
  }

  /// Waits until each member has confirmed more writes, except one that cannot.
  func write(_ count: Int = 20, without absent: Int? = nil) throws {
    let before = writeCounts
    try cluster.wait("members confirm \(count) writes after \(before)") {
      before.indices.allSatisfy { $0 == absent || writeCounts[$0] >= before[$0] + count }
    }
  }

  /// Stops clients and members, and checks the history, and that the files are sound and agree.
  func finish() throws {
    isStopped = true
    try cluster.wait("all requests have ended") { pendingCount == 0 }
    client.closeKept()
    #expect(KeySpaceCheck().verdict(on: history) == .linearizable)
    // After a linearizable read, a member has every confirmed write.
    for place in addresses.indices { try cluster.call(place, "kv/range", #"{"key":"AA=="}"#) }
    for place in addresses.indices { cluster.signal(place, SIGKILL) }
    let run = try Tool.assay(["verify"] + cluster.members.map(\.directory))
    #expect(run.status == 0, "\(run.output)\(run.errors)")
  }

  private func startClient(at place: Int) {
    processCount += 1
    ask(as: processCount, at: place)
  }

  private func ask(as process: Int, at place: Int) {
    guard !isStopped else { return }
    let request = nextRequest()
    clock += 1
    pendingCount += 1
    let start = clock
    let (path, body) = request.encoded
    let handler = CollectedAnswer { [self] response in
      clock += 1
      pendingCount -= 1
      if response.status == 200, let answer = request.answer(response.body) {
        if request.isWrite { writeCounts[place] += 1 }
        history.append(
          .init(process: process, request: request, answer: answer, start: start, end: clock)
        )
        return ask(as: process, at: place)
      }
      // Nobody knows whether a write that was sent takes effect; the client starts anew.
      let wasSent = if case .failed("dial", _, _) = response.error { false } else { true }
      if request.isWrite, wasSent {
        history.append(.init(process: process, request: request, start: start))
      }
      cluster.loop.after(milliseconds: 100) { [self] in startClient(at: place) }
    }
    client.send(HTTPRequest("POST", path), to: addresses[place], body: body, handler)
  }

  private func nextRequest() -> KeySpaceRequest {
    let key = Array("k\(Int.random(in: 0..<4, using: &generator))".utf8)
    let value = Array("\(clock)".utf8)
    let put = PutRequest.with { ($0.key, $0.value) = (key, value) }
    switch Int.random(in: 0..<10, using: &generator) {
    case 0..<4: return .range(.with { $0.key = key })
    case 4: return .deleteRange(.with { $0.key = key })
    case 5..<7:
      // Puts the key if nobody has.
      return .txn(
        .with {
          $0.compare = [.with { ($0.target, $0.key) = (.version, key) }]
          $0.success = [.with { $0.request = .put(put) }]
          $0.failure = [.with { $0.request = .range(.with { $0.key = key }) }]
        }
      )
    default: return .put(put)
    }
  }
}

extension KeySpaceRequest {
  fileprivate var isWrite: Bool { if case .range = self { false } else { true } }

  /// Path and body of the request at the JSON gateway.
  fileprivate var encoded: (path: String, body: [UInt8]) {
    func json(_ message: some ProtoMessage) -> [UInt8] {
      var writer = JSONWriter()
      MessageJSON.ofMethods.write(message, to: &writer)
      return writer.bytes
    }
    return switch self {
    case .range(let request): ("/v3/kv/range", json(request))
    case .put(let request): ("/v3/kv/put", json(request))
    case .deleteRange(let request): ("/v3/kv/deleterange", json(request))
    case .txn(let request): ("/v3/kv/txn", json(request))
    case .revoke: preconditionFailure("no client revokes leases")
    }
  }

  /// Reads the answer; nil if it is none.
  fileprivate func answer(_ body: [UInt8]) -> KeySpaceAnswer? {
    func message<Message: ProtoMessage>(_ type: Message.Type) -> Message? {
      guard let bytes = try? MessageJSON.ofMethods.read(body, as: type) else { return nil }
      return try? Message(decoding: bytes.rawSpan)
    }
    return switch self {
    case .range: message(RangeResponse.self).map { .range($0) }
    case .put: message(PutResponse.self).map { .put($0) }
    case .deleteRange: message(DeleteRangeResponse.self).map { .deleteRange($0) }
    case .txn: message(TxnResponse.self).map { .txn($0) }
    case .revoke: nil
    }
  }
}
