internal import Applying
internal import AuthCore
internal import EtcdMessages
package import LeaseCore
internal import ProtoWire
internal import RaftCore

// Leases: only the leader lets them expire and renews them, without the log.
extension Member {
  /// Renews a lease at once, if no user must be checked and nothing must be waited for.
  ///
  /// Renewals are the most frequent request of many clusters, and this is much faster than a call
  /// with its effects.
  ///
  /// - Returns: The TTL in seconds; nil if nothing was done, and ``ClientRequest/keepAlive(_:)`` is
  ///   needed.
  package func renewAtOnce(_ lease: LeaseID) -> Int64? {
    guard end == nil, isLeader, !mayBeDeposed, !machine.auth.isEnabled,
      withNode({ $0.raft.committed }) <= machine.appliedIndex
    else { return nil }
    let renewal = RenewalID(rawValue: requestIDs.next())
    let result = Result { () throws(LeaseError) in
      try leases.lessor.renew(lease, for: renewal, now: now)
    }
    guard case .success(.renewed(let ttl)) = result else {
      leases.lessor.cancel(renewal, of: lease)
      return nil
    }
    counts.renewedLeases += 1
    return ttl
  }

  /// Renews a lease.
  ///
  /// A member that did not run for a while first makes sure that it still leads. Otherwise the lease
  /// would expire at the new leader although the client was told that it lives.
  ///
  /// > Source: features.md LS-6, LS-7, LS-16; wire.md §6; `LeaseRenew`, `ensureLeadership`.
  func keepAlive(_ lease: LeaseID, _ call: CallID) throws(ClientError) {
    try requirePrimary()
    if mayBeDeposed { return try read(.renewal(lease), call, nil) }
    let renewal = RenewalID(rawValue: requestIDs.next())
    do throws(LeaseError) {
      switch try leases.lessor.renew(lease, for: renewal, now: now) {
      case .renewed(let ttl):
        counts.renewedLeases += 1
        answer(call, .renewed(ttl: ttl))
      case .waiting: renewals.add(call, renewing: lease, as: renewal)
      case .proposed(let request):
        renewals.add(call, renewing: lease, as: renewal)
        proposeOwn(.leaseCheckpoint(request))
      }
    } catch .leaseNotFound {
      answer(call, .renewed(ttl: 0))
    } catch {
      throw .refused(.lease(error))
    }
  }

  /// Throws unless this member knows when leases expire.
  ///
  /// A new leader does once it has applied its first entry; until then there is nobody to ask.
  private func requirePrimary() throws(ClientError) {
    guard isLeader else { throw .notLeader(leader: leader) }
    guard leases.lessor.isPrimary else { throw .notLeader(leader: Message.none) }
  }

  /// Notes a pause during which this member did not run.
  ///
  /// > Source: `isActive` in `server/etcdserver/server.go`.
  func noteGap(until next: Instant) {
    let gap = next.milliseconds(since: now)
    guard gap > 3 * options.heartbeatMilliseconds, isLeader else { return }
    mayBeDeposed = true
    // The answers to the current round may be from before the pause.
    postponeRenewals()
    // A new leader would extend the leases. If this one still leads, it must not revoke them while
    // their renewals wait to be read.
    if confState.voters.count > 1, backlog.isEmpty { extendLeases(from: now, to: next) }
  }

  /// Measures how long committed entries wait, and extends the leases by a long wait.
  func followBacklog() {
    let (applied, last) = (machine.appliedIndex, unapplied.lastIndex)
    guard let start = backlog.advance(appliedIndex: applied, lastIndex: last, now: now) else {
      return
    }
    extendLeases(from: start, to: now)
  }

  /// Extends all leases by a time in which nobody could renew them, unless it was short.
  private func extendLeases(from start: Instant, to end: Instant) {
    guard let start = leaderSince.map({ max(start, $0) }),
      end.milliseconds(since: start) >= options.electionMilliseconds
    else { return }
    leases.lessor.pause(from: start, to: end)
    // A renewal may be waiting for the revocation of a lease that now lives again.
    renewAgain()
  }

  /// Tells clients that the leases they wanted to renew are revoked, or no longer this member's.
  func renewalsEnded(_ ids: [RenewalID]) {
    for id in ids {
      guard let renewal = renewals.remove(id) else { continue }
      answer(renewal.call, .failure(.notLeader(leader: leader)))
    }
  }

  func timeToLive(_ request: LeaseTimeToLiveRequest, _ call: CallID) throws(ClientError) {
    try requirePrimary()
    let lessor = leases.lessor
    let lease = LeaseID(request.id)
    answer(
      call,
      .timeToLive(
        lessor.timeToLive(of: lease, now: now),
        keys: request.keys ? lessor.keys(of: lease) : []
      )
    )
  }

  /// Answers or retries the waiting renewals of leases that were revoked or checkpointed.
  func noteLeases(of response: Applied.Response) {
    switch response {
    case .leaseGrant: counts.grantedLeases += 1
    case .leaseRevoke:
      counts.revokedLeases += 1
      let leases = leases
      revocations.noteRevoked(in: leases.lessor)
      for renewal in renewals.removeAll(where: { !leases.lessor.contains($0) }) {
        answer(renewal.call, .renewed(ttl: 0))
      }
    case .leaseCheckpoint: renewAgain()
    default: break
    }
  }

  /// Tries the waiting renewals again, after a checkpoint, an election, or an extension of leases.
  func renewAgain() {
    for renewal in renewals.removeAll() {
      do throws(ClientError) {
        try keepAlive(renewal.lease, renewal.call)
      } catch {
        answer(renewal.call, .failure(error))
      }
    }
  }

  /// Proposes to revoke leases that have expired, and checkpoints the TTLs of the others.
  ///
  /// > Source: features.md ES-5, LS-10, LS-12, LS-13; `revokeExpiredLeases`.
  func checkLeases() {
    guard isLeader else { return }
    revocations.beginCheck(allowing: leases.lessor.options.revokesPerCheck, now: now)
    revokeExpiredLeases()
    for request in leases.lessor.dueCheckpoints(now: now) {
      proposeOwn(.leaseCheckpoint(request))
    }
  }

  /// Proposes further revocations of the last check, as far as earlier ones have been applied.
  func revokeExpiredLeases() {
    guard revocations.hasRoom, isLeader, !backlog.holdsLeases(at: now) else { return }
    let deadline = now.adding(milliseconds: options.requestMilliseconds)
    let expired = revocations.next(until: deadline) { [leases, now] in
      leases.lessor.expiredLeases(now: now, countMax: $0)
    }
    for lease in expired {
      counts.expiredLeases += 1
      // The entry also deletes the keys of the lease, which needs write permission.
      proposeOwn(.leaseRevoke(.with { $0.id = lease.rawValue }), by: machine.auth.root)
    }
  }
}
