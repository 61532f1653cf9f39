internal import ByteCoding
internal import ClientEngine
internal import DataDirReading
internal import EtcdMessages
internal import ProtoWire

/// Compares the keys of running members at one revision.
///
/// Voters are compared by their hashes, which also cover overwritten values. The keys themselves are
/// read from a learner, which answers no call for its hash, and where another release or another
/// compaction may explain a different hash.
struct LiveComparison {
  /// What a comparison shows, as a line for the operator.
  enum Outcome {
    case same(String)
    case different(String)
  }

  private let cluster: RunningCluster
  private let limit: CallOptions.TimeLimit

  /// The number of keys in a read rises up to this, while an answer has fewer bytes than that.
  private static let (keyCountMax, pageByteCount) = (Int64(2_048), 4 << 20)
  /// What helps if members differ.
  static let advice = "run `assay verify` on the data directories of all members together"

  /// Creates a comparison in which one call may take this long.
  init(_ cluster: RunningCluster, seconds: Int) {
    (self.cluster, limit) = (cluster, .milliseconds(Int64(seconds) * 1_000))
  }

  /// Throws unless some voters have the same keys, and the user has the role `root`.
  ///
  /// A new member copies the leader. If that is corrupt, the wrong value would get a majority.
  ///
  /// - Returns: What was compared.
  func requireAgreement(of voters: [RunningMember]) throws -> [String] {
    switch try ofVoter(voters[0], with: Array(voters.dropFirst())) {
    case .same(let line): return voters.count > 1 ? [line] : []
    case .different(let line):
      throw Refusal(reason: "\(line), and a new member could copy the wrong one; \(Self.advice)")
    }
  }

  /// Compares a voter or a learner with voters that agree.
  func of(_ new: RunningMember, with voters: [RunningMember]) throws -> Outcome {
    guard let voter = voters.first(where: { !$0.isLeader }) ?? voters.first else {
      return .same("there is no other voter to compare \(new.member.title) with")
    }
    guard new.member.isLearner else { return try ofVoter(new, with: voters) }
    let revision = try cluster.catchUp(at: voter.url).revision
    let names = listed([new, voter].map(\.member.title))
    if let key = try firstDifference(new, voter, at: revision) {
      return .different("at revision \(revision), \(names) differ in \(printable(key))")
    }
    return .same("at revision \(revision), \(names) have the same keys and values")
  }

  private func ofVoter(_ first: RunningMember, with others: [RunningMember]) throws -> Outcome {
    try cluster.catchUp(at: first.url)
    let own = try cluster.call(HashKVRequest(), at: first.url, CallOptions(limit))
    let revision = own.header?.revision ?? 0
    // Older releases refuse to hash at the revision of the last compaction, unless it is given as 0.
    let request = HashKVRequest.with { $0.revision = revision > own.compactRevision ? revision : 0 }
    var what = "the same hash of their keys"
    for other in others {
      try cluster.catchUp(at: other.url)
      let theirs = try cluster.call(request, at: other.url, CallOptions(limit))
      let isLevel =
        theirs.compactRevision == own.compactRevision
        && (request.revision > 0 || theirs.header?.revision == revision)
      if isLevel, theirs.hash == own.hash { continue }
      let differ =
        "at revision \(revision), \(listed([first, other].map(\.member.title))) differ in"
      if let key = try firstDifference(first, other, at: revision) {
        return .different("\(differ) \(printable(key))")
      }
      if isLevel, other.status.version == first.status.version {
        return .different("\(differ) an overwritten or deleted value")
      }
      what = "the same keys and values"
    }
    let names = listed(([first] + others).map(\.member.title))
    return .same("at revision \(revision), \(names) have \(what)")
  }

  /// Reads all keys of two members; returns the first that they have differently, or nil.
  private func firstDifference(_ one: RunningMember, _ other: RunningMember, at revision: Int64)
    throws -> [UInt8]?
  {
    var request = RangeRequest.with {
      ($0.key, $0.rangeEnd, $0.limit) = ([0], [0], 16)
      ($0.revision, $0.serializable) = (revision, true)
    }
    while true {
      let pages = try [one, other].map {
        try cluster.call(request, at: $0.url, CallOptions(limit, as: $0.caller))
      }
      let (ours, theirs) = (pages[0].kvs, pages[1].kvs)
      if ours != theirs {
        let count = zip(ours, theirs).prefix { $0 == $1 }.reduce(0) { count, _ in count + 1 }
        let keys = [ours, theirs].compactMap { $0.dropFirst(count).first?.key }
        return keys.min { $0.lexicographicallyPrecedes($1) }
      }
      guard pages.contains(where: \.more), let last = ours.last else { return nil }
      let isSmall = ours.reduce(0) { $0 + $1.value.count } < Self.pageByteCount
      request.key = last.key + [0]
      request.limit = isSmall ? min(2 * request.limit, Self.keyCountMax) : (request.limit + 1) / 2
    }
  }
}
