internal import ByteCoding
internal import DataDirCheck
internal import DataDirReading
package import Findings
internal import SchemaFormat

/// One step of a repair.
///
/// No step says what it loses: the proof of the result does.
package enum RepairStep: Equatable, Sendable {
  /// Keeps the history of one part, and sets the other part aside.
  case keep(HistoryPart)
  /// Copies the files without the sectors that cannot be read.
  case copyReadable
  /// Leaves out the first segments, up to a damaged one.
  case dropSegments(count: Int, last: String)
  /// Cuts a segment at the offset of a torn write.
  case cutTail(segment: String, offset: Int, lastIndex: UInt64)
  /// Gives a directory without a WAL the id of a member.
  case takeOwner(String)
  /// Begins a new log after the last entry of the database.
  case newLog(after: UInt64, entryCount: UInt64, areOwn: Bool)
  /// Applies the entries that the database lacks.
  case applyEntries(ClosedRange<UInt64>)
  /// Raises the revision above all that clients may have seen.
  case jump(to: Int64)
  /// Begins the v2 store without keys of clients, because no file shows whether there were any.
  case emptyV2Store
  /// Keeps the latest keys of the v2 API, although the other keys go back.
  case keepV2Keys
  /// Takes the database back to the state before its last commit.
  case olderState(transaction: UInt64)
  /// Takes the database of another member, or a backup.
  case copyDatabase(from: String, index: UInt64)
  /// Writes the database anew from the log, which reaches back as far as the proof says.
  case rebuild(through: UInt64, proof: String)
  /// Writes a database with the rows of a damaged one, and those that other places have.
  case join(JoinedRowCounts)
  /// Zeroes free pages whose rows are lost.
  case zeroFreePages(count: Int)
  /// Deletes what no server writes.
  case delete(key: String, bucket: String)
  /// Writes the members of the log into the database.
  case replaceMembers(count: Int)
  /// Replaces the peer URLs of members.
  case movePeers([String])
  /// Gives the member etcd's default peer URL, because no file has its own.
  case defaultPeerURL
  /// Makes the member the only one of its cluster.
  case dropMembers([String])
  /// Writes a database with the keys of an earlier revision, from a database or the log alone.
  case earlierKeys(revision: Int64, from: String?)
  /// Writes a database with the keys of the last revision up to which no row is missing.
  case provenKeys(revision: Int64)
  /// Writes a database with the newest value of each key that any page or entry has.
  case salvageKeys(count: Int)
  /// Takes the database with which a restore began the log, at the index that it gave it.
  case restoreAgain(from: String, index: UInt64, bump: Int64)
  /// Takes records of the member's own log from other paths.
  case mendLog(from: [String])
  /// Lets a server compact a history that has gaps.
  case compact(revision: Int64)
  /// Adds a placeholder for each missing lease that keys refer to.
  case addLeases(count: Int)
  /// Turns auth off, because the user `root` is lost.
  case disableAuth
  /// Tells the operator to repeat a downgrade, because the database is older than that downgrade.
  case repeatDowngrade(from: String, to: String)
}

/// How many rows of a joined database come from where.
package struct JoinedRowCounts: Equatable, Sendable {
  /// From pages of the damaged database that are in use.
  package var own = 0
  /// From other members and backups.
  package var others = 0
  /// From the log.
  package var log = 0
  /// From old copies in free pages.
  package var freePages = 0
}

extension RepairStep {
  /// Stable name of the kind of step.
  package var name: String {
    switch self {
    case .keep(let part): "keep-\(part.rawValue)"
    case .copyReadable: "copy-readable"
    case .dropSegments: "drop-segments"
    case .cutTail: "cut-tail"
    case .takeOwner: "take-member-id"
    case .newLog: "new-log"
    case .applyEntries: "apply-entries"
    case .jump: "bump-revision"
    case .emptyV2Store: "empty-v2-store"
    case .keepV2Keys: "keep-v2-keys"
    case .olderState: "older-state"
    case .copyDatabase: "copy-database"
    case .rebuild: "rebuild-database"
    case .join: "join-rows"
    case .zeroFreePages: "zero-free-pages"
    case .delete: "delete-key"
    case .replaceMembers: "replace-members"
    case .movePeers: "move-peers"
    case .defaultPeerURL: "default-peer-url"
    case .repeatDowngrade: "repeat-downgrade"
    case .dropMembers: "drop-members"
    case .earlierKeys, .provenKeys: "earlier-keys"
    case .salvageKeys: "salvage-keys"
    case .restoreAgain: "restore-again"
    case .mendLog: "mend-log"
    case .compact: "compact"
    case .addLeases: "add-leases"
    case .disableAuth: "disable-auth"
    }
  }

  /// What is done.
  package var action: String {
    switch self {
    case .keep(.database): return "keeps the history of the database, and not that of the WAL"
    case .keep(.wal): return "keeps the history of the WAL, and not that of the database"
    case .copyReadable: return "copies the files, with zeros for the sectors that cannot be read"
    case .dropSegments(let count, let last):
      let segments = count == 1 ? "the first segment" : "the first \(count) segments"
      return "leaves out \(segments) of the WAL, up to the damaged \(last)"
    case .cutTail(let segment, let offset, _):
      return "cuts the torn write at offset \(offset) off the end of \(segment)"
    case .takeOwner(let name): return "gives this directory the id of member \(shown(name))"
    case .applyEntries(let range):
      return "applies \(DataLoss.text(ofEntries: range)) to the database"
    case .jump(let revision):
      return "raises the revision to \(revision), and marks all older ones as compacted"
    case .newLog(let start, let count, let areOwn):
      let owner = areOwn ? "the old one" : "all WALs"
      let entries = ", with \(countedGrouped(Int(clamping: count), "later entry")) of \(owner)"
      return "writes a new WAL that begins where the database ends, at entry \(start)"
        + (count > 0 ? entries : "")
    case .emptyV2Store: return "drops the keys and users of the v2 API, if clients use that"
    case .keepV2Keys: return "keeps the latest keys of the v2 API, which do not go back"
    case .olderState(let transaction):
      return "takes the database back to transaction \(transaction), the one before its last"
    case .copyDatabase(let path, let index):
      return "copies the database of \(shown(path)), which is at entry \(index)"
    case .rebuild(let index, _):
      return "writes the database anew from the WAL, up to entry \(index)"
    case .join(let counts): return "writes a new database from what can be read: " + counts.text

    case .zeroFreePages(let count):
      return "zeroes \(countedGrouped(count, "free page")) with lost rows"
    case .delete(let key, let bucket): return "deletes \(key) from bucket \(bucket)"
    case .replaceMembers(let count):
      return "writes the \(count == 1 ? "member" : "\(count) members") of the WAL into the database"
    case .movePeers(let names):
      return "replaces the peer URLs of \(names.map(shown).joined(separator: ", ")), in the "
        + "database and for the new WAL"
    case .defaultPeerURL:
      return
        "gives the member the default peer URL \(MemberRecord.defaultPeerURL); to set the right "
        + "one, add --peer-urls NAME=URL"
    case .repeatDowngrade(let later, let earlier):
      return "goes back to before the downgrade to \(earlier), so first start the result with etcd "
        + "\(later), and downgrade it again unless its cluster version stays at \(earlier)"
    case .dropMembers(let names):
      let others = names.isEmpty ? "" : ", and removes \(listed(names.map(shown)))"
      return "makes this member the only voter of its cluster" + others
    case .earlierKeys(let revision, let path):
      return "writes a database with the keys of revision \(revision), from "
        + (path.map(shown) ?? "the WAL")
    case .provenKeys(let revision):
      return
        "writes a database with the keys of revision \(revision), from rows and entries"
    case .salvageKeys(let count):
      return
        "writes a database with the newest value that can be read of \(countedGrouped(count, "key"))"
    case .restoreAgain(let path, let index, let bump):
      return "takes the database of \(shown(path)) as the one that was restored at entry \(index)"
        + (bump > 0 ? ", with --bump-revision \(bump)" : "")
    case .mendLog(let paths): return "takes missing records of the WAL from \(listed(paths))"
    case .addLeases(let count):
      return "adds \(countedGrouped(count, "missing lease")), with a time to live of 100 years"
    case .disableAuth: return "turns auth off, so that every client can read and write all keys"
    case .compact(let revision):
      return "lets etcd compact at revision \(revision) when it starts, which drops old versions"
    }
  }

  /// Why the result can be trusted.
  package var proof: String {
    let applied = "the database holds what the entries before have written"
    return switch self {
    case .keep: "if the two differ, keys of both are a state that never existed"
    case .copyReadable: "the checks find nothing wrong without them"
    case .dropSegments(let count, _):
      "a snapshot covers all that \(count == 1 ? "it" : "they") held"
    case .cutTail(_, _, let last):
      "no client was told that it had succeeded; entries up to \(last) stay"
    case .takeOwner(let name):
      "no WAL says whose it is, and no other member is left; do not go on if \(shown(name)) has "
        + "another directory"
    case .newLog(_, _, areOwn: true): applied
    case .newLog(_, _, areOwn: false):
      "\(applied), and the WALs of one history have the same entries, so each fills the holes of the others"
    case .applyEntries: "etcd would do the same at its start"
    case .jump:
      "clients may have seen lost revisions; they list again, and get none of them a second time"

    case .emptyV2Store: "only snapshot files and the WAL have them, and what is left shows none"
    case .keepV2Keys: "they have no revisions"
    case .olderState: "its pages are whole"
    case .copyDatabase: "all members make the same database from the same entries"
    case .rebuild(_, let proof): proof
    case .join: "a row never changes once it is written, so any source that has it will do"
    case .zeroFreePages: "etcd gives their revisions to other writes; the old files keep them"
    case .delete: "no server writes such a thing"
    case .replaceMembers:
      "servers up to 3.5 take them from the WAL, too; later ones take them from the database"
    case .movePeers: "a server takes them from there when it starts; keys and ids stay as they are"
    case .defaultPeerURL: "no file has its own; with a wrong one, no other member can join"
    case .repeatDowngrade(let later, let earlier):
      "etcd \(earlier) refuses a database of \(later); a backup from after the downgrade avoids that"
    case .dropMembers:
      "one member is a quorum; never start the others on their old directories, but add them anew with `assay member replace`"
    case .restoreAgain:
      "the WAL has the entries since that restore. If several backups have this revision, name the "
        + "one that was restored: their leases, users and roles may differ"
    case .mendLog: "they are this member's, and continue the checksums of its WAL"
    case .addLeases:
      "without a lease the keys did not expire either; `etcdctl lease revoke` can then delete them"
    case .disableAuth:
      "the user root is lost, and nobody could add users or turn auth off. Keep clients out until "
        + "you have added the users again and run `etcdctl auth enable`"
    case .compact: "watchers then list again, and do not read a history with gaps"
    case .earlierKeys, .provenKeys, .salvageKeys:
      "the revision goes beyond all that a file shows, and older ones count as compacted, so clients list again"
    }
  }
}

extension JoinedRowCounts {
  /// Says where the rows come from.
  fileprivate var text: String {
    let parts = [
      (others, "from other databases"), (log, "from the WAL"), (freePages, "from free pages"),
    ].filter { $0.0 > 0 }.map { ", \(grouped($0.0)) \($0.1)" }
    return "\(countedGrouped(own, "row")) from its pages" + parts.joined()
  }
}
