internal import ImplementationLaws
package import PropertyTesting

extension ProgramLaws {
  /// The laws that programs in any language can be held to.
  package static let all = ProgramLaws(help: language) { command in
    let program = TestedProgram(command: command)
    return [
      RaftNodeLaws.suite(program: command), RevisionIndexLaws.suite(program: command),
      LawSuite("keyIndex compaction", [.init("index compaction", program.compaction())]),
      LawSuite("raft", [.init("raft interaction", program.interaction())]),
      LawSuite("quorum", [.init("quorum decisions", program.quorum())]),
      LawSuite("confchange", [.init("confchange steps", program.confChange())]),
    ]
  }

  private static let language = """
    For 'raft node' and 'revision index', COMMAND is started once, and reads and prints lines of
    JSON; Tools/Manual/your-implementation.md describes them.

    For the other suites it is started for each case. It reads commands from standard input until its end, and
    prints them with their answers. For 'keyIndex compaction' these are lines about one key:

      case 1              the key was never written
      put 2.0             it is written at main revision 2, sub revision 0; any answer will do
      tombstone 3.0       it is deleted; any answer will do
      compact 3           => available=[3.0], the revisions up to 3 that must be kept
      get 2               => modified=2.0 created=2.0 version=1, or: revision not found
      since 2             => [2.0 3.0], the last revision of each main revision from 2 on
      keep 2              => [2.0], the revision that HashKV at 2 includes

    The answers are those of the newest etcd; 'assay keyindex exec -' is such a program. For
    'raft', 'quorum' and 'confchange' the commands are those of etcd-io/raft's own tests, which
    Sources/Harness/raft-interaction.md describes; 'assay raft exec -' is such a program.
    """
}
