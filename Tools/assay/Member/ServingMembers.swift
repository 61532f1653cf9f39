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
    let present = try voters.filter {
      try ids.contains($0.id) || cluster.find($0, at: $0.clientURLs) != nil
    }
    guard !present.contains(where: \.name.isEmpty) else {
      throw Refusal(reason: "a new member has not told its name yet", isTemporary: true)
    }
    let found = try cluster.compareHashes(
      at: urls[0],
      with: present.filter { $0.id != ids[0] },
      seconds: seconds
    )
    guard found.differing.isEmpty else {
      throw Refusal(
        reason:
          "at revision \(found.revision), \(listed(found.differing.map(\.title))) and \(shown(urls[0])) "
          + "have different keys; verify the directories of all members together"
      )
    }
    let names = listed(present.map(\.title))
    if present.count == 1 {
      host.tell("\(names) serves revision \(found.revision)")
    } else if found.count + 1 == present.count {
      host.tell("\(names) serve, and have the same keys at revision \(found.revision)")
    } else {
      host.tell("\(names) serve; only \(found.count + 1) run the same release and were compared")
    }
    let absent = voters.filter { voter in !present.contains { $0.id == voter.id } }
    if !absent.isEmpty {
      host.tell("no answer from \(listed(absent.map(\.title))), so no comparison")
    }
    return .clean
  }
}
