internal import EtcdMember
internal import EtcdMessages
internal import PropertyTesting
internal import ProtoWire
internal import WatchCore

/// The watch of a client, and its connection to a member.
struct ClientWatch {
  var check: WatchCheck
  var host: Host
  /// The process to which the stream belongs.
  var process: Int
  var stream: StreamID
  /// Until when the client does not read.
  var stalledUntil = 0
  /// Whether it stops again after one response, so that the buffer of its stream fills up again.
  var stallsAgain = false
  /// Whether the member has announced responses that the client has not read yet.
  var isReady = false

  var isConnected: Bool { host.process == process }
}

extension EtcdCluster {
  /// Starts a watch, resumes it at a member, asks for progress, or stops reading for a while.
  func changeWatch(of client: Client, on host: Host, _ random: RandomRequests) throws {
    let dice = random.dice
    guard let watch = client.watch, !dice.oneIn(5) else {
      let request = random.watch(compactRevision: keys.compactRevision)
      return try connect(client, WatchCheck(request), to: host)
    }
    if !watch.isConnected || dice.oneIn(5) { return try resumeWatch(of: client, on: host) }
    if dice.oneIn(3) {
      let duration = dice.int(in: 200...2_500)
      client.watch?.stalledUntil = now + duration
      client.watch?.stallsAgain = !duration.isMultiple(of: 4)
      note(.stalledWatches, .client(client.number), "stops reading its watch for \(duration) ms")
    } else if watch.host.backlog == nil {
      trace?.add(.event, .client(client.number), "asks for watch progress", at: now)
      let request = WatchRequest.with { $0.request = .progress(WatchProgressRequest()) }
      watch.host.member?.handle(request, on: watch.stream, .server)
      try carryOutEffects(of: watch.host)
    }
  }

  /// Continues a watch after the last revision that it has received.
  func resumeWatch(of client: Client, on host: Host) throws {
    guard let check = client.watch?.check else { return }
    try connect(client, check.resumed(), to: host)
  }

  private func connect(_ client: Client, _ check: WatchCheck, to host: Host) throws {
    guard let member = host.member, host.backlog == nil else { return }
    if let old = client.watch, old.isConnected { old.host.member?.closeWatchStream(old.stream) }
    let count: ClusterCount = check.isResumed ? .resumedWatches : .watches
    note(count, .client(client.number), "asks \(host.name): \(check)")
    let stream = member.openWatchStream()
    client.watch = ClientWatch(check: check, host: host, process: host.process, stream: stream)
    member.handle(.with { $0.request = .create(check.request) }, on: stream, .server)
    try carryOutEffects(of: host)
  }

  /// Reads and checks what a member has for its watchers.
  func readWatches(on host: Host, _ member: Member) throws {
    let ready = member.takeReadyWatchStreams()
    for client in clients where client.watch?.host === host {
      if let stream = client.watch?.stream, ready.contains(stream) { client.watch?.isReady = true }
      while let watch = client.watch, watch.isConnected, watch.isReady, watch.stalledUntil <= now {
        guard let fragments = member.nextWatchResponse(on: watch.stream),
          var response = fragments.last
        else {
          client.watch?.isReady = false
          break
        }
        response.events = fragments.flatMap(\.events)
        if fragments.count > 1 { counts.add(.fragmentedResponses) }
        let lane = ClusterTrace.Lane.client(client.number)
        if response.canceled {
          note(.compactedWatches, lane, "loses its watch to compaction \(response.compactRevision)")
        } else if !response.events.isEmpty {
          let revisions = response.events.map { $0.kv?.modRevision ?? 0 }
          note(.watchResponses, lane, "gets events of revisions \(revisions)")
        } else if !response.created {
          note(.progress, lane, "gets progress to revision \(response.header?.revision ?? 0)")
        }
        try client.watch?.check.receive(response, keys)
        if watch.stallsAgain, !isHealthy { client.watch?.stalledUntil = now + 150 }
        client.watch?.stallsAgain = false
        guard response.canceled else { continue }
        member.closeWatchStream(watch.stream)
        client.watch = nil
      }
    }
  }
}
