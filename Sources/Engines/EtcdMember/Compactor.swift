internal import LeaseCore

/// Decides when the leader compacts, and to which revision.
///
/// The periodic compactor notes the revision at regular intervals, also while another member leads,
/// and compacts to the one that was current a period ago.
///
/// > Source: features.md CMP-7, CMP-8, CMP-10; `server/etcdserver/api/v3compactor`, in etcd.
struct Compactor {
  private let mode: MemberOptions.AutoCompaction
  private var samples: [Int64] = []
  private var nextSample: Instant
  private var isPaused = true
  /// Revision of the last compaction that was proposed.
  private var last: Int64 = 0
  /// Number of samples until the next periodic compaction.
  private var samplesLeft: Int64 = 0

  init(_ mode: MemberOptions.AutoCompaction, _ now: Instant) {
    self.mode = mode
    nextSample = now
  }

  /// Stops compacting, because another member leads.
  mutating func pause() { isPaused = true }

  /// Compacts from now on.
  mutating func resume(_ now: Instant) { isPaused = false }

  /// Decides whether to compact now.
  ///
  /// - Parameters:
  ///   - revision: The current revision.
  ///   - compacted: The compact revision, which shows whether the last proposal was applied.
  ///   - now: The current time.
  /// - Returns: The revision to compact to; nil if there is nothing to do now.
  mutating func next(_ revision: Int64, compacted: Int64, _ now: Instant) -> Int64? {
    let wanted: Int64?
    switch mode {
    case .off: return nil
    case .revision(let count):
      guard now >= nextSample else { return nil }
      nextSample = now.adding(milliseconds: Self.revisionMilliseconds)
      wanted = revision - count
    case .periodic(let period):
      guard now >= nextSample else { return nil }
      let interval = max(min(period, Self.periodMillisecondsMax) / Self.samplesPerInterval, 1)
      nextSample = now.adding(milliseconds: interval)
      samples.append(revision)
      let count = Int(clamping: period / interval)
      if samples.count > count + 1 { samples.removeFirst(samples.count - count - 1) }
      samplesLeft -= 1
      wanted = samples.count > count && (samplesLeft <= 0 || compacted < last) ? samples[0] : nil
    }
    guard !isPaused, let wanted, wanted > max(0, compacted) else { return nil }
    (last, samplesLeft) = (wanted, Self.samplesPerInterval)
    return wanted
  }

  /// Time between two compactions that keep a number of revisions.
  private static var revisionMilliseconds: Int64 { 300_000 }
  /// Longest time between two periodic compactions.
  private static var periodMillisecondsMax: Int64 { 3_600_000 }
  /// Number of samples in that time.
  private static var samplesPerInterval: Int64 { 10 }
}
