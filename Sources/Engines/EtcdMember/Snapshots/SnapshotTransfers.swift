internal import BackendStore
internal import LeaseCore

/// The snapshots of the database that are being read, for members and for clients.
struct SnapshotTransfers {
  private struct Transfer {
    let snapshot: BackendSnapshot
    let start: Instant
    /// When it was last reported as slow; at first its start.
    var lastReport: Instant

    /// Time between two reports: that of a transfer at 100 MiB/s, but at least 30 s.
    var reportMilliseconds: Int64 { max(30_000, Int64(snapshot.byteCount >> 20) * 10) }
  }

  private var transfers: [Transfer] = []
  /// Snapshots that are on their way to a member.
  private var sentCount = 0
  /// Until when the log is kept for the member that has received the last snapshot.
  private var logHoldEnd = Instant(milliseconds: .min)

  /// Number of snapshots that may be on their way.
  ///
  /// > Source: `maxInFlightMsgSnap`.
  private static let sentCountMax = 16

  /// Number of snapshots that are not ended.
  var openCount: Int { transfers.count { !$0.snapshot.isEnded } }
  /// Whether a further snapshot may be sent to a member.
  var maySend: Bool { sentCount < Self.sentCountMax }

  /// Whether the log must be kept, because the receiver of a snapshot needs the entries after it.
  func holdsLog(at now: Instant) -> Bool { sentCount > 0 || now < logHoldEnd }

  /// Begins a snapshot of the database, and notes when.
  mutating func begin(from backend: Backend, now: Instant) throws(MemberError) -> BackendSnapshot {
    let snapshot = try Result(catching: backend.beginSnapshot).mapError(MemberError.backend).get()
    transfers.append(Transfer(snapshot: snapshot, start: now, lastReport: now))
    return snapshot
  }

  /// Notes that a snapshot is on its way to a member.
  mutating func sendingBegan() { sentCount += 1 }

  /// Notes that a snapshot has arrived or is lost; if it has arrived, the log is kept until a time.
  mutating func sendingEnded(holdingLogUntil end: Instant?) {
    sentCount = max(0, sentCount - 1)
    if let end { logHoldEnd = end }
  }

  /// Stops counting the snapshots that are on their way, because the member leads no more.
  mutating func abandonSending() { sentCount = 0 }

  /// Returns reports of snapshots that stay open for long, because the database grows meanwhile.
  ///
  /// > Source: features.md SNAP-8.
  mutating func dueReports(at now: Instant) -> [MemberEvent] {
    transfers.removeAll(where: \.snapshot.isEnded)
    var reports: [MemberEvent] = []
    for (position, transfer) in transfers.enumerated()
    where now.milliseconds(since: transfer.lastReport) >= transfer.reportMilliseconds {
      transfers[position].lastReport = now
      let time = now.milliseconds(since: transfer.start)
      reports.append(.slowTransfer(byteCount: transfer.snapshot.byteCount, milliseconds: time))
    }
    return reports
  }
}
