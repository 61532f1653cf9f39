internal import ByteCoding
internal import Discovery
internal import Networking
internal import SystemIO

/// A program in `assayd` that stands in front of a cluster: `gateway` or `grpc-proxy`.
struct Subcommand: Sendable {
  let name: String
  /// One sentence for the help.
  let summary: String
  /// Serves until a signal ends the process, and returns the exit status.
  ///
  /// It takes the command line after the name, with `start` somewhere in it.
  let run: @Sendable ([String]) throws(SettingsProblem) -> Int32

  static let all = [gateway, grpcProxy]

  /// Creates a subcommand from a function that begins to listen.
  init<Flags: SubcommandFlags>(
    name: String,
    summary: String,
    start: @escaping @Sendable (Settings<Flags>, EventLoop, ServerLog) throws -> Void
  ) {
    (self.name, self.summary) = (name, summary)
    run = { words throws(SettingsProblem) in
      try Self.run(words, usage: Self.usage(name, summary), start: start)
    }
  }

  private static func run<Flags: SubcommandFlags>(
    _ words: [String],
    usage: [String],
    start: (Settings<Flags>, EventLoop, ServerLog) throws -> Void
  ) throws(SettingsProblem) -> Int32 {
    var rest = words
    let starts = words.firstIndex(of: "start").map { rest.remove(at: $0) } != nil
    let settings = try Settings<Flags>(rest)
    guard starts, !settings[\.common.help] else {
      return Program.show(["Usage:", ""] + usage + Flags().help)
    }
    let log = ServerLog(settings[\.common.debug] ? .debug : .info)
    for (flag, _) in settings.ignored {
      log(.warn, "flag has no effect", ["flag": .string(flag.name)])
    }
    do {
      let loop = try EventLoop()
      try loop.onSignals(EventLoop.stopSignals) { ThisProcess.end(by: $0) }
      try start(settings, loop, log)
      Program.notifySystemd(log)
      loop.run()
      return 0
    } catch {
      throw error as? SettingsProblem ?? SettingsProblem(message: "\(error)")
    }
  }

  /// Its lines in the help.
  var usage: [String] { Self.usage(name, summary) }

  private static func usage(_ name: String, _ summary: String) -> [String] {
    ["  assayd \(name) start [flags]", "    \(summary)", ""]
  }
}

/// The flags of a subcommand.
protocol SubcommandFlags: ProgramFlags {
  /// The flags that all have.
  var common: EndpointFlags { get }
}

/// Where a subcommand listens, and how it finds its servers.
struct EndpointFlags: FlagGroup {
  static let title = "Endpoints"

  let listenAddr = Setting.text("listen-addr", "127.0.0.1:23790", "Address to listen on.")
  let endpoints = Setting.repeatedList(
    "endpoints",
    "127.0.0.1:2379",
    "Servers of the cluster, separated by commas."
  )
  let discoverySRV = Setting.text(
    "discovery-srv",
    "",
    "DNS domain whose SRV records name the servers."
  )
  let discoverySRVName = Setting.text(
    "discovery-srv-name",
    "",
    "Suffix of the service in these records."
  )
  let insecureDiscovery = Setting.bool(
    "insecure-discovery",
    false,
    "Also take records of servers without TLS."
  )
  let debug = Setting.bool("debug", false, "Log details.")
  let help = Setting.bool("help", false, "Print this help and exit.")
}

extension Settings where Flags: SubcommandFlags {
  /// Looks up the servers that `--discovery-srv` names; none without that flag.
  func discoveredServers() throws -> [SRVRecord] {
    let domain = self[\.common.discoverySRV]
    guard !domain.isEmpty else { return [] }
    let found = try SRVRecord.servers(
      of: "etcd-client",
      name: self[\.common.discoverySRVName],
      domain: domain
    )
    .filter { $0.isSecure || self[\.common.insecureDiscovery] }
    guard found.isEmpty else { return found }
    throw SettingsProblem(
      message: "\(domain) has only servers without TLS: add --insecure-discovery"
    )
  }
}
