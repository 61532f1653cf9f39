internal import RaftInteraction

extension Command {
  /// `assay raft`: runs the consensus protocol without a server.
  static let raft = Command(
    group: "raft",
    "runs the raft state machine",
    [raftExec, raftCheck, raftNode]
  )

  /// `assay quorum`: computes commit indexes and election results.
  static let quorum = Command(group: "quorum", "tests the vote counting of raft", [quorumExec])

  /// `assay confchange`: applies membership changes without a cluster.
  static let confchange = Command(
    group: "confchange",
    "computes the result of membership changes",
    [confChangeExec]
  )

  private static let raftExec = transcriptVerb(
    "runs the commands of a file on simulated raft nodes",
    discussion: """
      The commands are those of etcd-io/raft's interaction tests (add-nodes, campaign,
      propose, deliver-msgs, stabilize and others), plus read-index and report-snapshot.
      Nothing happens by itself: a message is delivered only when a command says so.
      Fixtures/raft/interaction has examples.
      """,
    example: Example("raft exec election.txt", "an election, message by message"),
    suite: .interaction
  )

  private static let quorumExec = transcriptVerb(
    "computes committed indexes and results of elections",
    discussion: """
      `committed` computes the committed index from the last entry of each voter, and `vote`
      the result of an election. cfgj adds the second half of a joint configuration. A file
      without any line `----` has one command per line.

        committed cfg=(1,2,3) idx=(5,_,7)
        vote cfg=(1,2) cfgj=(2,3) votes=(y,n,_)

      """,
    example: Example("quorum exec votes.txt", "results of elections with a joint configuration"),
    suite: .quorum,
    takesBareLines: true
  )

  private static let confChangeExec = transcriptVerb(
    "applies membership changes one after the other",
    discussion: """
      The commands simple, enter-joint and leave-joint take their changes from the next line.
      For example, v1 l2 r3 adds voter 1, adds learner 2 and removes member 3.

        simple
        v1 l2
        ----

      """,
    example: Example("confchange exec changes.txt", "which changes are refused, and why"),
    suite: .confchange
  )
}
