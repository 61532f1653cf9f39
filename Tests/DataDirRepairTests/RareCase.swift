import PropertyTesting
import RepairLaws
import Testing

/// A case of a repair law with a rare combination of life and damage.
struct RareCase: CustomTestStringConvertible, Sendable {
  let testDescription: String
  let law: Law
  let seed: UInt64
  let number: Int

  private init(_ text: String, _ law: Law, _ seed: UInt64, _ number: Int) {
    (testDescription, self.law, self.seed, self.number) = (text, law, seed, number)
  }

  static let all = [
    Self("a lost log beside a learner", RepairLaws.withPeers(), 1007, 6),
    Self("lost snapshots of a purged log", RepairLaws.alone(), 1011, 10),
    Self("a log that ends as an older copy", RepairLaws.alone(), 1056, 5),
    Self("nothing left but a backup from before a restore", RepairLaws.alone(), 1111, 6),
    Self("a fork of two rows", RepairLaws.alone(), 1145, 8),
    Self("a backup from before a purged restore", RepairLaws.furtherSource(), 1019, 1),
    Self("an old tree behind a damaged log", RepairLaws.consistent(), 1065, 2),
    Self("a tree that ends before its compaction", RepairLaws.pages(), 1014, 7),
    Self("a tombstone that only a newer leaf lacks", RepairLaws.pages(), 1058, 10),
    Self("an older state that is ahead of the log", RepairLaws.ends(), 1070, 11),
    Self("neither log nor database", RepairLaws.consistent(), 1130, 9),
    Self("a wrong row that the log cannot mend", RepairLaws.alone(), 2044, 11),
    Self("a lost log beside a copy of the member", RepairLaws.alone(), 2079, 5),
    Self("a twin without anything to compare", RepairLaws.consistent(), 2032, 2),
    Self("an old root in the place of a leaf", RepairLaws.pages(), 3113, 5),
    Self("a wrong value before the wanted revision", RepairLaws.moments(), 3017, 4),
    Self("a root that is older than its rows", RepairLaws.pages(), 3457, 11),
    Self("a commit behind a torn write", RepairLaws.alone(), 4122, 10),
    Self("a wrong value whose entry is in a dropped segment", RepairLaws.alone(), 5001, 9),
    Self("a root from before a restore", RepairLaws.alone(), 5068, 6),
    Self("a fork that only a free page shows", RepairLaws.consistent(), 6273, 9),
    Self("a bad sector under both meta pages", RepairLaws.consistent(), 6240, 1),
    Self("a later backup at the revision of the restore", RepairLaws.alone(), 7099, 4),
    Self("one leaf in the place of the whole tree", RepairLaws.ends(), 7169, 3),
    Self("a leaf that begins after its separator", RepairLaws.pages(), 7300, 3),
    Self("a lost leaf during a compaction", RepairLaws.pages(), 8245, 1),
    Self("a lost write that the older state has, too", RepairLaws.pages(), 8289, 11),
    Self("a last root on a free page", RepairLaws.ends(), 9026, 8),
    Self("a comparison with a row that is lost", RepairLaws.pages(), 1_116_510_685, 51),
    Self("a bucket that both meta pages lack", RepairLaws.buckets(), 0xc0c9_d88e_e78e_a119, 9),
    Self("an old root with a higher index", RepairLaws.alone(), 12036, 6),
    Self("a removed member whose log does not overlap", RepairLaws.alone(), 12120, 1),
    Self("a later put with a lease that is lost", RepairLaws.buckets(), 12203, 7),
    Self("a new key behind an old leaf", RepairLaws.ends(), 1, 5),
    Self("an old tree after an alarm has ended", RepairLaws.alone(), 14036, 5),
    Self("a root from before a restore, and an alarm", RepairLaws.consistent(), 8130, 11),
    Self("a copy of the first sector in the log", RepairLaws.consistent(), 10086, 2),
    Self("a rollback to the restore", RepairLaws.mixedFiles(), 0x81df_59b8_26f2_f7ac, 21),
    Self("a log from before a forced start", RepairLaws.alone(), 0x81df_59b8_26f2_f7ad, 26),
    Self("a fork beside a log without ids", RepairLaws.consistent(), 0x81df_59b8_26f2_f7b9, 2),
    Self("the directory that a restore has left", RepairLaws.alone(), 0x55ae_c41d_4791_d98f, 5),
    Self("a learner behind damage", RepairLaws.consistent(), 0x55ae_c41d_4791_d992, 28),
    Self("a compacted row on an old leaf", RepairLaws.furtherSource(), 0x55ae_c41d_4791_d99c, 4),
    Self("a comparison after a refused put", RepairLaws.pages(), 0x784d_2a5d_fef2_1fd4, 7),
    Self("skipped writes before a later alarm", RepairLaws.mixedFiles(), 0x784d_2a5d_fef2_1fd4, 26),
    Self("an old leaf beside a lost page", RepairLaws.alone(), 0x784d_2a5d_fef2_1fd6, 2),
    Self("a wrong value in the last row", RepairLaws.consistent(), 0x784d_2a5d_fef2_1fd6, 11),
    Self("a wrong value that a backup outvotes", RepairLaws.moments(), 0x784d_2a5d_fef2_1fe4, 33),
    Self("skipped writes before a revocation", RepairLaws.mixedFiles(), 0xca37_f404_54e7_ab85, 11),
    Self("an old tree without a log", RepairLaws.alone(), 0xca37_f404_54e7_aba0, 5),
    Self("a stale leaf in a compacted tree", RepairLaws.consistent(), 0xca37_f404_54e7_ab89, 11),
    Self("a compaction that no entry asks for", RepairLaws.bits(), 0x15, 40),
    Self("a role that does not decode", RepairLaws.bits(), 0x3, 10),
    Self("a term that no entry has", RepairLaws.bits(), 0x1e, 53),
    Self("a role under another name", RepairLaws.bits(), 0x20, 49),
    Self("a lost alarm before later entries", RepairLaws.bits(), 0x21, 3),
    Self("a bucket whose count is zero", RepairLaws.bits(), 0x36, 24),
    Self("a copied backup with an alarm", RepairLaws.mixedFiles(), 0x1b5c, 15),
    Self("a copied backup without a permission", RepairLaws.mixedFiles(), 0x1b64, 12),
    Self("a copied backup without an alarm", RepairLaws.mixedFiles(), 0x1b6c, 22),
    Self("skipped puts that no compaction hides", RepairLaws.mixedFiles(), 0x1b6e, 21),
    Self("a copied backup behind a snapshot", RepairLaws.mixedFiles(), 0x1b8d, 3),
    Self("a copied backup before an alarm", RepairLaws.mixedFiles(), 0x1b91, 5),
    Self("a copied backup before several alarms", RepairLaws.mixedFiles(), 0x1ba6, 28),
    Self("a copy at the index of a copied backup", RepairLaws.mixedFiles(), 0x1b5b, 1),
    Self("a member that is rolled back to no keys", RepairLaws.mixedFiles(), 0x1bfb, 21),
    Self("an old index beside a damaged WAL", RepairLaws.furtherSource(), 0x1f53, 25),
    Self("an origin whose index meets a purged WAL", RepairLaws.furtherSource(), 0x1f6f, 11),
    Self("a count that hides the last row of a leaf", RepairLaws.bits(), 0x1f81, 8),
    Self("a later deletion of a key in a lost page", RepairLaws.pages(), 0x1f73, 15),
    Self("a fork that a compaction hides", RepairLaws.consistent(), 0x8839_62b9_8932_8d01, 3),
    Self(
      "a copy that mends the log, and disputes a row",
      RepairLaws.alone(),
      0xdadf_91c4_b5db_90c2,
      9
    ),
  ]
}
