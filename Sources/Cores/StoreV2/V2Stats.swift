internal import ByteCoding
internal import SchemaFormat

/// Number of successful and failed requests of each kind.
///
/// Reads are included, so members with the same nodes have different statistics. As in etcd, a few
/// failures count as successes: writes to a read-only path except create and set, an update of a
/// directory's value, and a compare-and-delete that finds a directory or another value.
///
/// > Source: formats.md §3.3; upstream `etcdserver/api/v2store/stats.go`, `store.go`.
package struct V2Stats: Equatable, Sendable {
  /// Successful reads.
  package var getsSuccess: UInt64 = 0
  /// Failed reads.
  package var getsFail: UInt64 = 0
  /// Successful sets.
  package var setsSuccess: UInt64 = 0
  /// Failed sets, and creates that failed because a parent is a file.
  package var setsFail: UInt64 = 0
  /// Successful deletes.
  package var deleteSuccess: UInt64 = 0
  /// Failed deletes.
  package var deleteFail: UInt64 = 0
  /// Successful updates.
  package var updateSuccess: UInt64 = 0
  /// Failed updates.
  package var updateFail: UInt64 = 0
  /// Successful creates.
  package var createSuccess: UInt64 = 0
  /// Failed creates.
  package var createFail: UInt64 = 0
  /// Successful compare-and-swaps.
  package var compareAndSwapSuccess: UInt64 = 0
  /// Failed compare-and-swaps.
  package var compareAndSwapFail: UInt64 = 0
  /// Successful compare-and-deletes.
  package var compareAndDeleteSuccess: UInt64 = 0
  /// Failed compare-and-deletes.
  package var compareAndDeleteFail: UInt64 = 0
  /// Expired nodes.
  package var expireCount: UInt64 = 0
  /// Number of watchers when a client last requested the statistics.
  package var watchers: UInt64 = 0

  /// Creates statistics that are all zero.
  package init() {}

  /// JSON name and property of each statistic, in file order.
  static var fields: [(name: String, path: WritableKeyPath<V2Stats, UInt64>)] {
    [
      ("getsSuccess", \.getsSuccess), ("getsFail", \.getsFail),
      ("setsSuccess", \.setsSuccess), ("setsFail", \.setsFail),
      ("deleteSuccess", \.deleteSuccess), ("deleteFail", \.deleteFail),
      ("updateSuccess", \.updateSuccess), ("updateFail", \.updateFail),
      ("createSuccess", \.createSuccess), ("createFail", \.createFail),
      ("compareAndSwapSuccess", \.compareAndSwapSuccess),
      ("compareAndSwapFail", \.compareAndSwapFail),
      ("compareAndDeleteSuccess", \.compareAndDeleteSuccess),
      ("compareAndDeleteFail", \.compareAndDeleteFail),
      ("expireCount", \.expireCount), ("watchers", \.watchers),
    ]
  }

  /// The statistics as JSON, as `/v2/stats/store` returns them.
  package var encoded: [UInt8] {
    var text = JSONWriter(escaping: .go)
    write(to: &text)
    return text.bytes
  }

  /// Writes the statistics.
  func write(to text: inout JSONWriter) {
    text.beginObject()
    for (name, path) in Self.fields {
      text.key(name)
      text.number(self[keyPath: path])
    }
    text.endObject()
  }
}
