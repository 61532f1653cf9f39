internal import ClientEngine
internal import EtcdMessages
internal import ProtoWire

/// Answers all clients that renew a lease at about the same time with one renewal at the cluster.
///
/// > Source: features.md GP-12.
/// >
/// > Deviation: etcd's proxy renews a lease by itself for a whole TTL after the last request. Here
/// > only requests cause renewals, so the lease of a dead client expires on time.
final class SharedRenewals {
  typealias Done = (Result<LeaseKeepAliveResponse, CallFailure>) -> Void

  private struct Subject: Hashable {
    let lease: Int64
    let caller: CallOptions.Caller
  }

  /// Time between two renewals of a lease, in which requests are collected.
  private static let pauseMilliseconds: Int64 = 100
  /// Number of unanswered requests at which a client must wait.
  private static let unansweredCountMax = 1_024

  private let client: ClientCore
  /// For each lease that is being renewed or was just renewed, who waits for the next renewal.
  private var waiting: [Subject: [Done]] = [:]

  init(_ client: ClientCore) { self.client = client }

  /// Answers the keep-alive stream of a client.
  func serve(_ call: ProxiedCall) {
    var (unansweredCount, isLast) = (0, false)
    func update() {
      if isLast, unansweredCount == 0 { return call.end(nil) }
      call.setReading(unansweredCount < Self.unansweredCountMax && !call.isCongested)
    }
    call.onDrained = update
    call.onLastRequest = {
      isLast = true
      update()
    }
    call.receive { [self] (request: LeaseKeepAliveRequest) in
      unansweredCount += 1
      renew(request.id, as: call.options.caller) { result in
        guard case .success(let response) = result else { return call.end(with: result) }
        unansweredCount -= 1
        call.send(response)
        update()
      }
      update()
    }
  }

  /// Calls `done` with the result of a renewal that is sent now or later, never earlier.
  func renew(_ lease: Int64, as caller: CallOptions.Caller, _ done: @escaping Done) {
    let subject = Subject(lease: lease, caller: caller)
    let isIdle = waiting[subject] == nil
    waiting[subject, default: []].append(done)
    if isIdle { renew(subject) }
  }

  private func renew(_ subject: Subject) {
    guard let batch = waiting.removeValue(forKey: subject), !batch.isEmpty else { return }
    waiting[subject] = []
    send(subject, for: batch, timeout: 1_000)
  }

  /// A member that hangs must not use up the TTL, so the first attempts are short.
  private func send(_ subject: Subject, for batch: [Done], timeout: Int64) {
    let options = CallOptions(.milliseconds(timeout), as: subject.caller)
    client.call(LeaseKeepAliveRequest.with { $0.id = subject.lease }, options) { [self] result in
      if case .failure(let failure) = result, failure.isTemporary, timeout < 4_000 {
        return send(subject, for: batch, timeout: 2 * timeout)
      }
      for done in batch { done(result) }
      _ = client.network.after(milliseconds: Self.pauseMilliseconds) { self.renew(subject) }
    }
  }
}
