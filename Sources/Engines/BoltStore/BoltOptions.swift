internal import BoltFormat

/// Releases of bbolt whose behavior differs.
///
/// > Source: formats.md §5.11 and §5.13.
package enum BoltRelease: String, CaseIterable, Sendable {
  /// Up to 1.3.6, as in the first releases of etcd 3.4 and 3.5.
  ///
  /// Without a stored freelist, the file grows only by the pages it needs.
  case v1_3_6 = "1.3.6"
  /// From 1.3.7: the file grows in steps.
  case v1_3_7 = "1.3.7"
  /// From 1.4: the size below which a page is merged depends on the fill percent.
  case v1_4 = "1.4"
}

/// Options for opening a database.
package struct BoltOptions: Sendable {
  /// Whether the database is opened for reading only.
  package var isReadOnly = false
  /// Page size for a new database; an existing one keeps its own.
  package var pageByteCount = PageSize.byteCountDefault
  /// How free pages are managed in memory.
  package var freelistPolicy = FreelistPolicy.array
  /// Whether the freelist is not stored but rebuilt by a scan at open, as in etcd.
  package var noFreelistSync = false
  /// Whether free pages of the file are left alone, so that opening it need not find them.
  ///
  /// Commits then extend the file. For a few changes to a large database; needs
  /// ``noFreelistSync``, because the list would not be complete.
  package var ignoresFreePages = false
  /// Whether commits return before their data is durable; a crash may then leave any state.
  package var noSync = false
  /// Whether writes past the end of the file do not extend and sync it first; upstream
  /// `NoGrowSync`.
  package var noGrowSync = false
  /// Initial size of the memory map in bytes; upstream `InitialMmapSize`.
  package var initialMapByteCount = 0
  /// Number of bytes by which a large file grows; upstream `AllocSize`.
  package var growthByteCount = 16 << 20
  /// Maximum size of one write in bytes, unless a single page is larger.
  ///
  /// Linux caches each write as one folio, and visits all blocks of a folio when one of them is
  /// written again. With writes of 256 KiB, a random put cost twice the kernel time.
  package var writeByteCountMax = 16 << 10
  /// The bbolt release whose behavior is emulated.
  package var release = BoltRelease.v1_4
  /// Whether every commit checks the whole database before it writes the meta, and fails on damage.
  package var isStrict = false

  /// Creates the options with bbolt's defaults.
  package init() {}

  /// Creates the options with bbolt's defaults, then changes some.
  ///
  ///     let options = BoltOptions { $0.noFreelistSync = true }
  package init(_ change: (inout BoltOptions) -> Void) { change(&self) }
}
