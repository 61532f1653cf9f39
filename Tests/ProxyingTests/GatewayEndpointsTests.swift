import Networking
import Proxying
import TestRunning
import Testing

@Suite(.deadline)
struct GatewayEndpointsTests {
  @Test func `connections go by weight to the healthy servers of the best priority`() {
    let servers = ["a", "b", "c"].map { ServerAddress(.host($0, port: 1)) }
    var endpoints = GatewayEndpoints(retryMilliseconds: 100)
    endpoints.add(servers[0], priority: 2)
    endpoints.add(servers[1], priority: 1, weight: 10)
    endpoints.add(servers[2], priority: 1, weight: 30)
    func shares(at now: Int64) -> [Int] {
      let orders = (0..<8).map { _ in endpoints.nextOrder(at: now) }
      #expect(orders.allSatisfy { Set($0) == Set(servers) })
      return servers.map { server in orders.count { $0[0] == server } }
    }
    #expect(shares(at: 0) == [0, 2, 6])
    endpoints.noteFailure(of: servers[2], at: 0)
    #expect(shares(at: 99) == [0, 8, 0])
    endpoints.noteFailure(of: servers[1], at: 0)
    #expect(shares(at: 99) == [8, 0, 0])
    #expect(shares(at: 100) == [0, 2, 6])
  }
}
