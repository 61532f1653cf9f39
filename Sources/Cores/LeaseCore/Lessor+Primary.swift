package import EtcdMessages
internal import ProtoWire

extension Lessor {
  // MARK: - Roles

  /// Makes this lessor the primary, and sets the expiry of every lease from its last checkpoint.
  ///
  /// Leases that would expire at the same time are spread: at most three quarters of
  /// ``LeaseOptions/revokeRate`` expire in each second, so that there is capacity for other leases.
  /// Every TTL is extended, usually by an election timeout, because clients could not renew while
  /// there was no leader. Returns the pending renewals, which the caller must retry.
  ///
  /// - Complexity: O(*n* log *n*)
  ///
  /// > Source: upstream `server/lease/lessor.go`, `Promote`.
  package mutating func promote(extendMilliseconds: Int64, now: Instant) -> [RenewalID] {
    let waiting = takeWaiting()
    isPrimary = true
    for id in records.keys.sorted() {
      refresh(id, extend: extendMilliseconds, now: now)
      scheduleCheckpoint(id, now: now)
    }
    if records.count >= options.revokeRate { spread(now: now) }
    return waiting
  }

  /// Delays the expiry of all living leases by a pause in which nobody could renew them.
  ///
  /// A lease that ``expiredLeases(now:countMax:)`` has returned stays expired, because its
  /// revocation may be in the log.
  ///
  /// - Complexity: O(*n* log *n*)
  package mutating func pause(from start: Instant, to end: Instant) {
    for id in records.keys.sorted() {
      guard let expiry = records[id]?.expiry, expiry > start, deadlines.time(of: id) == expiry
      else { continue }
      setExpiry(of: id, to: expiry.adding(milliseconds: end.milliseconds(since: start)))
    }
  }

  /// Stops being the primary: leases no longer expire on this member.
  ///
  /// Returns the pending renewals, which get the error `notPrimary`.
  package mutating func demote() -> [RenewalID] {
    let waiting = takeWaiting()
    isPrimary = false
    for id in records.keys.sorted() { records[id]?.expiry = nil }
    deadlines.removeAll()
    scheduled.removeAll()
    return waiting
  }

  private mutating func takeWaiting() -> [RenewalID] {
    var waiting: [RenewalID] = []
    for id in records.keys.sorted() where records[id]?.waiting.isEmpty == false {
      waiting += records[id]?.waiting ?? []
      records[id]?.waiting = []
    }
    return waiting
  }

  /// Delays leases that would expire too close together.
  ///
  /// In each window of about a second, every lease above the target rate is delayed a fraction of a
  /// second more than the one before.
  private mutating func spread(now: Instant) {
    let target = Int64(max(3 * options.revokeRate / 4, 1))
    let ordered = leases
    guard let first = ordered.first, var base = records[first]?.expiry else { return }
    var end = base.adding(seconds: 1)
    var expiring: Int64 = 0
    for id in ordered {
      guard let expiry = records[id]?.expiry else { continue }
      if expiry > end {
        base = expiry
        end = base.adding(seconds: 1)
        expiring = 1
        continue
      }
      expiring += 1
      guard expiring > target else { continue }
      let delay = 1_000 * expiring / target - expiry.milliseconds(since: base)
      end = base.adding(milliseconds: delay)
      setExpiry(of: id, to: expiry.adding(milliseconds: delay))
      scheduleCheckpoint(id, now: now)
    }
  }

  /// Resets the expiry of a lease to its remaining or full TTL.
  mutating func refresh(_ id: LeaseID, extend milliseconds: Int64, now: Instant) {
    guard let record = records[id] else { return }
    setExpiry(of: id, to: now.adding(milliseconds: milliseconds).adding(seconds: record.life))
  }

  private mutating func setExpiry(of id: LeaseID, to expiry: Instant) {
    records[id]?.expiry = expiry
    deadlines.update(id, to: expiry)
  }

  // MARK: - Expiry and checkpoints

  /// Returns expired leases, which the log must revoke; empty unless this is the primary.
  ///
  /// A lease that still exists after ``LeaseOptions/retryMilliseconds`` is returned again. The
  /// caller should check every ``LeaseOptions/checkMilliseconds``, for at most
  /// ``LeaseOptions/revokesPerCheck`` leases.
  ///
  /// - Complexity: O(*m* log *n*) for *m* expired leases
  package mutating func expiredLeases(now: Instant, countMax: Int) -> [LeaseID] {
    guard isPrimary else { return [] }
    var expired: [LeaseID] = []
    while expired.count < countMax, let next = deadlines.first, next.time <= now {
      deadlines.remove(next.id)
      expired.append(next.id)
    }
    for id in expired {
      deadlines.update(id, to: now.adding(milliseconds: options.retryMilliseconds))
    }
    return expired
  }

  /// Returns proposals for the checkpoints that are due; empty unless this is the primary.
  ///
  /// Each proposal has at most ``LeaseOptions/checkpointBatchCountMax`` checkpoints.
  ///
  /// - Complexity: O(*m* log *n*) for *m* checkpoints
  ///
  /// > Source: features.md LS-13; upstream `server/lease/lessor.go`, `checkpointScheduledLeases`,
  /// > `findDueScheduledCheckpoints`.
  package mutating func dueCheckpoints(now: Instant) -> [LeaseCheckpointRequest] {
    guard isPrimary, options.checkpoints else { return [] }
    var requests: [LeaseCheckpointRequest] = []
    while requests.count < options.checkpointBatchesPerCheck {
      let batch = nextCheckpoints(now: now)
      if !batch.isEmpty { requests.append(.with { $0.checkpoints = batch }) }
      if batch.count < options.checkpointBatchCountMax { break }
    }
    return requests
  }

  private mutating func nextCheckpoints(now: Instant) -> [LeaseCheckpoint] {
    var batch: [LeaseCheckpoint] = []
    while batch.count < options.checkpointBatchCountMax,
      let next = scheduled.first, next.time <= now
    {
      scheduled.remove(next.id)
      guard let record = records[next.id], let expiry = record.expiry, now < expiry else {
        continue
      }
      let milliseconds = expiry.milliseconds(since: now)
      let isWhole = milliseconds % 1_000 == 0
      let remaining = milliseconds / 1_000 + (isWhole ? 0 : 1)
      guard remaining < record.ttl else { continue }
      batch.append(
        .with {
          $0.id = next.id.rawValue
          $0.remainingTTL = remaining
        }
      )
    }
    return batch
  }

  /// Schedules the next checkpoint of a lease, unless it expires before that.
  mutating func scheduleCheckpoint(_ id: LeaseID, now: Instant) {
    guard options.checkpoints, let record = records[id],
      record.life > options.checkpointInterval
    else { return }
    scheduled.update(id, to: now.adding(seconds: options.checkpointInterval))
  }
}
