internal import Applying
internal import ByteCoding
internal import ClientAPI
internal import ClientAPIV2
internal import ClusterState
internal import Environment
internal import EtcdMember
internal import MemberRunning
internal import Monitoring
internal import Networking
internal import PeerTransport
internal import SchemaFormat
internal import SystemIO
internal import WALStore

/// The server: one member with its listeners.
///
/// > Source: wire.md §1, §11 to §13; features.md SRV items; `server/embed/etcd.go`, in etcd.
final class Server {
  private let options: ServerOptions
  private let log: ServerLog
  private let files: MeasuredFileSystem
  private let startSeconds = Int(ThisProcess.timeOfDayMilliseconds / 1_000)
  private var loop: EventLoop?
  private var runner: MemberRunner?
  private var network: PeerNetwork?
  private var api: ClientAPI?
  private var listeners: Listeners?
  /// The signal that has asked the server to stop.
  private var stopSignal: Int32?
  private var clientTLS: TLSOptions?
  private var peerTLS: TLSOptions?
  private var status: Int32 = 0

  init(_ options: ServerOptions, _ log: ServerLog) {
    (self.options, self.log) = (options, log)
    files = MeasuredFileSystem(
      DiskFileSystem(),
      logDirectory: options.logDirectory,
      syncs: !options.settings[\.risky.unsafeNoFsync]
    )
  }

  /// Serves until a signal comes or the member stops.
  ///
  /// - Returns: The exit status; after a signal, the process ends by it, as etcd does.
  func run() -> Int32 {
    logSettings()
    do throws(NetworkError) {
      let loop = try EventLoop()
      loop.mayPoll = options.settings[\.member.busyPolling] && ThisProcess.hasSeveralProcessors
      self.loop = loop
      try loop.onSignals(EventLoop.stopSignals) { [self] in stop(by: $0) }
      begin(loop)
      loop.run()
    } catch {
      fail("\(error)")
    }
    if let stopSignal { ThisProcess.end(by: stopSignal) }
    return status
  }

  private func logSettings() {
    log(
      .info,
      "starting an etcd server",
      [
        "etcd-version": .string(options.release.description), "name": .string(options.name),
        "data-dir": .string(options.dataDirectory),
        "initial-advertise-peer-urls": .strings(options.peerURLs),
        "advertise-client-urls": .strings(options.clientURLs),
        "initial-cluster": .string(options.settings[\.clustering.initialCluster]),
        "initial-cluster-state": .string(options.settings[\.clustering.initialClusterState]),
        "snapshot-count": .number("\(options.settings[\.member.snapshotCount])"),
        "snapshot-catchup-entries": .number("\(options.settings[\.member.snapshotCatchupEntries])"),
        "heartbeat-interval": .string("\(options.settings[\.member.heartbeatInterval])ms"),
        "election-timeout": .string("\(options.settings[\.member.electionTimeout])ms"),
        "v2-deprecation": .string(options.v2Stage),
      ]
    )
  }

  private func fail(_ reason: String) {
    log(.fatal, "the server cannot start", ["error": .string(reason)])
    status = 1
    listeners?.close()
    loop?.stop()
  }

  // MARK: Start

  /// Determines the cluster of the member, and starts the member.
  private func begin(_ loop: EventLoop) {
    var requests = HTTPClientOptions()
    let hasLog: Bool
    do {
      listeners = try Listeners(options, on: loop, log)
      try makeDirectories()
      hasLog = try WAL.exists(options.logDirectory, in: files)
      requests.localAddress = options.localAddress()
      peerTLS = try options.peerTLS()
      clientTLS = try options.clientTLS()
    } catch let error as FileError {
      return fail(error.message)
    } catch let error as SettingsProblem {
      return fail(error.message)
    } catch {
      return fail("\(error)")
    }
    requests.tls = options.outgoingTLS(peerTLS)
    if options.settings[\.member.memoryMlock], let reason = ThisProcess.lockMemory() {
      return fail("cannot lock memory: \(reason)")
    }
    if hasLog { return start(loop, requests, .found(options.initialCluster), isRestart: true) }
    Bootstrap(options: options, loop: loop, requests: requests, log: log, fail: fail) {
      [self, requests] in start(loop, requests, $0)
    }.run()
  }

  /// Creates the data directory, and the folders for the log and for self-signed certificates.
  private func makeDirectories() throws(FileError) {
    let (data, wal) = (options.dataDirectory, options.logDirectory)
    try Program.createDirectories(data)
    try Program.createDirectories(wal[..<(wal.lastIndex(of: "/") ?? wal.startIndex)])
    if options.settings[\.security.client.autoTLS] {
      try Program.createDirectories(data + "/fixtures/client")
    }
    if options.settings[\.security.peer.autoTLS] {
      try Program.createDirectories(data + "/fixtures/peer")
    }
  }

  private func start(
    _ loop: EventLoop,
    _ requests: HTTPClientOptions,
    _ start: MemberOptions.Start,
    isRestart: Bool = false
  ) {
    do {
      let runner = try MemberRunner(
        on: loop,
        in: files,
        options.dataDirectory,
        options.member(start)
      )
      self.runner = runner
      runner.onStop = { [self] error in memberStopped(error) }
      runner.onReady = { [self] in ready() }
      runner.onEvent =
        MemberLog(log, runner.member, in: options.dataDirectory, isRestart: isRestart).write
      runner.onSlowSync = { [log] time in
        log(
          .warn,
          "slow fdatasync",
          ["took": .milliseconds(time), "expected-duration": .string("1s")]
        )
      }
      var own = PeerOptions(
        id: runner.member.id,
        clusterID: runner.member.clusterID,
        release: options.release,
        urls: options.peerURLs
      )
      own.readMilliseconds = options.settings[\.connections.raftReadTimeout]
      let network = PeerNetwork(runner, own, on: loop, requests, log)
      self.network = network
      try listeners?.openForPeers(peerTLS, network.serve)
      defragment(runner)
      let api = clientAPI(loop, runner, network.traffic)
      self.api = api
      try listeners?.openForClients(clientTLS, api)
    } catch let error as MemberError {
      fail(error.message)
    } catch let error as FileError {
      fail(error.message)
    } catch let error as SettingsProblem {
      fail(error.message)
    } catch {
      fail("\(error)")
    }
  }

  /// Creates what clients see, with the sources of its metrics.
  private func clientAPI(_ loop: EventLoop, _ runner: MemberRunner, _ traffic: PeerTraffic)
    -> ClientAPI
  {
    let api = ClientAPI(on: loop, runner, options.clientAPI, log)
    if options.release.minor >= 6 { api.addMetrics(options.gates.write) }
    api.addMetrics { [files] in $0.write(files.times.current) }
    api.addMetrics { [start = startSeconds] in
      $0.gauge("process_start_time_seconds", "Start of the process, in seconds since 1970.", start)
    }
    let work = WorkTimes(
      slowMilliseconds: options.settings.positive(\.monitoring.warningApplyDuration),
      log
    )
    runner.member.observer = work
    api.addMetrics(work.write)
    api.addMetrics { traffic.write(to: &$0, of: runner.member.id) }
    if options.settings[\.v2.enableV2] {
      let usesNames = options.clientAPI.usesCertificateNames
      let v2 = V2API(on: loop, runner, traffic, usesCertificateNames: usesNames)
      api.serveV2 = v2.handle
      api.addMetrics(v2.writeMetrics)
    }
    return api
  }

  /// Defragments the database before the member serves clients, if that frees enough space.
  ///
  /// > Source: wire.md §20, `bootstrap-defrag-threshold-megabytes`; `maybeDefragBackend` in
  /// > `server/etcdserver/bootstrap.go`, in etcd.
  private func defragment(_ runner: MemberRunner) {
    let threshold = options.settings[\.maintenance.bootstrapDefragThresholdMegabytes]
    guard threshold > 0 else { return }
    let status = runner.member.status
    let freeByteCount = status.databaseByteCount - status.databaseByteCountInUse
    guard freeByteCount >= Int(clamping: threshold) << 20 else {
      return log(
        .info,
        "Skipping defragmentation",
        [
          "current-db-size-bytes": .number("\(status.databaseByteCount)"),
          "current-db-size-in-use-bytes": .number("\(status.databaseByteCountInUse)"),
          "experimental-bootstrap-defrag-threshold-bytes": .number("\(threshold << 20)"),
        ]
      )
    }
    runner.call(.defragment, .server) { _ in }
  }

  /// Starts to serve clients, after the member has joined its cluster.
  private func ready() {
    log(.info, "ready to serve client requests")
    listeners?.acceptClients()
    Program.notifySystemd(log)
  }

  // MARK: End

  private func memberStopped(_ error: MemberError) {
    if error == .removed { log(.warn, "the member has been permanently removed from the cluster") }
    log(.warn, "the member has stopped", ["error": .string(error.message)])
    guard stopSignal == nil else { return }
    status = error == .removed ? 0 : 1
    close()
  }

  /// Transfers leadership, then stops.
  ///
  /// > Source: features.md ES-6; drop-in.md §4.
  private func stop(by signal: Int32) {
    guard stopSignal == nil, let loop else { return }
    stopSignal = signal
    log(
      .info,
      "received signal; shutting down",
      ["signal": .string(signal == 2 ? "interrupt" : "terminated")]
    )
    guard let runner, runner.member.isLeader, runner.member.cluster.voters.count > 1 else {
      return finishCalls(loop)
    }
    guard runner.member.longestConnected != nil else {
      return transferFailed(.unhealthy, runner, loop)
    }
    runner.tell { $0.prepareToStop() }
    let deadline = loop.now + 1_000
    waitForSuccessor(runner, loop, until: deadline)
  }

  private func waitForSuccessor(_ runner: MemberRunner, _ loop: EventLoop, until deadline: Int64) {
    let leader = runner.member.leader
    let hasSuccessor = leader != 0 && leader != runner.member.id
    guard !hasSuccessor else { return finishCalls(loop) }
    guard loop.now < deadline else { return transferFailed(.timeoutLeaderTransfer, runner, loop) }
    loop.after(milliseconds: 10) { [self] in waitForSuccessor(runner, loop, until: deadline) }
  }

  private func transferFailed(_ error: ClientError, _ runner: MemberRunner, _ loop: EventLoop) {
    log(
      .warn,
      "leadership transfer failed",
      ["local-member-id": .id(runner.member.id), "error": .string(error.message)]
    )
    finishCalls(loop)
  }

  /// Takes no more calls, and stops when clients have their responses or at the request timeout.
  private func finishCalls(_ loop: EventLoop) {
    listeners?.stopClients()
    let deadline = loop.now + (runner?.member.options.requestMilliseconds ?? 0)
    func wait() {
      loop.after(milliseconds: 10) { [self] in
        loop.flush()
        let isBusy = api?.hasUnaryCalls == true || listeners?.isSendingToClients == true
        isBusy && loop.now < deadline ? wait() : close()
      }
    }
    wait()
  }

  private func close() {
    api?.stop()
    network?.close()
    listeners?.close()
    do throws(MemberError) { try runner?.stop() } catch {
      log(.warn, "failed to close the member", ["error": .string(error.message)])
    }
    log(.info, "closed etcd server", ["name": .string(options.name)])
    loop?.stop()
  }
}
