/// Rules that differ between etcd releases.
///
/// The defaults are the rules of the latest release. Logs of older releases are replayed with
/// theirs.
package struct AuthRules: Hashable, Sendable {
  /// Whether a permission needs a key and a valid range end; since 3.4.25 and 3.5.8.
  package var validatesRanges = true
  /// Whether nested transactions are checked; older releases check only the outer one.
  package var checksNestedTxns = true
  /// Whether puts in a transaction are checked as fully as other puts.
  ///
  /// Then `prev_kv` needs permission to read, and a lease needs permission to write all its keys.
  package var checksTxnPutsFully = true
  /// Whether using or revoking a lease needs write permission for all its keys; since 3.3.
  package var checksLeaseKeys = true
  /// Whether permission checks treat the range end 0 (`--from-key`) as unbounded; since 3.2.
  package var knowsOpenRanges = true
  /// Whether auth protects `root` from deletion, and deleting a role revokes it; since 3.2.
  package var guardsDeletions = true
  /// Whether role `root` may use a lease with keys at any auth revision; since 3.4.27 and 3.5.10.
  package var exemptsRootFromLeaseKeys = true
  /// Whether a user without a password gets one by a change of the password; 3.4 only.
  package var changesMissingPassword = false
  /// Whether an inverted range (end ≤ key) is denied if a permission lies between end and key.
  ///
  /// All releases do either: the shape of their interval tree decides whether the search gets past
  /// that permission.
  package var missesInvertedRanges = false
  /// Whether a user whose name begins with the byte 0xff keeps a role that is deleted.
  package var overlooksLastNames = false
  /// Whether the request `AuthStatus` needs role `root`, until 3.6.
  package var statusNeedsAdmin = false
  /// Lifetime of a simple token after its last use, in nanoseconds.
  package var tokenTTL: Int64 = 300_000_000_000

  /// Creates the rules of the latest release.
  package init() {}

  /// Creates the rules of the latest release with some changes.
  package init(_ change: (inout AuthRules) -> Void) {
    self.init()
    change(&self)
  }
}
