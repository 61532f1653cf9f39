internal import Applying
internal import Environment
internal import EtcdMember
internal import EtcdMessages
internal import MemberDriver
package import PropertyTesting
internal import ProtoWire
internal import SchemaFormat
internal import SystemIO

/// The directories of a cluster whose member list has changed; the last leader's is undamaged.
package struct ChangingOutage: ClusterOutage {
  /// The directories of all members, and of some removed ones.
  package let names: [String]
  /// The members whose files are as the server has left them.
  package let undamaged: [String]
  /// The last leader.
  package let complete: String?
  /// Whether no member is damaged, and the kill did not interrupt a membership change.
  package let hasMajority: Bool
  private let cluster: ChangingCluster
  private let folder: String
  private let choices: Choices

  /// Draws the files, and writes them into a new folder.
  package init(in folder: String, _ choices: Choices) throws {
    let cluster = try ChangingCluster(choices)
    let current = cluster.ids.indices.filter { cluster.members.map(\.id).contains(cluster.ids[$0]) }
    let named = cluster.ids.indices.filter {
      current.contains($0) || $0 == cluster.leader || choices.bool()
    }
    var files = DamagedFiles(cluster.files, earlier: cluster.earlierFiles, choices)
    // A WAL that ends with its owner's removal does not show whether that was committed.
    let certain = named.filter { cluster.ids[$0] != cluster.leaving }
    let isSpared = !certain.contains(cluster.leader) || choices.chance(1, in: 3)
    let damaged = isSpared ? [] : certain.filter { $0 != cluster.leader && choices.bool() }
    for name in damaged.map(ChangingCluster.name) {
      let rollsBack = choices.chance(2, in: 3)
      if rollsBack { files.rollBack(name) }
      if !rollsBack || choices.chance(1, in: 3) {
        files.apply(
          choices.element(of: [.cutLog, .zeroLogTail, .removeDatabase, .zeroPage]),
          to: name
        )
      }
    }
    for name in damaged.map(ChangingCluster.name) where choices.bool() {
      files.apply(choices.bool() ? .removeLog : choices.element(of: FileDamage.allCases), to: name)
    }
    for path in [folder, ThisProcess.environment("ASSAY_KEEP")] { try path.map(files.write) }
    names = named.map(ChangingCluster.name)
    undamaged = current.filter { !damaged.contains($0) && certain.contains($0) }
      .map(ChangingCluster.name)
    (complete, hasMajority) = (
      ChangingCluster.name(cluster.leader), damaged.isEmpty && !cluster.isInterrupted
    )
    (self.cluster, self.folder, self.choices) = (cluster, folder, choices)
  }

  /// Starts members, the last leader last, and compares what any of them serves with the ledger.
  package func checkCluster(of started: [String]) throws {
    let (group, places) = (cluster.group, cluster.ids.indices)
    defer { for place in places { _ = Result { try group.stop(place) } } }
    for place in places {
      try group.replaceFiles(of: place, by: started, in: folder)
    }
    var served = false
    for names in [started.filter { $0 != complete }, started.filter { $0 == complete }] {
      for place in places where names.contains(ChangingCluster.name(place)) {
        let (id, members) = (cluster.ids[place], cluster.members)
        try group.start(place) {
          $0.start = .join(memberID: id, members: members, clusterID: cluster.clusterID)
        }
      }
      group.pass(20_000)
      served = try checkAnswers()
    }
    try choices.hold(served, "no member of \(started) serves")
  }

  /// Compares the keys of each member that answers, and returns whether there is one.
  private func checkAnswers() throws -> Bool {
    let all = RangeRequest.with { ($0.key, $0.rangeEnd) = ([0], [0]) }
    var served = false
    for place in cluster.ids.indices where cluster.group.members[place] != nil {
      let answer = Result { try cluster.group.ask(place, .request(.range(all))) }
      guard case .success(.applied(.range(let range))) = answer else { continue }
      try check(Ledger.State(range.kvs), of: ChangingCluster.name(place))
      served = true
    }
    return served
  }

  /// Starts a single-member cluster on a directory, and compares it with the ledger.
  package func checkLoneMember(in name: String) throws {
    try check(try LedgerServer.lone.serve(directory: "\(folder)/\(name)"), of: name)
  }

  private func check(_ served: Ledger.State, of name: String) throws {
    let wrong = served.differences(from: cluster.state, in: [.key], withRevisions: true)
    try choices.hold(wrong.isEmpty, "\(name) serves \(wrong.map(\.text)) wrongly")
  }
}
