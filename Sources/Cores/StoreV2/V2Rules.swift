/// Limits of the v2 store, with etcd's values as defaults.
package struct V2Rules: Sendable {
  /// Maximum number of events in the history.
  package var historyCapacity = 1000
  /// Maximum number of pending events of a watcher before it is removed.
  package var watcherCapacity = 100
  /// Whether an update can change the TTL of a directory; every release 3.5 refuses that.
  package var updatesDirectories = true
  /// Server's time zone, in minutes east of UTC; saved expirations use it.
  package var zoneMinutes: Int64 = 0

  /// Creates rules with etcd's values.
  package init() {}

  /// Creates rules with some values changed.
  package init(_ change: (inout V2Rules) -> Void) {
    self.init()
    change(&self)
  }
}
