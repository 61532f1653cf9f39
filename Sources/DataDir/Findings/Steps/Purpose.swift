internal import DataDirReading

/// What a step of a recovery does.
package enum Purpose: Equatable, Sendable {
  /// Runs `assay repair`, on the directory itself or into a copy; with the actions of its plan.
  case repair(String, isInPlace: Bool)
  /// Leads to a command that can tell what helps, and changes nothing.
  case planRepair, verifyAll
  /// Saves a database that only a running server still has.
  case saveDeleted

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
  /// Extends a backup that has lost only free pages.
  case keepBackup, extendBackup
  /// Extends a truncated database file; only free pages were cut off.
  case extendDatabase

  /// Stops a server or an API server, by what is known of its supervisor.
  case stopPod(name: String), stopService, waitUntilStopped(product: String?, isStopped: Bool)
  /// Copies a stopped member before steps that have not been tried under its supervisor.
  case copyFirst(caution: String)
  /// Starts it again in the same way.
  case endForce, allowStartWithNewFlags, startPod(name: String), startService

  /// Sets the files of a member aside, and allows a start on the empty directory.
  case setEmptyAside, setAside(member: String), allowFirstStart, allowJoining
  /// Makes a new cluster with one member.
  case restoreBackup(revision: Int64)
  /// Makes a new cluster from a copy, or one member of a new cluster.
  case restoreCopy(revision: Int64), restoreMember(name: String)
  /// Makes a member the only one of its cluster.
  case dropAbsentVoters, goOnAlone

  /// Changes the members of a running cluster.
  case removeMember(name: String), replaceMember(name: String), addRemovedMember(name: String)
  /// Makes a voter of the learner that `member replace` has added.
  case promoteMember(name: String)
  /// Brings a source to the host that needs it, and deletes these copies.
  case copySource(path: String), deleteCopies
  /// Takes away what would keep a start from working, or would discard the files.
  case resetStartLimit, removeTombstone
  /// Goes on with an interrupted `member replace`.
  case resumeReplacement
  /// Makes the directory of a member that has none.
  case makeDirectory
  /// Starts a server by hand.
  case startMember(name: String), startNewMember(name: String), startCopy
  /// Waits until the operator has started a product that runs etcd.
  case waitUntilRunning(product: String)
  /// Waits until members serve, and compares them.
  case waitUntilServing
  /// Frees space in a running cluster.
  case compact, defragmentCluster, disarm
  /// Shows what fills a database of which a compaction frees only so many percent.
  case findLargeKeys(percent: Int, disarm: String)
}

extension Purpose {
  /// Whether it only makes sure that a server does not run, and that its files are safe.
  package var stopsServer: Bool {
    switch self {
    case .stopPod, .stopService, .waitUntilStopped, .copyFirst, .resetStartLimit: true
    case _: false
    }
  }

  /// Whether it starts a member on its old files, without a supervisor.
  package var restartsByHand: Bool { if case .startMember = self { true } else { false } }

  /// Whether it starts any member of a plan without a supervisor.
  package var startsByHand: Bool { if case .startNewMember = self { true } else { restartsByHand } }

  /// Whether a person must complete its command, or read the answer.
  var needsOperator: Bool {
    switch self {
    case .planRepair, .verifyAll, .saveDeleted, .leaveDisk, .checkLiveCopy, .saveLiveCopy,
      .recoverOriginal, .goOnAlone, .resumeReplacement, .startCopy, .findLargeKeys:
      true
    case _: false
    }
  }

  /// Whether the next step follows also if it fails, as when a member is down or it has run before.
  package var mayFail: Bool { [.compact, .defragmentCluster, .resetStartLimit].contains(self) }

  /// Whether it needs a cluster that serves.
  package var freesSpace: Bool {
    switch self {
    case .compact, .defragmentCluster, .disarm, .findLargeKeys: true
    case _: false
    }
  }

  /// Whether only the command can tell what is lost, so that the step forecasts nothing.
  var tellsLossItself: Bool { [.planRepair, .verifyAll, .goOnAlone, .leaveDisk].contains(self) }

  /// Whether the file check creates this step, because the report lacks the facts for it.
  var isOfFiles: Bool {
    switch self {
    case .giveFiles, .allowOwner, .leaveDisk, .checkLiveCopy, .saveLiveCopy, .undoTextMode,
      .recoverOriginal:
      true
    case _: false
    }
  }

  /// Whether it takes all files of a member out of use.
  package var setsAside: Bool {
    switch self {
    case .setEmptyAside, .setAside, .replaceMember, .addRemovedMember, .restoreMember: true
    case _: false
    }
  }

  /// Whether it makes a voter of a member that has joined.
  package var promotes: Bool { if case .promoteMember = self { true } else { false } }

  /// Whether it is `assay member replace`.
  package var replacesMember: Bool {
    switch self {
    case .replaceMember, .addRemovedMember: true
    case _: false
    }
  }

  /// Whether it reads or writes next to the verified path, which cannot be in an archive then.
  package var needsPlainFiles: Bool {
    switch self {
    case .giveFiles, .allowOwner, .undoTextMode, .recoverOriginal, .keepBackup, .restoreCopy,
      .startCopy:
      true
    case _: changesMember
    }
  }

  /// Whether it changes the files of a member, which must be stopped for that.
  package var changesMember: Bool {
    switch self {
    case .repair(_, let isInPlace): isInPlace
    case .keepFoundFile, .placeOriginal, .ownOriginal, .keepDatabase, .deleteKey, .defragmentFile,
      .setEmptyAside, .setAside, .replaceMember, .addRemovedMember, .allowFirstStart, .allowJoining,
      .restoreMember, .dropAbsentVoters, .extendDatabase:
      true
    case _: false
    }
  }

  /// The purpose as a clause without a subject.
  package var text: String {
    switch self {
    case .repair(let actions, isInPlace: true): "\(actions), and keeps the old files"
    case .repair(let actions, isInPlace: false): "\(actions), in a new data directory"
    case .planRepair: "shows what a repair would do and lose, or what helps instead"
    case .verifyAll: "checks all of it together, and prints the plan"
    case .saveDeleted: "saves the database that the running server still has open"
    case .resumeReplacement: "goes on where an earlier run has stopped, and says what is left to do"
    case .makeDirectory: "makes the empty data directory"
    case .waitUntilServing: "waits until the members serve, and checks that they have the same keys"
    case .startMember(let name): "starts \(shown(name))"
    case .giveFiles(let user): "gives all files to user \(user)"
    case .leaveDisk:
      "writes what can be read to NEW, which must be on another disk; it first says what is lost"
    case .allowOwner: "lets the owner use them"
    case .checkLiveCopy: "checks a consistent copy that the running server makes"
    case .saveLiveCopy: "makes a consistent copy, if the server is still running"
    case .undoTextMode(let original): "writes the original to \(shown(original))"
    case .recoverOriginal(let text), .copyFirst(let text): text
    case .keepFoundFile: "keeps the old file under another name"
    case .placeOriginal: "puts the original in its place"
    case .ownOriginal: "gives it the owner of the old file; then verify the directory again"
    case .keepDatabase: "keeps a copy of the database"
    case .deleteKey(let bucket): "deletes this key from bucket \(bucket)"
    case .defragmentFile: "writes the database anew without the lost pages; not urgent"
    case .keepBackup: "keeps the backup as it is"
    case .extendBackup: "extends the copy to its full size; only free pages are missing"
    case .extendDatabase: "adds the missing free pages, without which `etcdctl snapshot save` hangs"
    case .stopPod(let name): "makes the kubelet stop \(name), and not start it again"
    case .stopService: "stops etcd"
    case .waitUntilStopped(_, isStopped: true): "waits until etcd has ended"
    case .waitUntilStopped(let product, _): Self.stopText(product)
    case .waitUntilRunning(let product):
      "start \(product) on this member now, in another terminal; this waits until it runs"
    case .endForce: "takes --force-new-cluster away: a start with it removes all other members"
    case .allowStartWithNewFlags: "lets etcd start on the empty directory, with the changed flags"
    case .startPod(let name): "makes the kubelet start \(name)"
    case .startService: "starts etcd"
    case .setEmptyAside: "sets the files aside: they have no data"
    case .setAside(let member): "sets the old files of \(shown(member)) aside"
    case .allowFirstStart:
      "lets etcd start on the empty directory (if it ever had data, use `assay member replace`)"
    case .allowJoining:
      "lets etcd start here; with its old --initial-cluster-state it may start a new, empty cluster"
    case .restoreBackup(let revision): Self.backupText(revision)
    case .restoreCopy(let revision): Self.copyText(revision)
    case .restoreMember(let name): "writes \(shown(name)) as a member of the new cluster"
    case .dropAbsentVoters:
      "only if they never ran and are not going to: removes all other members"
    case .goOnAlone: "shows how this member can go on alone, and what that may lose"
    case .removeMember(let name):
      "removes \(shown(name)) from the cluster; the others must be running"
    case .replaceMember(let name):
      "checks that the running members have all data, then replaces \(shown(name)); its files are kept"
    case .addRemovedMember(let name):
      "only if \(shown(name)) is to join again: adds it as a new member"
    case .startNewMember(let name): Self.newMemberText(name)
    case .promoteMember(let name):
      "waits for the learner \(shown(name)), compares its keys, and promotes it"
    case .copySource(let path): "copies \(shown(path)) to the host that needs it"
    case .deleteCopies: "deletes that copy"
    case .resetStartLimit: "makes systemd forget the failed starts, or it may refuse the next one"
    case .removeTombstone: "keeps the next start from setting the directory aside"
    case .startCopy: Self.startOfCopyText
    case .compact: "while etcd runs: removes overwritten and deleted values"
    case .defragmentCluster: "returns free space to the disk; it fails for a member that is down"
    case .disarm: "allows writes; if the alarm returns, delete keys or raise --quota-backend-bytes"
    case .findLargeKeys(let percent, let disarm): Self.largeKeysText(percent, disarm)
    }
  }

  private static func stopText(_ product: String?) -> String {
    "first stop etcd, and \(product.map { "\($0), which" } ?? "whatever") restarts it; this waits for that"
  }

  private static func backupText(_ revision: Int64) -> String {
    "makes a directory for a new cluster with one member, from the keys at revision \(revision)"
  }

  private static func newMemberText(_ name: String) -> String {
    "starts \(shown(name)); if `member replace` has printed another ETCD_INITIAL_CLUSTER, use that"
  }

  private static func largeKeysText(_ percent: Int, _ disarm: String) -> String {
    "shows which keys fill the database; a compaction would free only \(percent)%. Delete keys and "
      + "verify again. Or raise --quota-backend-bytes on all members, and then run `\(disarm)`"
  }

  private static let startOfCopyText =
    "starts the copy as a cluster with one member; add your other flags, and leave out "
    + "--force-new-cluster at later starts"

  private static func copyText(_ revision: Int64) -> String {
    "makes a new cluster with one member from the database, at revision \(revision); then start "
      + "etcd with the new directory"
  }
}
