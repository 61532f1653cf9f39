internal import DataDirReading
package import SchemaFormat

/// Something that the result of a repair, or of another step, lacks, or may have wrong.
package struct DataLoss: Equatable, Sendable {
  /// How sure the loss is, the worst first.
  package enum Kind: String, CaseIterable, Sendable {
    /// The data is known to have existed, and is not in the result.
    case lost
    /// It can be read, and the result lacks it or has it otherwise, without proof by bytes.
    case changed
    /// A mark lies beyond the result, or a part of a file is missing.
    case mayBeLost = "may-be-lost"
    /// The value in the result may be wrong; ``Doubt`` gives the reason.
    case doubtful
  }

  /// What the loss is about.
  package enum Subject: Equatable, Sendable {
    /// Entries of the log.
    case entries(ClosedRange<UInt64>)
    /// Entries that etcd has cut off the WAL, and the `.broken` file that has them.
    case cutEntries(ClosedRange<UInt64>, path: String)
    /// Whatever was written after an entry.
    case entriesAfter(UInt64)
    /// Writes that only members have whose logs are not at hand; with their names.
    case writesOfOthers([String])
    /// Revisions of which changes are missing.
    case revisions([ClosedRange<Int64>])
    /// Rows that lay in pages which cannot be read; a range ends at `.max` if no row follows.
    case unreadableRows([ClosedRange<Int64>])
    /// Rows that the database at a path has.
    case rows(of: String)
    /// Keys that differ in the discarded database or WAL at this path.
    case otherHistory(String)
    /// Rows of the result with a doubt.
    case keptRows(Doubt)
    /// Pairs of a bucket besides `key`.
    case bucket(EtcdBucket)
    /// The leases of keys that are kept; these keys either get a short lease, or never expire.
    case leasesOfKeys(areShortened: Bool)
    /// Passwords of users, whose hashes only the old database had.
    case passwords
    /// Keys of the v2 API.
    case v2Keys
    /// All rows, because a finding about the whole database stays unexplained.
    case database(Problem)
    /// What comes from a path of which nothing proves that it is of this history.
    case unprovenSource(String)
    /// Later writes at a path that may be of this history, and is not used.
    case unusedSource(String)
    /// Any key, lease, user or role, because nothing shows what the result should have.
    case anything
    /// What a truncated WAL had after an entry, before etcd went on from there.
    case truncatedWrites(after: UInt64)
    /// Those of some entries that the database lacks, and that etcd seems to have skipped.
    case skippedEntries(ClosedRange<UInt64>)
    /// Rows at a path that no entry of the log has made, so that no new member gets them.
    case unloggedRows(of: String)
    /// Overwritten and deleted values.
    case history(before: Int64)
    /// A backup whose digest does not match, or that has none.
    case backup(hasDigest: Bool)
    /// Any other case, read from a digest as text.
    case told(String)
  }

  /// Why a row that is kept may be wrong.
  package enum Doubt: String, CaseIterable, Sendable {
    /// Its page is damaged, or its value has a sector of zeros.
    case damagedPage = "damaged-page"
    /// The log, or the other rows of its key, contradict it.
    case contradicted
    /// Another source has another row, and nothing proves which is right.
    case disputed
    /// It goes on in an overflow page that nothing proves, and the disk has lost other late writes.
    case unwritten
    /// No file shows that a quorum has stored the entry that wrote it.
    case uncommitted
    /// etcd may have refused an unapplied request for its missing lease, and accepts it with that lease.
    case refused
    /// The last put or delete of the key may have failed; the salvage assumes that it succeeded.
    case guessed
  }

  /// TTL of the replacement lease for a restored key whose lease has expired or is lost.
  package static let shortLeaseSeconds: Int64 = 60
  /// TTL of the replacement for a lost lease in a salvaged database: 100 years.
  package static let longLeaseSeconds: Int64 = 3_155_760_000

  /// How sure the loss is.
  package var kind: Kind
  /// What it is about.
  package var subject: Subject
  /// The keys, as far as a source names them, in order; for other buckets, their own keys.
  package var keys: [[UInt8]]

  /// Creates a loss; each key is kept once.
  package init(_ kind: Kind, _ subject: Subject, keys: some Sequence<[UInt8]> = [[UInt8]]()) {
    self.kind = kind
    self.subject = subject
    self.keys = Set(keys).sorted { $0.lexicographicallyPrecedes($1) }
  }

  /// Whether it is about the log, so that another database cannot make up for it.
  package var isOfEntries: Bool {
    switch subject {
    case .entries, .entriesAfter, .writesOfOthers, .v2Keys, .unusedSource, .truncatedWrites,
      .skippedEntries,
      .cutEntries:
      true
    case .revisions, .unreadableRows, .rows, .keptRows, .bucket, .passwords, .database,
      .unprovenSource, .anything, .unloggedRows, .history, .backup, .told, .otherHistory,
      .leasesOfKeys:
      false
    }
  }

  /// Whether a source shows that it happens.
  package var isCertain: Bool { kind == .lost || kind == .changed }

  /// Whether ``keys`` are user keys that may be missing or wrong in the result.
  package var isOfKeys: Bool {
    switch subject {
    case .bucket, .passwords, .leasesOfKeys: false
    case _: true
    }
  }

}

extension DataLoss {
  /// Greatest number of ranges in the text.
  private static let listedCountMax = 8

  /// What is lost, as the object of "loses".
  package var clause: String {
    let how =
      switch kind {
      case .lost: ""
      case .changed: "the present state of "
      case .mayBeLost: "perhaps "
      case .doubtful: "certainty about "
      }
    return how + text
  }

  /// The number of its keys in parentheses; empty if it names none.
  var keyNote: String { isOfKeys && !keys.isEmpty ? " (\(counted(keys.count, "key")))" : "" }

  /// What the loss is about.
  package var text: String {
    switch subject {
    case .entries(let range): Self.text(ofEntries: range) + " of the WAL"
    case .cutEntries(let range, let path):
      Self.text(ofEntries: range) + ", which only \(shown(path)) still has"
    case .entriesAfter(let index):
      "later writes: the end of the WAL is missing, and no file shows an entry after \(index)"
    case .writesOfOthers(let names): "the last writes, which only \(listed(names.map(shown))) had"
    case .revisions(let ranges) where keys.isEmpty && ranges.last?.upperBound != .max:
      "the changes of \(Self.text(ranges)): keys may be missing or out of date"
    case .revisions(let ranges): "the changes of \(Self.text(ranges))"
    case .unreadableRows(let ranges):
      "what cannot be read of \(Self.text(ranges)), because pages are damaged or gone: "
        + "keys may be missing or out of date"
    case .rows(let path): "rows that \(shown(path)) has"
    case .otherHistory(let path): "the keys as \(shown(path)) has them"
    case .keptRows(let doubt): "rows \(doubt.text)"
    case .bucket(.alarm): "an alarm, which etcd raises again if its cause remains"
    case .bucket(.lease): "some leases"
    case .bucket(.auth) where kind == .lost && keys.isEmpty:
      "authentication: it is off, so every client can read and write all keys"
    case .bucket(.auth): "the setting whether auth is enabled"
    case .bucket(.authUsers) where kind == .mayBeLost && !keys.isEmpty:
      "some users or their last changes, so a deleted user or a revoked role may be back"
    case .bucket(.authRoles) where kind == .mayBeLost && !keys.isEmpty:
      "some roles or their last changes, so a deleted role or a revoked permission may be back"
    case .bucket(.authUsers): "some users"
    case .bucket(.authRoles): "some roles"
    case .bucket(.members): "changes of the member list"
    case .bucket(let bucket): "a part of bucket \(bucket.rawValue)"
    case .told(let text): text
    case .leasesOfKeys(areShortened: false): "the leases of keys, which then never expire"
    case .leasesOfKeys(areShortened: true):
      "the leases of keys: etcd deletes these keys \(Self.shortLeaseSeconds) s after its start, "
        + "unless clients renew them"
    case .passwords: "the passwords of users: they are empty, or libcrypt is needed to hash them"
    case .v2Keys:
      "keys of the v2 API: if one write is lost or has another outcome, later ones may differ too"
    case .database(.databaseRestored):
      "all rows: this undoes the restore that has made the database"
    case .database(let problem): "all rows: \(problem.title) (\(problem.id))"
    case .unprovenSource(let path):
      "what comes from \(shown(path)): nothing proves that it is of this history"
    case .unusedSource(let path): "later writes that \(shown(path)) has, if it is of this history"
    case .anything: "any key, lease, user or role: no file proves that the result has them all"
    case .skippedEntries(let range):
      "the writes among \(Self.text(ofEntries: range)) that the database lacks: etcd seems to have "
        + "skipped them without an answer, but no `.broken` file proves that"
    case .truncatedWrites:
      "the last writes before the WAL was truncated, if the database did not have them yet"
    case .unloggedRows(let path):
      "the rows of \(shown(path)) that no entry has made: a member that joins may get only the WAL"
    case .history(let revision): "the history before revision \(revision), but no current key"
    case .backup(hasDigest: true): "the changed bytes, which may be in any value"
    case .backup(hasDigest: false): "the backup: no check finds damage, but no digest proves it"
    }
  }

  /// Returns `entry 7` or `entries 7 to 9`.
  package static func text(ofEntries range: ClosedRange<UInt64>) -> String {
    let (first, last) = (range.lowerBound, range.upperBound)
    return first == last ? "entry \(first)" : "entries \(first) to \(last)"
  }

  private static func text(_ ranges: [ClosedRange<Int64>]) -> String {
    let shown = ranges.prefix(listedCountMax).map { range in
      if range.upperBound == .max { return "\(range.lowerBound) and later" }
      let (first, last) = (range.lowerBound, range.upperBound)
      return first == last ? "\(first)" : "\(first)…\(last)"
    }
    let rest = ranges.count > shown.count ? " and \(ranges.count - shown.count) more ranges" : ""
    let isOne = ranges.count == 1 && ranges[0].lowerBound == ranges[0].upperBound
    return "revision\(isOne ? "" : "s") \(shown.joined(separator: ", "))\(rest)"
  }
}

extension DataLoss.Doubt {
  /// The doubt as it follows "rows".
  fileprivate var text: String {
    switch self {
    case .damagedPage: "that damage has touched"
    case .contradicted: "that the WAL or their other versions contradict"
    case .unwritten: "that a disk which has lost the end of the WAL may have written only in part"
    case .uncommitted: "of entries that may never have been committed"
    case .refused:
      "that a put or a revocation changes, which etcd may have refused for its missing lease"
    case .guessed: "whose last write in the WAL may have failed"
    case .disputed: "that another source has otherwise"
    }
  }
}

extension [DataLoss] {
  /// The keys that a file has and the result does not serve; those that are only doubted are kept.
  package var unservedKeys: Set<[UInt8]> {
    Set(filter { $0.isOfKeys && $0.kind != .doubtful }.flatMap(\.keys))
  }

  /// The same for people to read: one loss for all small buckets of which nothing is known.
  package var condensed: [DataLoss] {
    let nouns: [(bucket: EtcdBucket, noun: String)] = [
      (.lease, "leases"), (.authUsers, "users"), (.authRoles, "roles"), (.auth, "auth settings"),
      (.alarm, "alarms"), (.members, "the member list"),
    ]
    let found = nouns.map { (loss: DataLoss(.mayBeLost, .bucket($0)), noun: $1) }
      .filter { contains($0.loss) }
    if contains(where: { $0.subject == .anything }) {
      return filter { loss in !found.contains { $0.loss == loss } }
    }
    guard found.count > 1 else { return self }
    let all = DataLoss(.mayBeLost, .told("changes of " + listed(found.map(\.noun))))
    return compactMap { loss in
      loss == found[0].loss ? all : found.contains { $0.loss == loss } ? nil : loss
    }
  }
}
