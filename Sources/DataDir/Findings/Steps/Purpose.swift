internal import DataDirReading

/// What a step of a recovery does.
package enum Purpose: Equatable, Sendable {
  /// What `assay repair` is expected to do.
  package enum Repair: Equatable, Sendable {
    /// Cuts a torn write off the log.
    case cutTail
    /// Leaves out damaged segments that a snapshot covers.
    case dropSegments
    /// Begins a new log after the last entry that the database has applied.
    case newLog(after: UInt64)
    /// Replaces a damaged snapshot.
    case newSnapshot
    /// Writes the database anew from the log.
    case rebuildDatabase
    /// Deletes what no server writes.
    case deleteStray
    /// Writes the members of the log into the database.
    case replaceMembers
  }

  /// Runs `assay repair`, on the directory itself or into a copy.
  case repair(Repair, isInPlace: Bool)

  /// Lets the server's user use the files.
  case giveFiles(user: UInt32), allowOwner
  /// Repairs into a directory on another disk.
  case leaveDisk
  /// Takes a backup of a server that still runs.
  case checkLiveCopy, saveLiveCopy
  /// Makes the original of a file that was converted, packed or encrypted.
  case undoTextMode(original: String), recoverOriginal(how: String)
  /// Puts that original in the place of the file.
  case keepFoundFile, placeOriginal, ownOriginal
  /// Changes the database of a stopped member.
  case keepDatabase, deleteKey(bucket: String), defragmentFile
  /// Replaces the database by another member's.
  case moveDatabaseAside, copyDatabase(from: String, index: UInt64)
  /// Extends a backup that has lost only free pages.
  case keepBackup, extendBackup

  /// Moves the directory of a member aside.
  case moveEmptyAside, moveDamagedAside, moveRemovedAside, keepDirectory(member: String)
  /// Makes a new cluster with one member.
  case restoreBackup(revision: Int64), restoreDatabase(revision: Int64)
  /// Makes a new cluster from a copy, or one member of a new cluster.
  case restoreCopy(revision: Int64), restoreMember(name: String)
  /// Puts a new directory in the place of the old one.
  case placeDirectory, placeMember(name: String), ownDirectory

  /// Changes the members of a running cluster.
  case removeThisMember, removeMember(name: String), addThisMember, addMember(name: String)
  /// Starts a server.
  case startThisMember, startNewMember(name: String), startEmptyMember(name: String), startCopy
  /// Frees space in a running cluster.
  case dropAbsentVoters
  case compact, defragmentCluster, disarm
}

extension Purpose {
  /// The purpose as a clause without a subject.
  package var text: String {
    switch self {
    case .repair(let repair, isInPlace: true):
      "\(repair.text), and keeps the old files; then start etcd as before"
    case .repair(let repair, isInPlace: false):
      "\(repair.text), in a copy that holds the log, too; then start etcd with the copy, and "
        + "without --wal-dir"
    case .giveFiles(let user): "gives all files to user \(user)"
    case .leaveDisk:
      "writes what can be read to NEW, which must be on another disk; it first says what is lost"
    case .allowOwner: "lets the owner use them"
    case .checkLiveCopy: "checks a consistent copy that the running server makes"
    case .saveLiveCopy: "makes a consistent copy, if the server is still running"
    case .undoTextMode(let original): "writes the original to \(shown(original))"
    case .recoverOriginal(let how): how
    case .keepFoundFile: "keeps the old file under another name"
    case .placeOriginal: "puts the original in its place"
    case .ownOriginal: "gives it the owner of the old file; then verify the directory again"
    case .keepDatabase: "keeps a copy of the database"
    case .deleteKey(let bucket): "deletes this key from bucket \(bucket)"
    case .defragmentFile: "writes the database anew without the lost pages; not urgent"
    case .moveDatabaseAside: "moves the damaged database aside"
    case .copyDatabase(let path, let index):
      "copies the database of \(shown(path)), which is at entry \(index); etcd applies the later "
        + "entries of its own log at the next start"
    case .keepBackup: "keeps the backup as it is"
    case .extendBackup: "extends the copy to its full size; only free pages are missing"
    case .moveEmptyAside:
      "moves the directory aside: it has no data; then start etcd as for the first time"
    case .moveDamagedAside: "moves the damaged directory aside"
    case .moveRemovedAside:
      "moves the old directory aside; do this only if the member is to join its cluster again"
    case .keepDirectory(let member): "keeps the old directory of \(shown(member))"
    case .restoreBackup(let revision):
      "makes a directory for a new cluster with one member, at revision \(revision)"
    case .restoreDatabase(let revision):
      "makes a new cluster from the database, at revision \(revision)"
    case .restoreCopy(let revision):
      "makes a new cluster with one member from the database, at revision \(revision); then start "
        + "etcd with the new directory"
    case .restoreMember(let name): "creates the new directory of \(shown(name))"
    case .placeDirectory: "puts the new one in its place"
    case .placeMember(let name):
      "moves the new directory to its place; then start \(shown(name)) as usual"
    case .ownDirectory: "gives it the owner of the old directory; then start etcd as before"
    case .removeThisMember: "removes this member from the cluster; the others must be running"
    case .removeMember(let name):
      "removes \(shown(name)) from the cluster, so that it no longer counts for the quorum"
    case .addThisMember: "adds it to the cluster again, with a new id"
    case .addMember(let name): "adds \(shown(name)) as a new member"
    case .startThisMember:
      "starts it empty; add your other flags; it gets all data from the other members"
    case .startNewMember(let name):
      "starts \(shown(name)) with an empty directory, which the leader fills; add its usual flags, "
        + "such as those for certificates"
    case .startEmptyMember(let name):
      "starts \(shown(name)) with an empty directory, which the running member fills; add its usual "
        + "flags, and wait half a minute before the next member"
    case .startCopy:
      "starts the copy as a cluster with one member; add your other flags, and leave out "
        + "--force-new-cluster at later starts"
    case .dropAbsentVoters:
      "only if they never ran and are not going to: removes all other members; add your other "
        + "flags, and leave out --force-new-cluster at later starts"
    case .compact: "while etcd runs: removes overwritten and deleted values"
    case .defragmentCluster: "returns the free space to the disk, one member after the other"
    case .disarm: "allows writes again"
    }
  }
}

extension Purpose.Repair {
  fileprivate var text: String {
    switch self {
    case .cutTail: "cuts the torn write off the log"
    case .dropSegments: "leaves out the damaged segments, which a snapshot covers"
    case .newLog(let index):
      "begins a new log after entry \(index), the last one that the database has"
    case .newSnapshot: "writes a new snapshot, and a log that begins after it"
    case .rebuildDatabase: "writes the database anew from the log"
    case .deleteStray: "takes out what no server writes"
    case .replaceMembers: "writes the members of the log into the database"
    }
  }
}
