import Foundation
import TestSupport
import ToolDriver

/// A scratch folder whose `ssh` runs its command on this machine, and notes the host in `reached`.
///
/// The hosts `down`, `bare`, `old`, `later`, `drops` and `babbles` fail in their own ways.
struct Hosts {
  let scratch: Scratch

  private static let transport = #"""
    #!/bin/sh
    all=$*
    while [ "${1#-}" != "$1" ]; do shift 2; done
    host=$1; shift
    here=$(dirname "$0")
    echo "$host" >> "$here/reached"
    case $host in
    down) echo "ssh: connect to host down port 22: Connection refused" >&2; exit 255 ;;
    bare) echo "sh: 1: assay: not found" >&2; exit 127 ;;
    old) echo "assay: unknown verb 'remote'" >&2; exit 16 ;;
    later) echo "assay remote, protocol 1, version 99.0.0"; exec cat >/dev/null ;;
    drops) mkfifo "$here/$$"; exec 3<&0; sh -c "$*" <&3 >"$here/$$" 2>&- &
      exec dd if="$here/$$" bs=1 count=3000 status=none ;;
    babbles) sh -c "$*" </dev/null; yes | head -c 9999 ;;
    commanded) case $all in *RemoteCommand=none*) exec sh -c "$*" ;; esac
      echo "Cannot execute command-line and remote command." >&2; exit 255 ;;
    plain) [ "$(id -u)" = 0 ] || exec sh -c "$*"
      exec setpriv --bounding-set=-dac_override,-dac_read_search sh -c "$*" ;;
    chatty) echo "Welcome!"; exec sh -c "$*" ;;
    counted) sh -c "$*" | tee -a "$here/received" ;;
    *) cd / && exec sh -c "$*" ;;
    esac
    """#

  /// Begins with no member, or with copies of `m1` to `m3`.
  init(withMembers: Bool = true) throws {
    scratch = try Scratch()
    _ = try scratch.write(["ssh": Array((Self.transport + "\n").utf8)], below: "bin")
    let members = Repository.path("Fixtures/etcd-3.5-three-members")
    let copying = withMembers ? " && cp -a '\(members)'/m? ." : ""
    _ = try run("chmod +x bin/ssh && ln -s \"$ASSAY\" bin/assay" + copying)
  }

  /// Runs a line of shell in the folder.
  func run(_ line: String) throws -> Run {
    try Tool.shell("cd '\(scratch.path)' && PATH=\"$PWD/bin:$PATH\" && \(line)")
  }
}
