package import PropertyTesting
internal import RaftCore
internal import Simulation

/// The part of `LawCatalog` that is about raft; its tests are built without the other laws.
package enum RaftCatalog {
  /// Laws of raft groups; most have settings that make one kind of trouble likely.
  package static let laws: KeyValuePairs<String, Law> = [
    "electionSafety": RaftLaws.safety(.electionSafety),
    "leaderAppendOnly": RaftLaws.safety(.leaderAppendOnly),
    "logMatching": RaftLaws.safety(.logMatching),
    "leaderCompleteness": RaftLaws.safety(.leaderCompleteness),
    "stateMachineSafety": RaftLaws.safety(.stateMachineSafety),
    "contact": ReadQuorumLaws.contact(),
    "follower": ReplicationLaws.follower(),
    "pair": ReplicationLaws.pair(),
    "proposals": ProposalLaws.changes(),
    "readQuorums": ReadQuorumLaws.release(),
    "steps": RaftLaws.survival(),
    "strides": RaftLaws.survival(by: .strides),
    "stability": RaftLaws.stability(),
    "reads": RaftLaws.reads(),
    "quorums": RaftLaws.quorums(),
    "joining": RaftLaws.joining(),
    "preVotes": RaftLaws.survival(about: "with pre-vote") { $0.config.preVote = true },
    "impatience": RaftLaws.survival(about: "with early campaigns and check-quorum") {
      $0.hazards = [.partition, .impatience]
      $0.config.preVote = false
      $0.config.checkQuorum = true
    },
    "changes": RaftLaws.survival(about: "while members come and go") {
      $0.hazards.insert(.membership)
    },
    "impatientChanges": RaftLaws.survival(about: "with early campaigns during changes") {
      $0.hazards = [.membership, .impatience]
    },
    "smallAppends": RaftLaws.survival(about: "with one entry in a message") {
      $0.hazards = [.loss, .reordering]
      $0.config.maxSizePerMsg = 0
    },
    "fullWindow": RaftLaws.survival(about: "with one append in flight") {
      $0.hazards = [.loss, .reordering, .delay]
      $0.config.maxInflightMsgs = 1
      $0.config.maxSizePerMsg = 0
    },
    "leaseReads": RaftLaws.survival(about: "with reads by lease") {
      $0.hazards = [.reads, .partition]
      $0.config.readOnlyOption = .leaseBased
      $0.config.checkQuorum = true
    },
    "lateAnswers": RaftLaws.scene(.lateAnswers),
    "lateSnapshots": RaftLaws.scene(.lateSnapshots),
    "snapshotsInTransit": RaftLaws.scene(.snapshotsInTransit),
    "powerFailures": RaftLaws.scene(.powerFailures),
    "slowDisks": RaftLaws.scene(.slowDisks),
    "sceneOfChanges": RaftLaws.scene(.changes),
    "readsOfDeposed": RaftLaws.scene(.readsOfDeposed),
    "readsOfElected": RaftLaws.scene(.readsOfElected),
    "readsAcrossTerms": RaftLaws.scene(.readsAcrossTerms),
    "changesAcrossTerms": RaftLaws.scene(.changesAcrossTerms),
    "writesAcrossTerms": RaftLaws.scene(.writesAcrossTerms),
    "lateRejections": RaftLaws.scene(.lateRejections),
    "fullLeaders": RaftLaws.scene(.fullLeaders),
  ]
}
