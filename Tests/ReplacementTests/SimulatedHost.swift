import BackendStore
import ByteCoding
import ClientDriver
import ClientEngine
import ClusterState
import Deployments
import Environment
import EtcdMember
import EtcdMessages
import GRPCFormat
import MemberDriver
import PropertyTesting
import SchemaFormat

@testable import assay

/// The host of the first member of a simulated cluster, with a systemd that starts it at boot.
///
/// As with kubeadm, its flags name only itself, so on an empty directory it founds another cluster.
final class SimulatedHost: MemberHost {
  /// The process of `assay` has been killed.
  struct Killed: Error {}

  static let (directory, flagsPath) = ("/data", "/etc/default/etcd")

  let network: SimulatedNetwork
  let machine = Host()
  let progress: any ProgressSink = SilentProgress()
  /// Is called before and after each call, command and wait, and may bring a fault.
  var interrupt: () throws -> Void = {}
  /// Whether systemd is to keep etcd running.
  private(set) var isWanted = true
  private let choices: Choices
  private var clients: [String: ClientCore] = [:]

  var group: MemberGroup { network.group }
  var files: any WritableFileSystem { group.disks[0] }
  var seconds: Double { Double(network.now) / 1_000 }

  init(_ network: SimulatedNetwork, _ choices: Choices) {
    (self.network, self.choices) = (network, choices)
    let flags = [
      "NAME=m1", "DATA_DIR=\(Self.directory)", "INITIAL_CLUSTER=m1=http://m1:2380",
      "INITIAL_ADVERTISE_PEER_URLS=http://m1:2380", "ADVERTISE_CLIENT_URLS=m1",
    ]
    let unit = "[Service]\nEnvironmentFile=\(Self.flagsPath)\nExecStart=/usr/bin/etcd\n"
    group.disks[0].set(Self.flagsPath, Array(flags.map { "ETCD_\($0)\n" }.joined().utf8))
    group.disks[0].set("/etc/systemd/system/etcd.service", Array(unit.utf8))
  }

  func user() -> (name: String, password: String)? { nil }

  func backup(from url: String, size: Int64) throws -> any ReadableFile {
    try step {}
    guard let member = group.members.first(where: { $0?.options.name == url }) ?? nil else {
      throw Refusal(reason: "\(url) has ended")
    }
    let snapshot = try member.beginSnapshot()
    defer { member.endSnapshot(snapshot) }
    var (bytes, digest) = ([UInt8](), SHA256())
    while case let piece = try snapshot.next(), !piece.isEmpty { bytes += piece }
    digest.update(bytes.rawSpan)
    return try InMemoryFileSystem(["db": bytes + digest.finalized()]).open("db")
  }

  func sleep(milliseconds: Int) throws {
    try step { network.pass(Int64(milliseconds)) }
  }

  func result<Request: RPCRequest>(of request: Request, at url: String, _ options: CallOptions)
    throws -> Result<Request.Response, CallFailure>
  {
    let client = clients[url] ?? ClientCore([url], on: network, ClientOptions())
    clients[url] = client
    var result: Result<Request.Response, CallFailure>?
    try step {
      client.call(request, options) { result = $0 }
      network.pass(.max / 4) { result != nil }
    }
    guard let result else { throw Falsified("a call has no end") }
    return result
  }

  func run(_ command: ShellCommand, in folder: String, seconds: Int) throws {
    choices.note(command.text)
    try step {
      if command.text == "systemctl start etcd --no-block" { isWanted = true }
      guard command.text == "systemctl stop etcd" else { return }
      isWanted = false
      try network.stop(0)
    }
  }

  func tell(_ line: String) { choices.note(line) }
  func remark(_ line: String) {}

  /// Cuts the power, and boots.
  func reboot() {
    network.breakConnections(to: 0)
    group.crash(0, losingPower: true)
    isWanted = true
    supervise()
  }

  private func step(_ work: () throws -> Void) throws {
    try interrupt()
    try work()
    supervise()
    try interrupt()
  }

  /// Starts etcd with the flags of the file; where etcd would exit, the member stays stopped.
  func supervise() {
    guard isWanted, group.members[0] == nil, let text = group.disks[0].files["etc/default/etcd"]
    else { return }
    let lines = String(decoding: text, as: UTF8.self).filter { $0 != "\"" }.split(separator: "\n")
    func flag(_ name: String) -> String? {
      lines.last { $0.hasPrefix("ETCD_\(name)=") }.map { String($0.dropFirst(name.count + 6)) }
    }
    guard let initial = try? InitialCluster(parsing: flag("INITIAL_CLUSTER") ?? "") else { return }
    var start = MemberOptions.Start.found(initial)
    let hasLog = group.disks[0].files.keys.contains { $0.hasPrefix("data/member/wal/") }
    if flag("INITIAL_CLUSTER_STATE") == "existing", !hasLog {
      // Source: `ValidateClusterAndAssignIDs`, in etcd.
      guard let other = group.members.compactMap({ $0 }).first,
        case let members = other.cluster.members,
        Set(members.map(\.peerURLs)) == Set(initial.members.map(\.peerURLs)),
        let own = members.first(where: { $0.peerURLs == ["http://m1:2380"] })
      else { return }
      start = .join(memberID: own.id, members: members, clusterID: other.clusterID)
    }
    try? group.start(0) { $0.start = start }
  }
}
