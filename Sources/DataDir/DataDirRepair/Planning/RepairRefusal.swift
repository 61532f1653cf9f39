internal import ByteCoding
internal import DataDirReading
package import Findings
package import Histories
package import Replay
internal import SchemaFormat

/// Why a directory is not repaired.
package enum RepairRefusal: Error, Sendable {
  /// The path is only a part of a data directory.
  case notWhole
  /// No database can be used, and the log does not make one.
  case noDatabase(ReplayError?)
  /// Two of the named paths have different histories, as the evidence shows.
  case conflict(String, String, SourceRelation.Evidence)
  /// The member's database has another history than its WAL, as a finding shows.
  case databaseConflicts(database: String, log: String, Finding)
  /// No page of the database tells which entries it has applied.
  case indexUnreadable
  /// No state that the cluster had is complete in the files.
  case noStateProven
  /// The member is sound, but a source that may be of its history has later writes.
  case unprovenSource(String)
  /// Nothing proves which backup was restored, and no other result is safe.
  case originUnproven
  /// The member is sound, but the named members do not have one history that a quorum can keep.
  case historiesDiffer
  /// The files are sound, but the member was wiped or restored while the others kept their WALs.
  case newLog
  /// The member is sound, but a backup has writes that a quorum of the members lacks.
  case behindBackup(String)
  /// Two sources differ, and nothing proves which is right.
  case undecided(DataLoss)
  /// Only a digest shows the damage, and no file has the right values.
  case noRightValue
  /// A member of several would lack something that the others have, or rely on.
  case wouldDiffer(DataLoss)
  /// A member of several would forget entries that it may have acknowledged.
  case wouldForget(DataLoss)
  /// The history of the log is to be kept, and there is no log.
  case noLogToKeep
  /// A member of several is to keep its database without its log.
  case needsOwnLog
  /// A member of several has served rows that its log lacks, and the others may have them, too.
  case othersMayServeRows
  /// The log may have lost the last vote of a member of several.
  case voteUnknown
  /// No log shows the last entry that the database says it has applied.
  case indexUnproven(UInt64)
  /// Nothing tells the term of that entry.
  case termUnknown(UInt64)
  /// Nothing names the members.
  case membersUnknown
  /// No log names the member and its cluster.
  case ownerUnknown
  /// The cluster has removed the member.
  case removed(member: UInt64)
  /// The member's files are sound only up to an entry before the one that added it.
  case joinedLater(member: UInt64)
  /// The log ends before other voters joined, whom the pages of the database name.
  case othersJoined
  /// New peer URLs are for a member that the cluster does not have; it has the known ones.
  case noSuchMember(String, known: [String])
  /// Two members would have the same peer URL.
  case urlTaken(String, members: [String])
  /// An entry that the database has not applied changes the members.
  case membersChange(index: UInt64)
  /// The member stopped during bootstrap, before it stored any data.
  case unstarted
  /// The directory has no WAL and no keys, and the user gave no other source.
  case noData
  /// Only one of several members would go back to an earlier moment.
  case notAlone

  /// What the member lacks; nil if that is not the reason.
  package var loss: DataLoss? {
    switch self {
    case .undecided(let loss), .wouldDiffer(let loss), .wouldForget(let loss): loss
    case _: nil
    }
  }

  /// The reason as a clause.
  package var reason: String {
    switch self {
    case .notWhole: "only a whole data directory can be repaired, and this is not one"
    case .noDatabase(.noBase(_, let index, _)):
      "no database can be used, and the WAL lacks entries before \(index)"
    case .noDatabase(let error):
      "no database can be used" + (error.map { ", and \($0.reason)" } ?? "")
    case .conflict(let one, let other, let evidence):
      "\(shown(one)) and \(shown(other)) have different histories: \(evidence.text)"
    case .databaseConflicts(let database, let log, let finding):
      "\(shown(database)) and \(shown(log)) have different histories: \(finding.problem.title)"
        + (finding.place.revision?.key.map { ", first at revision \($0.revision.main)" } ?? "")
    case .indexUnreadable:
      "the database is damaged, and no page of it tells which entries it has applied"
    case .noStateProven: "the files prove no state complete that the cluster had"
    case .originUnproven: "nothing proves which backup was restored"
    case .unprovenSource(let path):
      "\(shown(path)) has later writes, and nothing proves whether it is of this history"
    case .behindBackup(let path):
      "the files of this member are sound, but \(shown(path)) has writes that the members lack"
    case .newLog: "the member was wiped or restored alone, and lacks the entries that it confirmed"
    case .historiesDiffer:
      "the files of this member are sound, but the members do not have the same committed writes"
    case .undecided(let loss) where loss.keys.isEmpty:
      "the sources differ in old revisions of keys, and nothing proves which is right"
    case .undecided(let loss) where !loss.isOfKeys:
      "the sources differ in \(loss.text), and nothing proves which is right"
    case .undecided(let loss):
      "the sources differ in \(counted(loss.keys.count, "key")), and nothing proves which is right"
    case .noRightValue: "a digest has only checksums, and no file of the member has the right value"
    case .wouldDiffer(let loss) where loss.isOfEntries:
      "this member would forget entries on which the others may rely"
    case .wouldDiffer: "without some rows this member would answer other than the others"
    case .wouldForget(let loss): "the others rely on this member to know \(loss.text)"
    case .noLogToKeep: "there is no WAL whose history could be kept"
    case .needsOwnLog: "the others rely on the votes and entries in this member's WAL"
    case .othersMayServeRows:
      "etcd has served writes that the WAL lacks, and the other members may serve them, too"
    case .voteUnknown: "the WAL may have lost the member's last vote"
    case .indexUnproven(let index):
      "nothing proves that there is an entry \(index), the last one that the database says it has "
        + "applied"
    case .termUnknown(let index): "nothing tells the term of entry \(index)"
    case .membersUnknown: "nothing names the members"
    case .ownerUnknown: "no WAL names the member and its cluster"
    case .removed(let member): "the cluster has no member \(hexadecimal(member)) any more"
    case .joinedLater(let member):
      "what can be used of its files ends before member \(hexadecimal(member)) joined the cluster"
    case .othersJoined: "other members joined the cluster after the entries that the WAL still has"
    case .noSuchMember(let name, _): "the cluster has no member \(shown(name))"
    case .urlTaken(let url, let members): "members \(listed(members)) would both have \(shown(url))"
    case .membersChange(let index):
      "entry \(index) changes the members, and the database has not applied it yet"
    case .unstarted: "its first start ended before it had any data, so there is nothing to keep"
    case .noData: "the directory has no data, so etcd would start as a new, empty cluster"
    case .notAlone: "only a data directory that is alone in its cluster can go back in time"
    }
  }
}
