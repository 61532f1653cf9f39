internal import Applying
internal import Environment
internal import EtcdMember
internal import EtcdMessages
internal import LeaseCore
internal import MVCCStore
internal import PropertyTesting
internal import RaftCore

/// What a member has told others, and must therefore know after any crash.
struct Promises {
  /// The highest term in which it has voted or confirmed entries, and the last such entry.
  private var confirmed: (term: UInt64, index: UInt64) = (0, 0)
  /// Its last vote.
  private var vote: (term: UInt64, candidate: UInt64) = (0, 0)
  /// Revision of the last physical compaction that it has answered.
  private var compacted: Int64?
  /// Whether the next call of `check` simulates a power failure.
  private var isDue = false
  private let dice: Dice

  init(_ dice: Dice) { self.dice = dice }

  /// Notes what a member does.
  mutating func note(_ effect: MemberEffect) {
    switch effect {
    case .send(let message) where !message.reject:
      guard [.appResp, .voteResp, .vote].contains(message.type) else { return }
      if message.type == .appResp {
        if (message.term, message.index) > confirmed { confirmed = (message.term, message.index) }
      } else {
        vote = (message.term, message.type == .vote ? message.from : message.to)
      }
      sample(oneIn: message.type == .appResp ? 300 : 8)
    case .happened(.restoreBegan), .happened(.restoreEnded): sample(oneIn: 3)
    case .happened(.defragmentationEnded): sample(oneIn: 4)
    case .happened(.snapshotSaved), .happened(.purged): sample(oneIn: 30)
    default: break
    }
  }

  /// Notes that it has answered a physical compaction.
  mutating func noteCompaction(at revision: Int64) {
    compacted = revision
    sample(oneIn: 3)
  }

  private mutating func sample(oneIn count: Int) { isDue = isDue || dice.oneIn(count) }

  /// After sampled events, starts a copy of the member on its synced data alone, and checks it.
  ///
  /// A later crash could miss a forgotten sync, because other syncs cover the same data by then.
  mutating func check(on files: InMemoryFileSystem, _ options: MemberOptions, now: Instant) throws {
    guard exchange(&isDue, with: false) else { return }
    let disk = files.crashed { $0.answerCount - 1 }
    disk.cancelFaults()
    var options = options
    options.forcesNewCluster = false
    let copy: Member
    do throws(MemberError) {
      copy = try Member(in: disk, "", options, now: now)
    } catch {
      let evidence = "\(options.name) would not start after a power failure: \(error.message)"
      throw BrokenClusterLaw(law: .keepsRunning, evidence: evidence)
    }
    try require(of: copy, "would start")
  }

  /// Checks a member that has just started.
  func require(of member: Member, _ verb: String = "starts") throws {
    let (raft, name) = (member.summary, member.options.name)
    try ClusterLaw.durability.require(
      (raft.term, raft.lastIndex) >= confirmed,
      "\(name) had confirmed entry \(confirmed.index) in term \(confirmed.term), but \(verb) in "
        + "term \(raft.term) with last entry \(raft.lastIndex)"
    )
    try ClusterLaw.durability.require(
      raft.term > vote.term || (raft.term, raft.vote) == vote || vote.term == 0,
      "\(name) had voted in term \(vote.term), but \(verb) without that vote"
    )
    guard let compacted, member.machine.store.compactRevision < compacted else { return }
    throw BrokenClusterLaw(
      law: .durability,
      evidence: "\(name) had answered the physical compaction \(compacted), but \(verb) without it"
    )
  }
}
