import ClusterState
import SchemaFormat
import TestRunning
import Testing

@testable import Discovery

@Suite(.deadline)
struct DiscoveryTests {
  private let member = NewMember(name: "a", peerURLs: ["http://127.0.0.1:1"], token: "t")

  /// A response for the name `x` with a CNAME record and three SRV records; names are compressed.
  private var response: [UInt8] {
    func answer(_ type: UInt8, _ data: [UInt8]) -> [UInt8] {
      [0xc0, 12, 0, type, 0, 1, 0, 0, 0, 9, 0, UInt8(data.count)] + data
    }
    return [
      [0, 0, 0x81, 0x80, 0, 1, 0, 4, 0, 0, 0, 0], [1, 120, 0, 0, 33, 0, 1], answer(5, [0xc0, 12]),
      answer(33, [0, 2, 0, 0, 9, 76, 1, 97, 0xc0, 12]), answer(33, [0, 0, 0, 0, 0, 1, 0]),
      answer(33, [0, 1, 0, 5, 0, 80, 1, 98, 0]),
    ].flatMap { $0 }
  }

  @Test func `the SRV records of a response come by priority`() {
    #expect(SRVRecord.records(in: response)?.map(\.authority) == ["b:80", "a.x:2380"])
  }

  @Test func `a DNS response that is cut or damaged yields no invalid host`() {
    for position in response.indices {
      #expect(SRVRecord.records(in: Array(response[..<position])) == nil)
      for byte in [0, 44, 63, 0xc0, 0xff, UInt8(max(position, 1) - 1)] {
        var damaged = response
        damaged[position] = byte
        #expect(SRVRecord.records(in: damaged)?.contains { $0.host.contains(",") } != true)
      }
    }
  }

  @Test func `a service is looked up with and without TLS`() throws {
    let records = try SRVRecord.servers(of: "s", name: "n", domain: "d") {
      [SRVRecord(host: "\($0).\($1)", port: 1)]
    }
    #expect(records.map(\.url) == ["https://s-ssl-n.d:1", "http://s-n.d:1"])
    #expect(throws: DiscoveryError.noRecords("_s._tcp.d")) {
      try SRVRecord.servers(of: "s", name: "", domain: "d") { _, _ in [] }
    }
  }

  @Test func `a member finds itself in SRV records by address, port and scheme`() throws {
    var records = [2, 1].map { SRVRecord(host: "localhost", port: $0) }
    let expected = try InitialCluster(
      parsing: "0=http://localhost:2,a=http://localhost:1",
      token: "t"
    )
    #expect(try member.cluster(in: records) == expected)
    records[1].isSecure = true
    #expect(throws: DiscoveryError.notInRecords("a")) { try member.cluster(in: records) }
  }

  @Test func `the founders are those that registered first`() throws {
    func names(size: String, other: String = "b") throws -> [String]? {
      let members: [(String, String, Int64)] = [
        ("c", "c=http://c:1", 9), (member.id, member.registration, 5),
        ("b", other + "=http://b:1", 2),
      ]
      return try member.cluster(in: Registry(size: size, members: members, version: 9))?.members
        .map(\.name).sorted()
    }
    #expect(try names(size: "2") == ["a", "b"])
    #expect(try names(size: "\(Int.max)") == nil)
    #expect(throws: DiscoveryError.clusterIsFull) { try names(size: "1") }
    #expect(throws: DiscoveryError.duplicateName) { try names(size: "2", other: "a") }
    for size in ["", "0", "-1", "x"] {
      #expect(throws: DiscoveryError.badSize) { try names(size: size) }
    }
  }
}
