internal import LeaseCore

/// Clients that wait to renew a lease that has expired or has a checkpoint.
struct WaitingRenewals {
  /// A client and its lease.
  struct Renewal {
    let call: CallID
    let lease: LeaseID
  }

  private var renewals: [RenewalID: Renewal] = [:]

  /// Adds a client under the id by which the lessor knows its renewal.
  mutating func add(_ call: CallID, renewing lease: LeaseID, as id: RenewalID) {
    renewals[id] = Renewal(call: call, lease: lease)
  }

  /// Removes and returns a renewal; nil if it waits no more.
  mutating func remove(_ id: RenewalID) -> Renewal? { renewals.removeValue(forKey: id) }

  /// Removes and returns the renewals of all leases, or of some, in the order of their ids.
  mutating func removeAll(where isRemoved: (LeaseID) -> Bool = { _ in true }) -> [Renewal] {
    let removed = renewals.filter { isRemoved($0.value.lease) }
    for id in removed.keys { renewals[id] = nil }
    return removed.sorted { $0.key.rawValue < $1.key.rawValue }.map(\.value)
  }
}
