package import Networking

/// Chooses the servers for the connections of a TCP gateway.
///
/// Among the healthy servers of the best priority, each gets connections according to its weight.
///
/// > Source: `server/proxy/tcpproxy/userspace.go`, in etcd; RFC 2782.
/// >
/// > Deviation: A server that has failed is still tried when all others fail too, so the gateway
/// > works as soon as the cluster is back.
package struct GatewayEndpoints {
  private struct Candidate {
    let address: ServerAddress
    let priority: UInt16
    let weight: Int
    /// Its credit in the weighted round robin; the server with the most is chosen.
    var credit = 0
    var avoidedUntil = Int64.min

    func rank(at now: Int64) -> (Int, UInt16) { (now < avoidedUntil ? 1 : 0, priority) }
  }

  private var candidates: [Candidate] = []
  private let retryMilliseconds: Int64

  /// Creates an empty list in which a server that fails is avoided for a time.
  package init(retryMilliseconds: Int64) { self.retryMilliseconds = retryMilliseconds }

  /// Adds a server; the lowest priority is the best.
  package mutating func add(_ address: ServerAddress, priority: UInt16 = 0, weight: UInt16 = 0) {
    candidates.append(Candidate(address: address, priority: priority, weight: max(1, Int(weight))))
  }

  /// Returns all servers, in the order in which the next connection tries them.
  package mutating func nextOrder(at now: Int64) -> [ServerAddress] {
    var order = candidates.indices.sorted {
      candidates[$0].rank(at: now) < candidates[$1].rank(at: now)
    }
    let best = order.filter { candidates[$0].rank(at: now) == candidates[order[0]].rank(at: now) }
    for index in best { candidates[index].credit += candidates[index].weight }
    if let chosen = best.max(by: { candidates[$0].credit < candidates[$1].credit }) {
      let total = best.reduce(0) { $0 + candidates[$1].weight }
      candidates[chosen].credit -= total
      order = [chosen] + order.filter { $0 != chosen }
    }
    return order.map { candidates[$0].address }
  }

  /// Notes that a server could not be reached.
  package mutating func noteFailure(of address: ServerAddress, at now: Int64) {
    for index in candidates.indices where candidates[index].address == address {
      candidates[index].avoidedUntil = now + retryMilliseconds
    }
  }
}
