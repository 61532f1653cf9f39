package import ByteCoding
internal import DataDirReading
package import Environment

/// What a replacement must still know after the old files are set aside.
///
/// They lie in the data directory, where the user of etcd can write. So they have no command.
package struct ReplacementNotes: Equatable, JSONRecord {
  /// The id of the cluster.
  package var clusterID: UInt64 = 0
  /// The old member ID; 0 if the cluster had already removed that member.
  package var oldID: UInt64 = 0
  /// The new member ID; 0 until the member is added.
  package var newID: UInt64 = 0
  /// The name of the member.
  package var name = ""
  /// Its peer URLs.
  package var peerURLs: [String] = []
  /// Whether the member was a learner, and stays one.
  package var isLearner = false
  /// Client URLs of the other members.
  package var endpoints: [String] = []
  /// Whether the run came to its end; until then, a further run does not begin anew.
  package var isFinished = false

  /// Creates the notes of a run that has not come to its end.
  package init(_ change: (inout Self) -> Void) { change(&self) }

  /// Returns the file that has them in a data directory.
  package static func file(in root: String, on files: any WritableFileSystem) -> NotesFile<Self> {
    NotesFile(root + "/" + DataDirLayout.replacementNotesName, on: files)
  }

  /// Stored notes without `isFinished` count as finished.
  package static var blank: Self { Self { $0.isFinished = true } }

  package mutating func visit(_ fields: inout JSONFields) {
    fields("clusterID", &clusterID)
    fields("oldID", &oldID)
    fields("newID", &newID)
    fields("name", &name)
    fields("peerURLs", &peerURLs)
    fields("isLearner", &isLearner)
    fields("endpoints", &endpoints)
    fields("isFinished", &isFinished)
    fields.require(clusterID != 0 && !name.isEmpty)
  }
}
