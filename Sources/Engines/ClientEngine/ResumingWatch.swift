package import EtcdMessages
package import GRPCFormat
internal import ProtoWire
internal import WatchCore

/// What a watch reports.
package enum WatchOutcome: Equatable, Sendable {
  /// A server has accepted the watch; comes once, before any events.
  case created(ResponseHeader)
  /// All events of one or more revisions.
  case events([Event], ResponseHeader)
  /// All events up to the header's revision were reported.
  case progress(ResponseHeader)
  /// Events may be missing, because history is compacted at this revision. Nothing follows.
  case compacted(Int64)
  /// A server has refused the watch. Nothing follows.
  case failed(RPCError)
}

extension ClientCore {
  /// Watches keys, and resumes at any endpoint without a gap or a repeated event.
  package func watch(
    _ request: WatchCreateRequest,
    as caller: CallOptions.Caller = .client,
    _ receive: @escaping (WatchOutcome) -> Void
  ) -> any Pausable {
    ResumingWatch(self, request, caller, receive)
  }
}

/// A watch on a stream of its own, so that a slow reader holds up no other watch.
///
/// > Source: features.md CL-8; wire.md §5.
private final class ResumingWatch: Pausable {
  private let client: ClientCore
  private let request: WatchCreateRequest
  private let caller: CallOptions.Caller
  private var receive: ((WatchOutcome) -> Void)?
  private var attempt: Attempt?
  private var timer: (any Cancellable)?
  private var backoff = Backoff()
  private var isPaused = false
  private var hasNewToken = false
  private var isCreated = false
  private var cursor: WatchCursor
  /// The beginning of a response that comes in fragments.
  private var fragments: (events: [Event], byteCount: Int) = ([], 0)

  init(
    _ client: ClientCore,
    _ request: WatchCreateRequest,
    _ caller: CallOptions.Caller,
    _ receive: @escaping (WatchOutcome) -> Void
  ) {
    (self.client, self.caller, self.receive) = (client, caller, receive)
    self.request = client.options.namespace.entering(request)
    cursor = WatchCursor(startRevision: request.startRevision)
    open()
  }

  func cancel() {
    receive = nil
    attempt.take()?.cancel()
    timer.take()?.cancel()
  }

  func setPaused(_ isPaused: Bool) {
    self.isPaused = isPaused
    attempt?.setPaused(isPaused)
  }

  private func open() {
    var create = request
    // Progress keeps a quiet watch ahead of compactions.
    (create.progressNotify, create.fragment) = (true, true)
    // Many releases silently lose the deletions of the compacted revision (etcd#18089). If
    // the watch resumes one revision early, they report the compaction instead.
    if cursor.nextRevision > max(1, request.startRevision) {
      create.startRevision = cursor.nextRevision - 1
    }
    fragments = ([], 0)
    // A member that is cut off from the leader ends the stream, and another one takes over.
    let options = CallOptions(.unlimited, as: caller, requiresLeader: true)
    attempt = client.open(RPCMethod.watchPath, options) { self.handle($0) }
    attempt?.send(WatchRequest.with { $0.request = .create(create) }.encoded(as: .google))
    attempt?.setPaused(isPaused)
  }

  private func reopen() {
    attempt.take()?.cancel()
    timer = client.network.after(milliseconds: backoff.next(at: client.network.now)) { self.open() }
  }

  private func handle(_ outcome: Attempt.Outcome) {
    switch outcome {
    case .message(let bytes):
      fragments.byteCount += bytes.count
      let limit = client.options.responseByteCountMax
      guard fragments.byteCount <= limit else {
        return end(.failed(.tooLarge(byteCount: fragments.byteCount, byteCountMax: limit)))
      }
      do throws(CallFailure) {
        handle(client.options.namespace.leaving(try WatchResponse(response: bytes)))
      } catch {
        end(.failed(error.error))
      }
    case .ended(let failure?) where !failure.isTemporary && failure.error.code != .canceled:
      refused(failure.error)
    case .ended: reopen()
    }
  }

  private func handle(_ response: WatchResponse) {
    if response.compactRevision > 0 { return end(.compacted(response.compactRevision)) }
    if response.canceled { return refused(RPCError(reason: response.cancelReason)) }
    fragments.events += response.events
    if response.fragment { return }
    let (header, events) = (response.header ?? ResponseHeader(), fragments.events)
    fragments = ([], 0)
    let next = cursor.nextRevision
    cursor.receive(
      .with { ($0.header, $0.created, $0.events) = (header, response.created, events) }
    )
    if response.created { created(header) }
    let new = events.filter { $0.kv?.modRevision ?? 0 >= next }
    if !new.isEmpty { return receive?(.events(new, header)) ?? () }
    // A member that lags behind reports a revision that the watch has passed.
    if request.progressNotify, events.isEmpty, !response.created, header.revision &+ 1 >= next {
      receive?(.progress(header))
    }
  }

  private func created(_ header: ResponseHeader) {
    (backoff, hasNewToken) = (Backoff(), false)
    guard !isCreated else { return }
    isCreated = true
    receive?(.created(header))
  }

  /// Tries once more with a new token; older releases report an expired one as a lack of permission.
  private func refused(_ error: RPCError) {
    guard !hasNewToken, attempt?.discardToken() == true else { return end(.failed(error)) }
    hasNewToken = true
    reopen()
  }

  private func end(_ news: WatchOutcome) {
    let last = receive
    cancel()
    last?(news)
  }
}
