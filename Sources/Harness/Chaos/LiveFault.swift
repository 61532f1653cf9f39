/// A kind of fault that can strike real servers, by its name in a report.
package enum LiveFault: String, CaseIterable, Sendable {
  /// A process is killed; the operating system still has what was not synced.
  case kill
  /// A process is killed, and its disk loses what was not synced.
  case powerCut = "power cut"
  /// A disk has no free space for a while.
  case fullDisk = "full disk"
  /// A process is asked to stop.
  case restart
  /// A process does not run for a while.
  case pause
  /// Links between members fail.
  case partition
  /// A member is removed, and added again with an empty directory.
  case replacement
  /// A kill, power cut or pause is set off by a write, sync, rename or message of the server.
  case aimedFault = "aimed fault"
  /// One call to the disk waits, while the member does other work.
  case stall
  /// The syncs and renames of a file take long.
  case slowDisk = "slow disk"
  /// Bytes from one member to another arrive late.
  case slowLink = "slow link"
  /// A client does not read its watches for a while.
  case slowWatcher = "slow watcher"
}
