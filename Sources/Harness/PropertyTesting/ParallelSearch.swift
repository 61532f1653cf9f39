internal import Synchronization
internal import SystemIO

/// Several guided searches for one law, each on a thread and with a seed of its own.
package final class ParallelSearch: Sendable {
  /// A case that breaks the law, with its number in the search of a seed.
  package typealias Find = (counterexample: Counterexample, caseNumber: Int, seed: UInt64)

  private final class Job: Sendable {
    let seed: UInt64
    let search: Mutex<GuidedSearch>

    init(_ law: Law, seed: UInt64) {
      self.seed = seed
      search = Mutex(GuidedSearch(law, seed: seed))
    }
  }

  private let jobs: [Job]
  private let hasFailed = Atomic(false)

  /// Prepares searches with consecutive seeds.
  package init(_ law: Law, firstSeed: UInt64, jobCount: Int) {
    jobs = (0..<jobCount).map { Job(law, seed: firstSeed &+ UInt64($0)) }
  }

  /// Number of cases that were tried.
  package var caseCount: Int { jobs.reduce(0) { $0 + $1.search.withLock { $0.caseCount } } }

  /// Returns the sum of what the cases have counted as an event.
  package func count(of event: String) -> Int {
    jobs.reduce(0) { $0 + $1.search.withLock { $0.counts[event] ?? 0 } }
  }

  /// Tries cases until `total` is reached, the time is over, a signal comes, or a case fails.
  ///
  /// - Returns: The failing case, shrunk for at most `shrinkSeconds`; nil if none has failed.
  package func run(upTo total: Int, seconds: Double, shrinkSeconds: Double) -> Find? {
    let end = ContinuousClock.now + .seconds(seconds)
    var first: Find?
    ThreadRunner(workerCount: jobs.count).inOrder(jobs.count) { [self] place -> Find? in
      let (job, share) = (jobs[place], total / jobs.count + (place < total % jobs.count ? 1 : 0))
      return job.search.withLock { search in
        while search.caseCount < share, .now < end, !Interruption.hasCome,
          !hasFailed.load(ordering: .relaxed)
        {
          var start: ContinuousClock.Instant?
          let found = search.tryNextCase(shrinkRuns: .max) {
            self.hasFailed.store(true, ordering: .relaxed)
            start = start ?? .now
            return Interruption.hasCome || .now - (start ?? .now) >= .seconds(shrinkSeconds)
          }
          if let found { return (found, search.caseCount - 1, job.seed) }
        }
        return nil
      }
    } consume: { found in
      first = first ?? found
      return true
    }
    return first
  }
}
