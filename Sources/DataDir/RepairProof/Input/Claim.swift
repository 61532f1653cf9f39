package import Applying
package import DataDirCheck
package import EtcdMessages
package import SchemaFormat

/// What a repair says of its result: this base, and these entries, lead to these files.
///
/// Each clause of a ``Proof`` holds a part of it to the sources. Taken as they are: the facts of the
/// base, which are read like all others; whether the new files list one voter; and the choice among
/// the outcomes that some release or flag gives an entry.
package struct Claim {
  /// Where the first state comes from.
  package enum Base {
    /// It is empty.
    case empty
    /// It is the database of a source; rows that this has lost come from elsewhere.
    case database(SourceFacts)
    /// It is what a restore has made of a backup; the operator may vouch that it was this one.
    case restored(SourceFacts, isVouchedFor: Bool)
    /// It is put together from single rows, which proves nothing.
    case salvage

    var source: SourceFacts? {
      switch self {
      case .database(let source), .restored(let source, _): source
      case .empty, .salvage: nil
      }
    }
  }

  /// The state before the first entry that is applied.
  package struct Start {
    /// Calls a body with the key and the encoded value of each row, in order.
    package typealias Reader = (_ body: (RevisionKey, RawSpan) -> Void) throws -> Void

    /// The last entry that it has applied.
    package var index: UInt64 = 0
    /// Its current revision.
    package var revision: Int64 = 1
    /// The revision of its last compaction; 0 for none.
    package var compaction: Int64 = 0
    /// Its rows, in order.
    package var rows: RowList = []
    /// Its other buckets.
    package var buckets: Buckets = [:]
    /// Reads its rows.
    package var reader: Reader = { _ in }

    /// Creates the empty state.
    package init() {}
  }

  /// What the other members say while they run, and are a quorum without this one.
  package struct RunningQuorum {
    /// Their term.
    package var term: UInt64
    /// Whether they have dropped the member, and nothing shows that an entry of its log did that.
    package var mayBeForced: Bool

    /// Describes them.
    package init(term: UInt64, mayBeForced: Bool) {
      (self.term, self.mayBeForced) = (term, mayBeForced)
    }
  }

  /// The members whose database is the base, and which replace the member; nil for a repair.
  package var runningQuorum: RunningQuorum?
  /// Where ``start`` comes from.
  package var base = Base.empty
  /// The first state.
  package var start = Start()
  /// The WAL that has the last entry of the result; nil for none.
  package var log: LogFacts?
  /// Whether the member's WAL is given up, because it may be of another history than its database.
  package var setsLogAside = false
  /// Whether the database is given up instead.
  package var setsDatabaseAside = false
  /// Whether no member that goes on has a longer log, so that the result must have the rows of all.
  package var isNewest = false
  /// The files that are written.
  package var result: RepairResult
  /// The release and the flags with which the entries are applied.
  package var options = ApplyOptions()
  /// Returns what chooses among the outcomes that some release or flag gives an entry.
  package var arbiter: () -> (any Arbiter)? = { nil }

  /// Begins a claim with an empty base.
  package init(_ result: RepairResult) { self.result = result }
}

/// The contents of a repaired directory or database, without a word on where they come from.
package struct RepairResult: Sendable {
  /// Which state of the cluster a result is said to be.
  package enum State: Equatable, Sendable {
    /// The one after its last entry.
    case latest
    /// The keys of an earlier revision, with the index of that moment if it is known.
    case earlier(revision: Int64, index: UInt64?)
    /// None: each key has its newest value that can be read.
    case mixed
  }

  /// Which state it is said to be.
  package var state = State.latest
  /// The last entry that its database has applied.
  package var consistentIndex: UInt64
  /// The last entry of its WAL.
  package var lastIndex: UInt64
  /// The revision of its last compaction; 0 for none.
  package var compaction: Int64 = 0
  /// Checksums of its rows, in order.
  package var rows: [RowSum] = []
  /// Its other buckets.
  package var buckets: Buckets = [:]
  /// Term and vote in its new WAL; nil if the old WAL and the snapshot files stay.
  package var newLog: HardState?
  /// The entries of that WAL, once it is written.
  package var entries: [HashedEntry] = []
  /// The member whose directory it is; nil if the old WAL stays.
  package var memberID: UInt64?
  /// Whether the member is the only voter, so that nobody sends it what it lacks.
  package var isAlone = true
  /// Whether it removes the learners, although the operator has not asked for that.
  package var dropsLearners = false

  /// Describes a result without rows.
  package init(consistentIndex: UInt64, lastIndex: UInt64) {
    (self.consistentIndex, self.lastIndex) = (consistentIndex, lastIndex)
  }
}
