internal import ByteCoding
internal import Discovery
internal import Networking
internal import SystemIO

/// A program in `assayd` that stands in front of a cluster: `gateway` or `grpc-proxy`.
struct Subcommand: Sendable {
  let name: String
  /// One sentence for the help.
  let summary: String
  let flags: [FlagGroup]
  /// Begins to listen.
  let start: @Sendable (Settings, EventLoop, ServerLog) throws -> Void

  static let all = [gateway, grpcProxy]

  /// The flags that both have.
  static let endpointFlags = FlagGroup(
    title: "Endpoints",
    flags: [
      .text("listen-addr", "127.0.0.1:23790", "Address to listen on."),
      .list("endpoints", "127.0.0.1:2379", "Servers of the cluster, separated by commas."),
      .text("discovery-srv", "", "DNS domain whose SRV records name the servers."),
      .text("discovery-srv-name", "", "Suffix of the service in these records."),
      .bool("insecure-discovery", false, "Also take records of servers without TLS."),
      .bool("debug", false, "Log details."),
      .bool("help", false, "Print this help and exit."),
    ]
  )

  /// Serves until a signal ends the process.
  ///
  /// - Parameter words: The command line after the name, with `start` somewhere in it.
  /// - Returns: The exit status.
  /// - Throws: ``Settings/Problem`` if it cannot start.
  func run(_ words: [String]) throws(Settings.Problem) -> Int32 {
    var rest = words
    let starts = words.firstIndex(of: "start").map { rest.remove(at: $0) } != nil
    let settings = try Settings(rest, of: flags)
    guard starts, !settings.bool("help") else {
      return Program.show(["Usage:", ""] + usage + flags.flatMap(\.help))
    }
    let log = ServerLog(settings.bool("debug") ? .debug : .info)
    for flag in flags.flatMap(\.flags) where flag.help == nil && settings.isSet(flag.name) {
      log(.warn, "flag has no effect", ["flag": .string(flag.name)])
    }
    do {
      let loop = try EventLoop()
      try loop.onSignals(EventLoop.stopSignals) { ThisProcess.exit(128 + $0) }
      try start(settings, loop, log)
      Program.notifySystemd(log)
      loop.run()
      return 0
    } catch {
      throw error as? Settings.Problem ?? Settings.Problem(message: "\(error)")
    }
  }

  /// Its lines in the help.
  var usage: [String] { ["  assayd \(name) start [flags]", "    \(summary)", ""] }
}

extension Settings {
  /// Looks up the servers that `--discovery-srv` names; none without that flag.
  func discoveredServers() throws -> [SRVRecord] {
    let domain = self["discovery-srv"]
    guard !domain.isEmpty else { return [] }
    let found = try SRVRecord.servers(
      of: "etcd-client",
      name: self["discovery-srv-name"],
      domain: domain
    )
    .filter { $0.isSecure || bool("insecure-discovery") }
    guard found.isEmpty else { return found }
    throw Problem(message: "\(domain) has only servers without TLS: add --insecure-discovery")
  }
}
