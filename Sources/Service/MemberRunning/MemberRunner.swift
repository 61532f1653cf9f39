internal import Applying
internal import BackendStore
internal import ClusterState
package import Environment
package import EtcdMember
package import EtcdMessages
package import LeaseCore
package import Networking
internal import RaftCore
internal import SystemIO
internal import WALStore
internal import WatchCore

/// Runs a member with a real disk and a clock, on the thread of an event loop.
///
///     clients, peers ─▶ MemberRunner ─▶ Member ─▶ effects ─▶ answers, messages
///                            ▲                       │
///                            ├──── disk thread ◀─────┤ syncs of the log
///                            ├──── apply thread ◀────┤ slow changes of the store
///                            ├──── readers ◀─────────┤ large reads
///                            └──── password thread ◀─┘ bcrypt
///
/// The member does everything else on the loop's thread. While the disk thread waits for a sync, the
/// loop continues; the requests that arrive meanwhile share the next sync.
package final class MemberRunner {
  /// The member; the loop's thread can read all its state except store, backend and lessor.
  package let member: Member
  /// Runs large reads and encodes large responses, so that reads cannot get ahead of the encoding.
  package let readers: ThreadPool
  /// The connections with the other members; without them, messages are lost.
  package weak var peers: (any PeerLink)?
  /// Called once, when the member has stopped by itself.
  package var onStop: ((MemberError) -> Void)?
  /// Called with each event of the member.
  package var onEvent: ((MemberEvent) -> Void)?
  /// Called with the milliseconds of each sync of the log that took a second or more.
  package var onSlowSync: ((Int64) -> Void)?
  /// Called once, when the cluster has a version and the member has published its name.
  package var onReady: (() -> Void)?
  /// Called whenever the member may have applied entries.
  package var onProgress: (() -> Void)?

  private let loop: EventLoop
  private let clock: WallClock
  private let disk = WorkerThread()
  /// Receives the results of syncs from the disk thread.
  private var syncs: Mailbox<TimedSync>?
  /// A sync that waits for the end of the loop's iteration.
  private var plannedSync: LogSync?
  private var wasSyncQuick = false
  private let applyThread: ThreadPool
  private let passwordThread: ThreadPool
  private var calls: [CallID: (Result<ClientAnswer, ClientError>) -> Void] = [:]
  private var lastCall: UInt64 = 0
  /// Whether the member has yet to learn of calls that were canceled.
  private var hasCanceledCalls = false
  /// Number of forwarded requests that each member has not answered yet.
  private var forwardedCounts: [UInt64: Int] = [:]
  /// Requests that wait until fewer are forwarded.
  private var unforwarded: ArraySlice<() -> Void> = []
  private var alarm: (timer: TimerID, time: Instant)?
  private var sessions: [StreamID: WatchSession] = [:]
  /// The time of the loop when the member last learned the time.
  private var toldTime: Int64?
  private var isCarryingOut = false

  /// Starts a member on its data directory.
  ///
  /// - Parameters:
  ///   - loop: The event loop whose thread this is.
  ///   - files: File system of the directory.
  ///   - directory: The data directory; exists.
  ///   - options: Settings of the member.
  /// - Throws: ``MemberError``
  package init(
    on loop: EventLoop,
    in files: any WritableFileSystem,
    _ directory: String,
    _ options: MemberOptions
  ) throws(MemberError) {
    self.loop = loop
    clock = WallClock(loop)
    readers = ThreadPool(on: loop, threadCountMax: options.backgroundReadCountMax)
    applyThread = ThreadPool(on: loop, threadCountMax: 1)
    passwordThread = ThreadPool(on: loop, threadCountMax: 1)
    member = try Member(in: files, directory, options, now: clock.now)
    syncs = loop.mailbox { [weak self] sync in self?.syncEnded(sync) }
    loop.post { [weak self] in self?.carryOut() }
  }

  // MARK: Events

  /// Asks the member.
  ///
  /// - Parameters:
  ///   - request: The request.
  ///   - credentials: Who asks.
  ///   - done: Receives the answer, once, on the loop's thread; perhaps before this returns.
  /// - Returns: The call for ``cancel(_:)``; nil for a request that may go to the leader.
  @discardableResult
  package func call(
    _ request: ClientRequest,
    _ credentials: Credentials = .none,
    _ done: @escaping (Result<ClientAnswer, ClientError>) -> Void
  ) -> CallID? {
    // A request that another member has forwarded is not forwarded again.
    guard request.isForLeader, !credentials.isServer else {
      return ask(request, credentials, done)
    }
    let deadline = loop.now + member.options.requestMilliseconds
    askLeader(request, credentials, until: deadline, done)
    return nil
  }

  /// Forgets a call whose client is gone; a read that has not begun is not carried out.
  package func cancel(_ call: CallID) {
    guard calls.removeValue(forKey: call) != nil, !hasCanceledCalls else { return }
    hasCanceledCalls = true
    // One pass over the waiting reads serves all calls that end in this time.
    loop.after(milliseconds: 10) { [weak self] in
      guard let self else { return }
      hasCanceledCalls = false
      tell { $0.cancelReads { self.calls[$0] == nil } }
    }
  }

  @discardableResult
  private func ask(
    _ request: ClientRequest,
    _ credentials: Credentials,
    _ done: @escaping (Result<ClientAnswer, ClientError>) -> Void
  ) -> CallID {
    lastCall += 1
    let call = CallID(lastCall)
    calls[call] = done
    tell { $0.handle(request, call, credentials) }
    return call
  }

  /// Asks this member if it leads, or else the leader, until there is an answer.
  ///
  /// > Source: wire.md §6 and §7; `LeaseRenew` and `PromoteMember` in
  /// > `server/etcdserver/server.go`, in etcd.
  private func askLeader(
    _ request: ClientRequest,
    _ credentials: Credentials,
    until deadline: Int64,
    _ done: @escaping (Result<ClientAnswer, ClientError>) -> Void
  ) {
    ask(request, credentials) { [weak self] result in
      guard let self, case .failure(.notLeader(let leader)) = result else { return done(result) }
      let retry = { [self] in
        guard loop.now < deadline else { return done(.failure(.timeout)) }
        _ = loop.after(milliseconds: Self.retryMilliseconds) { [weak self] in
          self?.askLeader(request, credentials, until: deadline, done)
        }
      }
      guard let peers, leader != Message.none else { return retry() }
      guard loop.now < deadline else { return done(.failure(.timeout)) }
      guard forwardedCounts[leader, default: 0] < Self.forwardedCountMax else {
        guard unforwarded.count < 100_000 else { return done(.failure(.tooManyRequests)) }
        return unforwarded.append { [weak self] in
          self?.askLeader(request, credentials, until: deadline, done)
        }
      }
      forwardedCounts[leader, default: 0] += 1
      peers.forward(request, to: leader, credentials) { [self] answer in
        forwardedCounts[leader, default: 0] -= 1
        forwardWaiting()
        guard let answer else { return retry() }
        done(answer.map { ClientAnswer(header: member.header, body: $0) })
      }
    }
  }

  /// Tries the waiting requests again, as far as the current leader has room for them.
  private func forwardWaiting() {
    guard !unforwarded.isEmpty else { return }
    loop.post { [self] in
      while forwardedCounts[member.leader, default: 0] < Self.forwardedCountMax,
        let next = unforwarded.popFirst()
      {
        next()
      }
      if unforwarded.isEmpty { unforwarded = [] }
    }
  }

  /// Number of requests that are forwarded to a member at once; each takes a connection.
  package static var forwardedCountMax: Int { 32 }

  /// Time before the leader is asked again.
  private static var retryMilliseconds: Int64 { 50 }

  /// Tells the member of an event, and carries out what follows from it.
  package func tell(_ event: (Member) -> Void) {
    if exchange(&toldTime, with: loop.now) != loop.now {
      member.timeOfDay = Instant(milliseconds: ThisProcess.timeOfDayMilliseconds)
      member.pass(to: clock.now)
    }
    event(member)
    carryOut()
  }

  /// Renews a lease without a call; see ``EtcdMember/Member/renewAtOnce(_:)``.
  package func renewAtOnce(_ lease: LeaseID) -> Int64? {
    if toldTime != loop.now { tell { _ in } }
    return member.renewAtOnce(lease)
  }

  /// Opens a stream of watchers.
  ///
  /// - Parameter receive: Receives the responses in order, each with all its fragments.
  /// - Returns: The stream; close it when the client is gone.
  package func watch(_ receive: @escaping ([WatchResponse]) -> Void) -> WatchSession {
    let session = WatchSession(member.openWatchStream(), self, receive)
    sessions[session.id] = session
    return session
  }

  /// Sends the pending responses of a resumed stream, then carries out the effects that follow.
  func resume(_ session: WatchSession) {
    let wasCarryingOut = exchange(&isCarryingOut, with: true)
    session.send()
    isCarryingOut = wasCarryingOut
    carryOut()
  }

  func close(_ session: WatchSession) {
    sessions[session.id] = nil
    member.closeWatchStream(session.id)
  }

  /// Stops the member and closes its files.
  ///
  /// If the last sync fails, the member stops with that error, and ``onStop`` is called.
  ///
  /// - Throws: ``MemberError``
  package func stop() throws(MemberError) {
    if let alarm { loop.cancel(alarm.timer) }
    alarm = nil
    disk.finish()
    while member.isWaitingForSync, member.end == nil, let syncs {
      if let sync = plannedSync.take() { runOnDiskThread(sync) }
      loop.receive(from: syncs)
    }
    try member.stop()
    carryOut()
  }

  // MARK: Effects

  /// Carries out effects until there are none, and sets a timer for the member's next deadline.
  private func carryOut() {
    // Whatever an effect leads to is carried out by the loop below.
    guard !isCarryingOut else { return }
    isCarryingOut = true
    defer { isCarryingOut = false }
    repeat {
      while case let effects = member.takeEffects(), !effects.isEmpty {
        for effect in effects { carryOut(effect) }
      }
      sendWatchResponses()
      onProgress?()
    } while member.hasEffects
    if let onReady, member.isPublished, member.cluster.version != nil {
      self.onReady = nil
      onReady()
    }
    setAlarm()
  }

  private func carryOut(_ effect: MemberEffect) {
    switch effect {
    case .send(let message): peers?.send(message)
    case .sendSnapshot(let message, let database):
      if let peers { return peers.send(message, with: database) }
      member.endSnapshot(database)
      member.snapshotSent(to: message.to, isReceived: false)
    case .answer(let call, let result): calls.removeValue(forKey: call)?(result)
    case .sync(let sync): run(sync)
    case .apply: beginApplyWork()
    case .read(let work): run(work, on: readers)
    case .password(let work):
      passwordThread.run(work.run) { [weak self] result in
        self?.tell { $0.passwordComputed(result) }
      }
    case .askHashes(let inquiry):
      if let peers { return peers.ask(inquiry) }
      member.hashesReceived([], to: inquiry)
    case .happened(let event):
      if case .leaderChanged = event { forwardWaiting() }
      onEvent?(event)
    case .membersChanged: peers?.membersChanged()
    case .stopped(let error): onStop?(error)
    }
  }

  /// Syncs the log: on the disk thread, or on this one if the disk is quick and nobody else waits.
  ///
  /// On such a disk, the two thread switches take as long as the sync itself.
  private func run(_ sync: LogSync) {
    guard wasSyncQuick, calls.count <= 1 else {
      runOnDiskThread(sync)
      return member.syncBegan()
    }
    sync.startWriteback()
    plannedSync = sync
    loop.post { [self] in
      // The other members write their logs meanwhile.
      loop.flush()
      guard let sync = plannedSync.take() else { return }
      guard calls.count <= 1 else { return runOnDiskThread(sync) }
      syncEnded(TimedSync(sync))
    }
  }

  private func runOnDiskThread(_ sync: LogSync) {
    guard let syncs else { return }
    disk.run { syncs.send(TimedSync(sync)) }
  }

  private func syncEnded(_ sync: TimedSync) {
    // A millisecond is the step of the loop's clock.
    wasSyncQuick = sync.milliseconds < 1
    if sync.milliseconds >= 1_000 { onSlowSync?(sync.milliseconds) }
    tell { $0.syncEnded(sync.error) }
  }

  /// Begins the work of the apply thread, after the watch responses that are pending now.
  private func beginApplyWork() {
    sendWatchResponses()
    loop.post { [self] in
      if let work = member.beginApplyWork() { run(work, on: applyThread) }
      if member.hasEffects { carryOut() }
    }
  }

  private func run(_ work: BackgroundWork, on pool: ThreadPool) {
    let handover = Handover(work)
    pool.run {
      handover.value.run()
    } done: { [weak self] in
      self?.tell { $0.workEnded(work) }
    }
  }

  private func sendWatchResponses() {
    let streams = member.takeReadyWatchStreams()
    guard streams.count > Self.watchGroupCount else {
      for stream in streams { sessions[stream]?.send() }
      return
    }
    // The first watchers get their events while those of the others are encoded.
    loop.post { [self] in
      for (number, stream) in streams.enumerated() {
        if number % Self.watchGroupCount == 0 { loop.flush() }
        sessions[stream]?.send()
      }
      carryOut()
    }
  }

  /// Number of watch streams that are served between two writes to the sockets.
  ///
  /// A larger group needs fewer system calls, because streams share connections.
  private static var watchGroupCount: Int { 256 }

  private func setAlarm() {
    // A member that has stopped has no timers any more.
    guard member.end == nil else { return }
    let next = member.nextDeadline
    if let alarm {
      guard alarm.time != next else { return }
      loop.cancel(alarm.timer)
    }
    let wait = max(0, next.milliseconds(since: clock.now))
    let timer = loop.after(milliseconds: wait) { [weak self] in
      self?.alarm = nil
      self?.tell { _ in }
    }
    alarm = (timer, next)
  }
}

/// The result of a sync.
private struct TimedSync: Sendable {
  let error: FileError?
  /// Its duration, rounded down.
  let milliseconds: Int64

  /// Carries out a sync.
  init(_ sync: LogSync) {
    let watch = Stopwatch()
    error = sync.run()
    milliseconds = Int64(watch.seconds * 1_000)
  }
}
