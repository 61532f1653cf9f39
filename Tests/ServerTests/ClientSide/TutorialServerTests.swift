import ClientV3
import Foundation
import Synchronization
import TestRunning
import TestSupport
import Testing

/// The code of the tutorial, which keeps what it prints.
private struct Tutorial {
  let keep: @Sendable (String) -> Void

  func print(_ items: Any...) {
    keep(items.map { "\($0)" }.joined(separator: " "))
  }

  func useKeys(_ endpoint: String) async throws -> EtcdClient {
    var configuration = ClientConfiguration(endpoints: [endpoint])
    configuration.namespace = "tutorial/"
    let etcd = try await EtcdClient(configuration)
    try await etcd.delete(.all)

    let first = try await etcd.put("config/color", "red")
    try await etcd.put("config/color", "green")
    print(try await etcd.value(of: "config/color") ?? "none")
    // Prints "green"

    let past = try await etcd.get(.prefix("config/"), .revision(first.revision))
    print(past.pairs.map(\.value))
    // Prints "[red]"

    let swap = Txn(if: .modRevision(of: "config/color", .equal, first.revision))
      .then(.put("config/color", "blue"))
      .else(.get("config/color"))
    print(try await etcd.commit(swap).succeeded)
    // Prints "false"

    let updates = try await etcd.watch(.prefix("config/"))
    try await etcd.put("config/size", "large")
    for change in try await updates.next()?.changes ?? [] {
      print(change.key, change.current?.value ?? "deleted")
    }
    // Prints "config/size large"
    return etcd
  }

  func coordinate(_ etcd: EtcdClient) async throws {
    try await etcd.withLease(ttl: .seconds(30)) { lease in
      try await etcd.put("workers/ada", "10.0.0.7", .lease(lease))
      print(try await etcd.get(.prefix("workers/")).count)
      // Prints "1"
    }
    print(try await etcd.get(.prefix("workers/")).count)
    // Prints "0"

    let write = try await etcd.withLock("migration") { fence in
      let write = Txn(if: fence.isHeld).then(.put("schema", "2"))
      print(try await etcd.commit(write).succeeded)
      // Prints "true"
      return write
    }
    print(try await etcd.commit(write).succeeded)
    // Prints "false"

    func campaign(as name: ByteString) -> Task<Void, any Error> {
      Task {
        try await etcd.withLeadership(of: "scheduler", as: name) { _ in
          while true { try await Task.sleep(for: .seconds(1)) }
        }
      }
    }

    var machines = [campaign(as: "ada")]
    for try await leader in etcd.leaders(of: "scheduler").prefix(2) {
      print(leader.value, "leads")
      if leader.value == "ada" { machines.append(campaign(as: "bob")) }
      machines[0].cancel()
      _ = await machines.removeFirst().result
    }
    // Prints "ada leads"
    // Prints "bob leads"
    await etcd.close()
  }
}

@Suite(.deadline, .serialized)
struct TutorialServerTests {
  private let page: String

  init() throws {
    let path = Repository.path("Sources/Service/ClientV3/ClientV3.docc/FromPutToElection.md")
    page = try String(contentsOfFile: path, encoding: .utf8)
  }

  @Test func `each snippet of the client's tutorial is compiled here`() throws {
    let code = try String(contentsOfFile: #filePath, encoding: .utf8).filter { !$0.isWhitespace }
    let snippets = page.components(separatedBy: "```swift").dropFirst().map {
      $0.components(separatedBy: "```")[0]
    }
    #expect(!snippets.isEmpty)
    for snippet in snippets {
      let text = snippet.replacing("\"127.0.0.1:2379\"", with: "endpoint").filter {
        !$0.isWhitespace
      }
      if !code.contains(text) { Issue.record("not in this file: \(snippet)") }
    }
  }

  @Test(arguments: serverPrograms)
  func `the client's tutorial prints what it says`(program: String) async throws {
    let cluster = try ServerCluster.running(1, [program])
    let output = Mutex<[String]>([])
    let tutorial = Tutorial { line in output.withLock { $0.append(line) } }
    try await tutorial.coordinate(tutorial.useKeys(cluster.endpoints[0]))
    let promised = page.components(separatedBy: "// Prints \"").dropFirst().map {
      String($0.prefix { $0 != "\"" })
    }
    #expect(output.withLock { $0 } == promised)
    extendLifetime(cluster)
  }
}
