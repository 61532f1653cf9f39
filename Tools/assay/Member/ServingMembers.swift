internal import ByteCoding
internal import DataDirReading
internal import EtcdMessages

/// `assay member wait --endpoints`: the check with which a plan ends.
struct ServingMembers {
  /// The option that names the members.
  static let endpoints = Option.text(
    "endpoints",
    "URL,...",
    "wait until these members serve and agree"
  )

  private let urls: [String]
  private let cluster: RunningCluster
  private let host: any MemberHost

  /// Takes client URLs with commas between them.
  init(_ list: String, on host: any MemberHost) {
    urls = list.split(separator: ",").map(String.init)
    cluster = RunningCluster(id: nil, endpoints: urls, from: host)
    self.host = host
  }

  /// Waits until each serves with a quorum, and compares their keys.
  func wait(seconds: Int) throws -> ExitStatus {
    guard !urls.isEmpty else { throw UsageError("--endpoints needs a URL") }
    do {
      return try Refusal.repeating(seconds: seconds, on: host) { try compare(seconds: seconds) }
    } catch let refusal as Refusal {
      host.remark("assay member wait: \(refusal.reason)")
      return .errorsFound
    }
  }

  private func compare(seconds: Int) throws -> ExitStatus {
    let voters = try cluster.members().filter { !$0.isLearner }
    let ids = try urls.map { try cluster.catchUp(at: $0).memberID }
    var (present, absent) = ([RunningMember](), [String]())
    for voter in voters {
      switch try cluster.find(voter, at: ids.contains(voter.id) ? urls : voter.clientURLs) {
      case .success(let found): present.append(found)
      case .failure(let refusal) where ids.contains(voter.id): throw refusal
      case .failure(let refusal): absent.append(refusal.reason)
      }
    }
    guard let first = present.first, !present.contains(where: \.member.name.isEmpty) else {
      throw Refusal(reason: "a new member has not told its name yet", isTemporary: true)
    }
    switch try LiveComparison(cluster, seconds: max(seconds, 10)).of(
      first,
      with: Array(present.dropFirst())
    ) {
    case .same(let line): host.tell(present.count == 1 ? "\(first.member.title) serves" : line)
    case .different(let line): throw Refusal(reason: "\(line); \(LiveComparison.advice)")
    }
    for reason in absent { host.tell("not compared: \(reason)") }
    return .clean
  }
}
