import Foundation
import TestSupport
import ToolDriver

/// One shell in which a reader types the examples of a document, from the first to the last.
///
/// It runs in a new folder with a copy of `Fixtures`. `assay` and `swift run assay` both call the
/// program that was built with the tests. Servers that an example leaves running are killed.
struct ExampleShell {
  /// What one command did.
  struct Outcome {
    /// Standard output and standard error together, as a terminal shows them.
    var lines: [String]
    var status: Int32

    /// Whether the command was not found, was not understood or crashed.
    var isBroken: Bool { status >= 16 }
  }

  /// Why the examples could not be run.
  struct Failure: Error, CustomStringConvertible {
    var description: String
  }

  /// The folder of etcd's programs; nil if the examples need none.
  var peers: String?

  /// Runs the commands in order.
  func run(_ commands: [String]) throws -> [Outcome] {
    if peers != nil { try requireFreePorts(in: commands) }
    let (folder, records) = (try Scratch(), try Scratch())
    _ = try folder.copy(of: Repository.path("Fixtures"), as: "Fixtures")
    let steps = commands.enumerated().map { number, command in
      "{ \(command)\n} >\"$records/\(number)\" 2>&1; record \(number)\n"
    }
    try records.write(Array((Self.prologue + steps.joined()).utf8), to: "script")
    let programs = URL(fileURLWithPath: Tool.path).deletingLastPathComponent().path
    let path = [programs, peers, ProcessInfo.processInfo.environment["PATH"]].compactMap { $0 }
    let run = try Tool.run(
      "/usr/bin/env",
      ["timeout", "600", "bash", records.path("script"), folder.path, records.path],
      environment: ["PATH": path.joined(separator: ":"), "LC_ALL": "C.UTF-8"]
    )
    return try commands.indices.map { number in
      guard let status = try? Int32(records.text("\(number).status")) else {
        throw Failure(description: "the shell ended at `\(commands[number])`: \(run.errors)")
      }
      var lines = try records.text("\(number)").components(separatedBy: "\n")
      if lines.last == "" { lines.removeLast() }
      return Outcome(lines: lines, status: status)
    }
  }

  /// `record` hands the status on, so that an example can show it with `echo $?`.
  private static let prologue = """
    cd "$1" || exit
    records=$2
    unset "${!ETCD@}"
    trap 'kill -KILL $(jobs -p) 2>/dev/null; wait' EXIT
    record() { local status=$?; printf %s $status >"$records/$1.status"; return $status; }
    swift() {
      [[ $1 == run ]] || return 127
      shift
      if [[ $1 == -c ]]; then shift 2; fi
      "$@"
    }

    """

  /// The examples have fixed ports, and must never reach a server that they did not start.
  private func requireFreePorts(in commands: [String]) throws {
    let ports = commands.flatMap { $0.matches(of: /127\.0\.0\.1:(\d+)/) }
      .compactMap { Int($0.output.1) }
    let sockets = try Tool.shell("cat /proc/net/tcp /proc/net/tcp6").output
    let listening = sockets.matches(of: /:([0-9A-F]{4}) 0+:0000 0A\s/)
      .compactMap { Int($0.output.1, radix: 16) }
    if let port = ports.first(where: listening.contains) {
      throw Failure(description: "port \(port) is in use")
    }
  }
}
