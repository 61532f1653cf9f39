import Applying
import BackendStore
import BoltStore
import ByteCoding
import ClusterState
import Environment
import EtcdMessages
import MVCCStore
import PropertyTesting
import SchemaFormat
import StoreV2

/// Settings for batching and compaction, which must have no visible effect.
struct ApplySettings: CustomStringConvertible {
  var batchLimit = 10_000
  var deletionPolicy = DeletionPolicy.buffered
  var isAnswered = true
  /// Entries that touch more keys than this are applied as a `SlowEntry`; nil for none.
  var slowKeyCount: Int?

  init() {}

  /// Draws random settings.
  init(_ choices: Choices) {
    batchLimit = choices.element(of: [10_000, 1, 2, 5])
    deletionPolicy = choices.element(of: [.buffered, .committed])
    isAnswered = choices.bool()
    slowKeyCount = choices.element(of: [nil, 0, 1])
  }

  var description: String {
    "batches of \(batchLimit), deletions \(deletionPolicy), answers \(isAnswered)"
      + (slowKeyCount.map { ", in steps from \($0 + 1) keys" } ?? "")
  }
}

/// The part of a state machine on which all members must agree.
struct ApplySummary: Equatable, CustomStringConvertible {
  var revision: Int64
  var compactRevision: Int64
  var hashKV: UInt32
  /// Rows of all buckets except `key` and `meta`.
  var buckets: [String: [BackendStore.Row]] = [:]
  /// What is in memory, and must come back from the rows at a start.
  var memory: String

  init(_ machine: StateMachine) throws {
    revision = machine.revision
    compactRevision = machine.compactRevision
    let cluster = machine.cluster
    memory =
      "members \(cluster.members.map(\.id)), removed \(cluster.removed.sorted()), "
      + "\(machine.leaseCount) leases, \(machine.alarms.alarms.count) alarms, "
      + "auth revision \(machine.authRevision ?? 0)"
    // Without any key, upstream's HashKV includes old rows that the compaction has not reached yet,
    // so members differ for a while. HashKVScope keeps this behavior.
    let isEmpty = try machine.store.view.range(.all).count == 0
    hashKV = isEmpty ? 0 : try machine.hashKV()
    for bucket in EtcdBucket.allCases where bucket != .key && bucket != .meta {
      buckets[bucket.rawValue] = try machine.backend.rows(in: bucket)
    }
  }

  var description: String {
    let rows = buckets.keys.sorted().flatMap { name in
      (buckets[name] ?? []).map { "\(name) \(printable($0.key)) = \(printable($0.value))" }
    }
    let state = "revision \(revision), compacted at \(compactRevision), hash \(hashKV)"
    return ([state, memory] + rows).joined(separator: "; ")
  }
}

/// A state machine on a disk in memory that may lose power.
final class ApplyMember {
  let rules: ApplyRules
  let settings: ApplySettings
  private(set) var files = InMemoryFileSystem()
  private(set) var machine: StateMachine

  private let quota: Quota?

  init(_ rules: ApplyRules, _ settings: ApplySettings, quota: Quota? = nil) throws {
    self.rules = rules
    self.settings = settings
    self.quota = quota
    machine = try Self.start(files, rules, settings, quota)
  }

  private static func start(
    _ files: InMemoryFileSystem,
    _ rules: ApplyRules,
    _ settings: ApplySettings,
    _ quota: Quota?,
    _ snapshot: (store: V2LiveStore, index: UInt64)? = nil
  ) throws -> StateMachine {
    var options = ApplyOptions()
    options.quota = quota
    options.snapshot = snapshot
    options.rules = rules
    options.memberID = 1
    options.backend = BackendOptions {
      $0.batchLimit = settings.batchLimit
      $0.deletionPolicy = settings.deletionPolicy
      $0.storage.pageByteCount = 512
      $0.storage.growthByteCount = 1 << 13
    }
    return try StateMachine(in: files, path: "db", options)
  }

  /// Applies an entry.
  func apply(_ entry: MadeEntry) throws -> Applied {
    let before = machine.progress
    let applied: Applied
    if let count = settings.slowKeyCount,
      let slow = machine.slowEntry(try entry.view, entry.data.rawSpan, keyCountMax: count)
    {
      guard entry.index > index else { throw Falsified("entry \(entry.index) is applied twice") }
      applied = try machine.apply(slow, isAnswered: settings.isAnswered)
      machine.finish(slow)
    } else {
      applied = try machine.apply(entry.view, entry.data.rawSpan, isAnswered: settings.isAnswered)
    }
    try machine.checkStep(from: before)
    try machine.checkInvariants()
    return applied
  }

  /// Consistent index: the last entry that counts as applied.
  var index: UInt64 { machine.consistentIndex.position.index }

  /// Restarts the member with the data that survives a power failure.
  func crash(
    from snapshot: (store: V2LiveStore, index: UInt64)? = nil,
    _ answer: CrashChoice.Answer
  ) throws {
    let crashed = files.crashed(answer)
    abandon()
    files = crashed
    machine = try Self.start(files, rules, settings, quota, snapshot)
  }

  /// Returns what a start would find after a kill right now, with its consistent index.
  func stateOnDisk() throws -> (index: UInt64, summary: ApplySummary) {
    let disk = files.afterKill()
    disk.cancelFaults()
    let found = try Self.start(disk, rules, settings, quota)
    let state = (found.consistentIndex.position.index, try ApplySummary(found))
    try found.close()
    return state
  }

  deinit { abandon() }

  /// Closes the machine, which breaks the reference cycle between database and transactions.
  ///
  /// Errors are ignored, because its files are no longer used.
  private func abandon() { _ = Result { try machine.close() } }
}
