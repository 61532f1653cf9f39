import Foundation
import ToolDriver

/// A namespace of the kernel, which ends with this value or this process, and its programs.
final class Namespace {
  /// A command that has failed.
  struct Failure: Error {
    let reason: String
  }

  private let kind: String
  private let holder = Process()
  private let input = Pipe()

  /// Creates a namespace of a kind that `unshare` knows, such as `--net`.
  init(_ kind: String) throws {
    self.kind = kind
    let output = Pipe()
    holder.executableURL = URL(fileURLWithPath: "/usr/bin/env")
    holder.arguments = ["unshare", kind, "sh", "-c", "echo; exec cat"]
    (holder.standardInput, holder.standardOutput) = (input, output)
    holder.standardError = FileHandle.nullDevice
    try holder.run()
    guard try output.fileHandleForReading.read(upToCount: 1)?.count == 1 else {
      throw Failure(reason: "unshare \(kind) is refused")
    }
  }

  deinit { if holder.isRunning { kill(processID, SIGKILL) } }

  /// Id of a process in the namespace.
  var processID: Int32 { holder.processIdentifier }
  /// The words before a command that is to run in the namespace.
  var command: [String] { ["nsenter", kind, "--target=\(processID)"] }

  /// Runs lines of shell in the namespace.
  func run(_ script: String) throws {
    let run = try Tool.run("/usr/bin/env", command + ["sh", "-ec", script])
    if run.status != 0 { throw Failure(reason: "\(script): \(run.errors)") }
  }
}

/// Hosts on a bridge that has no connection with the machine's own network.
struct PrivateNetwork {
  static let isAvailable = (try? PrivateNetwork(hostCount: 1).cutOff(0)) != nil

  let hosts: [Namespace]
  private let bridge: Namespace

  init(hostCount: Int) throws {
    bridge = try Namespace("--net")
    hosts = try (0..<hostCount).map { _ in try Namespace("--net") }
    try bridge.run("ip link add hub up type bridge")
    for (place, host) in hosts.enumerated() {
      try bridge.run(
        "ip link add port\(place) up master hub type veth peer name eth0 netns \(host.processID)"
      )
      try host.run("ip address add \(Self.address(place))/24 dev eth0; ip link set eth0 up")
    }
  }

  /// The IP address of a host.
  static func address(_ place: Int) -> String { "192.0.2.\(place + 1)" }

  /// Drops all packets from and to a host; nobody is told.
  func cutOff(_ place: Int) throws {
    try hosts[place].run(
      """
      nft add table ip cut
      for hook in input output; do
        nft add chain ip cut $hook "{ type filter hook $hook priority 0; policy drop; }"
      done
      """
    )
  }

  /// Lets the packets of a host pass again.
  func reconnect(_ place: Int) throws { try hosts[place].run("nft delete table ip cut") }
}

/// A file system of 160 MiB in memory, which is mounted in a namespace of its own.
struct SmallDisk {
  static let isAvailable = (try? SmallDisk()) != nil

  private let namespace: Namespace
  private let mountPoint: Scratch

  init() throws {
    (namespace, mountPoint) = (try Namespace("--mount"), try Scratch())
    try namespace.run("mount -t tmpfs -o size=160m small '\(mountPoint.path)'")
  }

  /// Its path for programs outside the namespace.
  var path: String { "/proc/\(namespace.processID)/root\(mountPoint.path)" }

  /// Takes all free space.
  func fill() throws { try namespace.run("! cat /dev/zero >'\(mountPoint.path)/filler'") }

  /// Gives that space back.
  func makeRoom() throws { try namespace.run("rm '\(mountPoint.path)/filler'") }
}
