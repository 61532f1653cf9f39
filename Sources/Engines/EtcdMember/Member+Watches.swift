internal import Applying
internal import AuthCore
internal import BackendStore
package import EtcdMessages
internal import KeyIndexing
internal import LeaseCore
internal import MVCCStore
package import WatchCore

// Watches: streams of a client, each with any number of watchers.
//
// > Source: features.md §10; wire.md §5.
extension Member {
  /// Opens a stream.
  package func openWatchStream() -> StreamID { watches.openStream() }

  /// Closes a stream and cancels its watchers.
  package func closeWatchStream(_ stream: StreamID) {
    watches.closeStream(stream)
    postponedStreams.close(stream)
  }

  /// Handles a request on a stream: create, cancel or progress.
  ///
  /// With authentication on, a watcher is created only if its user may read all its keys. That is
  /// not checked again later.
  ///
  /// - Parameters:
  ///   - request: The request.
  ///   - stream: The stream on which it came.
  ///   - credentials: Who has opened the stream.
  package func handle(
    _ request: WatchRequest,
    on stream: StreamID,
    _ credentials: Credentials = .none
  ) {
    handle { () throws(MemberError) in
      if case .create(let create) = request.request, let error = refusal(of: create, credentials) {
        watches.refuse(error.watchText, on: stream)
      } else {
        watches.handle(request, on: stream)
      }
      // Many requests in a row share the next pass.
      guard case .create(let create) = request.request, create.startRevision != 0 else { return }
      if !watches.isCatchingUp { try timerWentOff(.watchers) }
    }
  }

  /// Why a user may not watch; nil if it is allowed.
  ///
  /// > Source: wire.md §5, Auth; `server/etcdserver/api/v3rpc/watch.go`, `isWatchPermitted`, in etcd.
  ///
  /// > Deviation: In releases before 3.6.13, a watch without end needs permission for its first key only.
  private func refusal(of request: WatchCreateRequest, _ credentials: Credentials) -> AuthError? {
    guard machine.auth.isEnabled else { return nil }
    do throws(AuthError) {
      let user = try identify(credentials) ?? .anonymous
      let (key, end) = (request.key.isEmpty ? [0] : request.key, request.rangeEnd)
      try machine.auth.checkRead(user, key: key, rangeEnd: end)
      return nil
    } catch {
      return error
    }
  }

  /// Returns the streams that have had a response to send since the last call.
  ///
  /// Call this after each event, and then ``nextWatchResponse(on:)`` for each of them until there is
  /// none. Keep their order, so that a stream that has waited for a reader gets its turn.
  package func takeReadyWatchStreams() -> [StreamID] {
    postponedStreams.takeResumed(before: watches.takeReadyStreams())
  }

  /// Removes and returns the next response of a stream, in its fragments; nil if there is none now.
  package func nextWatchResponse(on stream: StreamID) -> [WatchResponse]? {
    guard end == nil else { return nil }
    if postponedStreams.hasReader(stream) { return postponedStreams.takeResponse(of: stream) }
    do throws(MemberError) {
      repeat {
        guard try !postponeResponse(on: stream) else { return nil }
        do throws(KVError) {
          if let next = try watches.next(from: stream, header: header, store.view) { return next }
        } catch {
          throw .store(error)
        }
      } while watches.moveVictims(on: stream) > 0
      if watches.isCatchingUp { timers.run(.watchers, while: true, now) }
    } catch {
      stop(after: error)
    }
    return nil
  }

  /// Whether the next response of a stream waits for another thread; later ones queue up behind it.
  package func isPostponed(_ stream: StreamID) -> Bool { postponedStreams.contains(stream) }

  /// Postpones the next response of a stream if it is large or needs a busy store; else false.
  private func postponeResponse(on stream: StreamID) throws(MemberError) -> Bool {
    let count = watches.unpreparedEventCount(on: stream)
    guard count > 0, isStoreBusy || count > options.foregroundRowCountMax else {
      postponedStreams.stopWaiting(stream)
      return false
    }
    guard !isStoreBusy, readers.admitsStream,
      let (response, delivery) = watches.take(from: stream, header: header)
    else {
      postponedStreams.wait(stream)
      return true
    }
    let addPreviousPairs = delivery.prevKV ? store.planPreviousPairs(of: response.events) : nil
    let byteCountMax = options.watch.fragmentByteCount
    let read = PlannedRead<[WatchResponse]>.unfinished { rows throws(KVError) in
      var response = response
      if let addPreviousPairs { response.events = try addPreviousPairs(rows) }
      return delivery.allowsFragments ? response.fragments(byteCountMax: byteCountMax) : [response]
    }
    postponedStreams.readerBegan(for: stream)
    try finish(read) { member, fragments in
      member.postponedStreams.readerEnded(for: stream, with: fragments)
      member.watches.markReady(stream)
    }
    return true
  }

  /// Sends unsynced watchers the events that they have missed.
  func syncWatchers() throws(MemberError) {
    try withState { () throws(ApplyError) in
      do throws(KVError) { try watches.syncWatchers(store.view) } catch {
        throw .store(error)
      }
    }
  }

  /// Counts the keys of a new store, and tells the watchers of each change from now on.
  func followChanges() {
    firstKeyCount = store.index.countRevisions(.all, at: revision)
    store.onChange = { [unowned self] revision, events in
      watches.notify(revision: revision, events: events)
    }
  }
}

extension AuthError {
  /// Reason for which a watch is canceled; clients take the error code from it.
  ///
  /// > Source: wire.md §2, Watch cancel_reason.
  fileprivate var watchText: String {
    let code =
      switch self {
      case .invalidAuthToken: "Unauthenticated"
      case .userEmpty, .authOldRevision: "InvalidArgument"
      case _: "PermissionDenied"
      }
    let error = code == "PermissionDenied" ? .permissionDenied : self
    return "rpc error: code = \(code) desc = \(error.clientText)"
  }
}
