/// A kind of load, after those of etcd's `benchmark`.
package enum Workload: String, CaseIterable, Sendable {
  /// Each client puts keys.
  case put
  /// Each client reads keys, linearizably.
  case range
  /// Each client reads keys from its member alone.
  case serializable
  /// Each client sends transactions that compare a key and put it.
  case txn
  /// All clients watch one key; the next put is sent when each has the last one.
  case watch
  /// Each client renews a lease of its own.
  case lease
}

/// Settings of a load.
package struct LoadOptions: Sendable {
  /// The beginning of all keys; nothing else has it.
  package var prefix: String
  /// Number of clients, each of which waits for its answer before it asks again.
  package var clientCount = 100
  /// Number of connections that they share.
  package var connectionCount = 10
  /// Time after which no more requests are sent; nil for no limit.
  package var milliseconds: Int?
  /// Number of requests, or of events, after which no more are sent.
  package var total = Int.max
  /// Number of keys, which are used in turn.
  package var keyCount = 1_000
  /// Number of digits of a key after the prefix.
  package var keyByteCount = 8
  /// Size of a value in bytes.
  package var valueByteCount = 256
  /// Number of keys that one read returns at most.
  package var rangeKeyCount = 1
  /// Whether the keys stay in the cluster afterwards.
  package var keepsKeys = false

  /// Creates the default settings.
  package init(prefix: String) { self.prefix = prefix }
}

/// What one workload has measured.
package struct LoadResult: Sendable {
  /// The kind of load.
  package let workload: Workload
  /// The time from each successful request to its answer, or from a put to each of its events.
  package var latencies = Latencies()
  /// Time from the first request to the last answer.
  package var microseconds = 0
  /// How often each error text came.
  package var errors: [String: Int] = [:]

  /// Successful requests or events a second.
  package var rate: Int { latencies.count * 1_000_000 / max(1, microseconds) }
}
