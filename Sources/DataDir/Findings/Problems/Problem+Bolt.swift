/// Problems of the database's pages (family B).
extension Problem {
  /// B1: one of the two metas is not valid.
  package static let metaInvalid = Problem(
    "bolt.meta-invalid",
    "B1",
    "one meta page is not valid",
    .warning,
    .bolt,
    consequence:
      "etcd uses the other meta page; if this one was newer, its last commit is lost",
    references: ["bbolt#778"],
    evidence: .stage(40, reliesOn: .database),
    traits: .harmlessAsWarning,
    redacts: .detailsOfKey
  )
  /// B1: one meta page is several commits older than the other.
  package static let metaStale = Problem(
    "bolt.meta-stale",
    "B1",
    "one meta page is several commits old",
    .warning,
    .bolt,
    consequence:
      "etcd uses the newer one, but a synced write is lost, so other pages may be old, too; "
      + "check the write cache of the disk",
    evidence: .stage(40, reliesOn: .database),
    traits: .harmlessAsWarning,
    redacts: .detailsOfKey
  )
  /// B1: neither meta is valid.
  package static let noMeta = Problem(
    "bolt.no-valid-meta",
    "B1",
    "no meta page is valid",
    .error,
    .bolt,
    consequence: "etcd refuses to start: invalid database",
    references: ["etcd#9214"],
    evidence: .stage(21, loses: .database, reliesOn: .database),
    traits: .spoilsDatabase,
    redacts: .detailsOfKey
  )
  /// B1: there is no database.
  package static let noDatabase = Problem(
    "bolt.database-missing",
    "B1",
    "the database is missing",
    .error,
    .bolt,
    consequence: "etcd refuses to start: failed to recover v3 backend from snapshot",
    references: ["etcd#9214"],
    evidence: .stage(20, loses: .database),
    traits: [.decidesStart, .harmlessAsWarning, .spoilsDatabase],
    redacts: .detailsOfKey
  )
  /// B1: the newer meta page's tree is damaged, but the older one's is not.
  package static let otherTreeWhole = Problem(
    "bolt.older-tree-whole",
    "B1",
    "the other meta page leads to an undamaged tree",
    .notice,
    .bolt,
    consequence: "`bbolt surgery revert-meta-page` goes back to it, and etcd then replays the "
      + "newer entries: none that the WAL still has is lost",
    references: ["bbolt#778"],
    evidence: .stage(80, reliesOn: .content),
    redacts: .detailsOfKey
  )
  /// B1: the trees of both metas are damaged.
  package static let otherTreeDamaged = Problem(
    "bolt.older-tree-damaged",
    "B1",
    "the tree of the other meta page is damaged, too",
    .notice,
    .bolt,
    consequence: "going back by one commit does not help",
    references: ["bbolt#778"],
    evidence: .stage(80, reliesOn: .content),
    redacts: .detailsOfKey
  )
  /// B2: the file ends before the high-water mark of the meta page.
  package static let fileTooShort = Problem(
    "bolt.file-too-short",
    "B2",
    "file is shorter than its high-water mark",
    .error,
    .bolt,
    consequence: "etcd panics or is killed by a bus error when it reads past the end",
    references: ["etcd#18642", "etcd#13406", "rancher/rancher#35248"],
    evidence: .stage(20, loses: .database, reliesOn: .database),
    traits: [.decidesStart, .harmlessAsWarning, .spoilsDatabase],
    redacts: .detailsOfKey
  )
  /// B2: the file is longer than the address space of a process.
  package static let fileTooLong = Problem(
    "bolt.file-too-long",
    "B2",
    "file is too long to be mapped",
    .error,
    .bolt,
    consequence: "etcd panics when it opens the database; a damaged file system gives such a size",
    references: ["etcd#8915"],
    evidence: .stage(20, reliesOn: .database),
    traits: .spoilsDatabase,
    redacts: .detailsOfKey
  )
  /// B2: a field of a valid meta page has an impossible value.
  package static let metaField = Problem(
    "bolt.meta-out-of-bounds",
    "B2",
    "meta page points outside the database",
    .error,
    .bolt,
    consequence: "etcd panics when it opens the database",
    evidence: .stage(20, loses: .database),
    traits: .spoilsDatabase,
    redacts: .detailsOfKey
  )
  /// B2: a valid meta page has a page size that is not the file's.
  package static let metaPageSize = Problem(
    "bolt.meta-page-size",
    "B2",
    "page size in a meta page is not that of the database",
    .error,
    .bolt,
    consequence: "etcd panics when it opens the database, or refuses to",
    evidence: .stage(20, loses: .database),
    traits: .spoilsDatabase,
    redacts: .detailsOfKey
  )
  /// B3: a branch page or bucket refers to a page outside the database.
  package static let outOfBounds = Problem(
    "bolt.page-out-of-bounds",
    "B3",
    "reference to a page that is out of bounds",
    .error,
    .bolt,
    consequence: "etcd panics when it follows the reference; everything below it is lost",
    references: ["etcd#18642", "etcd#10722"],
    evidence: .stage(30, loses: .pages, reliesOn: .database),
    traits: .spoilsDatabase,
    redacts: .detailsOfKey
  )
  /// B3: a page is neither used nor free.
  package static let unreachable = Problem(
    "bolt.page-unreachable",
    "B3",
    "page is neither reachable nor free",
    .warning,
    .bolt,
    consequence: "etcd runs; the page is never used again until a defragmentation",
    evidence: .stage(50, reliesOn: [.database, .pages, .freelist]),
    redacts: .detailsOfKey
  )
  /// B4: two references lead to one page.
  package static let doubleReference = Problem(
    "bolt.page-referenced-twice",
    "B4",
    "page is referenced more than once",
    .error,
    .bolt,
    consequence: "etcd panics at start, or the next write destroys the data of one reference",
    references: ["etcd#18642", "bbolt#335"],
    evidence: .stage(30, loses: .pages, reliesOn: .database),
    traits: .spoilsDatabase,
    redacts: .detailsOfKey
  )
  /// B5: the freelist offers a page that is in use.
  package static let freeAndReachable = Problem(
    "bolt.used-page-free",
    "B5",
    "page in use is on the freelist",
    .error,
    .bolt,
    consequence:
      "the next write overwrites it: \"page … already freed\", or data are lost without an error",
    references: ["etcd#17084", "bbolt#402"],
    evidence: .stage(40, loses: .freelist, reliesOn: [.database, .pages]),
    traits: .spoilsDatabase,
    redacts: .detailsOfKey
  )
  /// B5: the freelist itself is damaged.
  package static let freelist = Problem(
    "bolt.freelist-malformed",
    "B5",
    "freelist is malformed",
    .error,
    .bolt,
    consequence: "etcd panics when it loads the freelist, or hands out wrong pages",
    references: ["etcd#17084"],
    evidence: .stage(40, loses: .freelist, reliesOn: [.database, .pages]),
    traits: .spoilsDatabase,
    redacts: .detailsOfKey
  )
  /// B6: keys are not in order.
  package static let keyOrder = Problem(
    "bolt.keys-unordered",
    "B6",
    "key is not greater than the one before it",
    .error,
    .bolt,
    consequence: "etcd starts but does not find some keys, because searches go the wrong way",
    references: ["bbolt#1033"],
    evidence: .stage(36, loses: .pages, reliesOn: .database),
    traits: .spoilsDatabase,
    redacts: .details
  )
  /// B6: a key is outside the bounds that the branch pages give.
  package static let keyBounds = Problem(
    "bolt.keys-out-of-bounds",
    "B6",
    "key is outside the bounds of its page",
    .error,
    .bolt,
    consequence: "etcd starts but does not find some keys, because searches never reach them",
    references: ["bbolt#1033"],
    evidence: .stage(30, loses: .pages, reliesOn: .database),
    traits: .spoilsDatabase,
    redacts: .details
  )
  /// B7: a page has the number of another page.
  package static let pageNumber = Problem(
    "bolt.page-number",
    "B7",
    "page is zeroed, or overwritten by other data",
    .error,
    .bolt,
    consequence:
      "etcd panics when it reads the page: \"Page expected to be: …, but self identifies as …\"",
    references: ["etcd#18096", "etcd#20271"],
    evidence: .stage(30, loses: .pages, reliesOn: .database),
    traits: .spoilsDatabase,
    redacts: .detailsOfKey
  )
  /// B7: a page has a type that is not possible at its place.
  package static let pageKind = Problem(
    "bolt.page-type",
    "B7",
    "page does not have the expected type",
    .error,
    .bolt,
    consequence: "etcd panics when it reads the page; everything below it is lost",
    references: ["etcd#18096"],
    evidence: .stage(30, loses: .pages, reliesOn: .database),
    traits: .spoilsDatabase,
    redacts: .detailsOfKey
  )
  /// B7: an element or an overflow run reaches outside its page.
  package static let pageLayout = Problem(
    "bolt.page-malformed",
    "B7",
    "page is malformed",
    .error,
    .bolt,
    consequence: "etcd reads wrong bytes or is killed by a bus error; the page's rows are lost",
    references: ["etcd#18096"],
    evidence: .stage(30, loses: .pages, reliesOn: .database),
    traits: .spoilsDatabase,
    redacts: .detailsOfKey
  )
  /// B7: a page has more items than its header says.
  package static let countTooLow = Problem(
    "bolt.count-too-low",
    "B7",
    "page has more items than its header says",
    .error,
    .bolt,
    consequence: "etcd does not see the further items, and drops them when it writes the page",
    evidence: .stage(30, loses: .pages, reliesOn: .database),
    traits: .spoilsDatabase,
    redacts: .key
  )
  /// B8: unreachable pages hold rows that the tree does not have.
  package static let orphanRows = Problem(
    "bolt.orphan-rows",
    "B8",
    "rows are in pages that the tree does not reach",
    .error,
    .bolt,
    consequence: "etcd starts and serves without these rows: data is lost",
    references: ["bbolt#1033", "etcd#19584"],
    evidence: .stage(40, loses: .rows, reliesOn: [.database, .pages]),
    traits: .spoilsDatabase,
    redacts: .detailsOfKey
  )
  /// B8: rows of a transaction that never became durable.
  package static let uncommittedRows = Problem(
    "bolt.uncommitted-rows",
    "B8",
    "free pages hold rows above the last revision",
    .notice,
    .bolt,
    consequence:
      "none: the rows are from a commit that never finished, or from free pages of the server "
      + "that the snapshot was taken from",
    evidence: .stage(50, reliesOn: [.database, .pages, .freelist]),
    redacts: .detailsOfKey
  )
  /// B9: a bucket that etcd does not have.
  package static let unknownBucket = Problem(
    "bolt.bucket-unknown",
    "B9",
    "bucket is unknown to etcd",
    .warning,
    .bolt,
    consequence:
      "etcd ignores it; if its name is damaged, the data of the original bucket are missing",
    references: ["etcd#13109"],
    evidence: .stage(40, loses: .pages, reliesOn: [.database, .pages]),
    traits: .harmlessAsWarning,
    redacts: .detailsOfKey
  )
  /// B9: a bucket that every server creates is missing.
  package static let missingBucket = Problem(
    "bolt.bucket-missing",
    "B9",
    "bucket is missing",
    .error,
    .bolt,
    consequence: "every server creates it at start, so it existed, and its data are lost",
    references: ["etcd#13109"],
    evidence: .stage(40, loses: .pages, reliesOn: [.database, .pages]),
    traits: .spoilsDatabase,
    redacts: .detailsOfKey
  )
  /// B9: the root bucket has a key with a value instead of a bucket.
  package static let strayPair = Problem(
    "bolt.stray-root-key",
    "B9",
    "root bucket has a key that is not a bucket",
    .error,
    .bolt,
    consequence: "etcd refuses to start: failed to create a bucket",
    evidence: .stage(40, loses: .pages, reliesOn: [.database, .pages]),
    traits: [.decidesStart, .spoilsDatabase, .mendedAsWarning],
    redacts: .detailsOfKey
  )
  /// B9: a bucket is inside a bucket of etcd, where only keys with values are allowed.
  package static let nestedBucket = Problem(
    "bolt.bucket-nested",
    "B9",
    "bucket is inside another bucket of etcd",
    .error,
    .bolt,
    consequence: "etcd treats the bucket's name as a key, and panics at start if it reads that key",
    evidence: .stage(40, loses: .pages, reliesOn: [.database, .pages]),
    traits: [.decidesStart, .deletable, .spoilsDatabase, .mendedAsWarning],
    redacts: .detailsOfKey
  )
  /// B10: a page is its own ancestor.
  package static let cycle = Problem(
    "bolt.page-cycle",
    "B10",
    "branch page refers back to its own ancestor",
    .error,
    .bolt,
    consequence: "etcd and bbolt loop forever below this page",
    references: ["bbolt#701"],
    evidence: .stage(30, loses: .pages, reliesOn: .database),
    traits: .spoilsDatabase,
    redacts: .detailsOfKey
  )
  /// B10: buckets are nested deeper than the check follows them.
  package static let nesting = Problem(
    "bolt.nesting-too-deep",
    "B10",
    "buckets are nested too deep",
    .error,
    .bolt,
    consequence: "etcd never nests buckets; the deeper ones were not checked",
    evidence: .stage(30, loses: .pages, reliesOn: .database),
    traits: .spoilsDatabase,
    redacts: .detailsOfKey
  )
}
