import Foundation
import TestSupport
import ToolDriver

/// A real sshd on loopback that admits one new key; it dies with this value.
final class SSHServer {
  /// The options of `assay` with which every host is this server.
  let options: String
  private let processID: Int32

  init(in scratch: Scratch) throws {
    let (folder, port) = (scratch.path("ssh"), Ports.takeTwo())
    let server = """
      ListenAddress 127.0.0.1:\(port)
      HostKey \(folder)/host
      AuthorizedKeysFile \(folder)/user.pub
      PidFile none
      StrictModes no
      UsePAM no
      PasswordAuthentication no
      KbdInteractiveAuthentication no

      """
    let client = """
      HostName 127.0.0.1
      Port \(port)
      IdentityFile \(folder)/user
      IdentitiesOnly yes
      UserKnownHostsFile \(folder)/known
      StrictHostKeyChecking accept-new
      BatchMode yes
      LogLevel ERROR

      """
    _ = try scratch.write(
      ["server": Array(server.utf8), "client": Array(client.utf8)],
      below: "ssh"
    )
    options = "--rsh 'ssh -F \(folder)/client' --remote-assay '\(Tool.path)'"
    let keys = "ssh-keygen -q -t ed25519 -N '' -f host && ssh-keygen -q -t ed25519 -N '' -f user"
    // sshd closes the descriptor by which `Process` learns of its end, and then every wait hangs.
    let start = "/usr/sbin/sshd -D -f server >log 2>&1 </dev/null & echo $!"
    // As root, sshd wants this folder.
    let run = try Tool.shell("cd '\(folder)' && \(keys); mkdir -p /run/sshd; \(start)")
    guard let started = Int32(run.output.dropLast()) else { throw PeerError(description: "\(run)") }
    processID = started
    var last = ""
    for _ in 0..<100 {
      let run = try Tool.shell("ssh -F '\(folder)/client' any true")
      if run.status == 0 { return }
      last = run.errors
      Thread.sleep(forTimeInterval: 0.1)
    }
    throw PeerError(description: "sshd admits nobody: \(last)")
  }

  deinit { kill(processID, SIGKILL) }
}
