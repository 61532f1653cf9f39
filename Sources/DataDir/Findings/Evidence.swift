/// The data that a problem reports as lost, and the data that its check relies on.
///
/// It shows which finding explains another one: a finding follows from an earlier one if that one
/// reports the loss of data that the later check relied on. For example, an unreadable page
/// explains missing revisions, and these explain a row that does not follow from the previous rows
/// of its key. A row with damaged bytes is explained only by damage to its own page.
package struct Evidence: Sendable {
  /// Data that checks rely on and that damage can destroy.
  struct Data: OptionSet, Sendable {
    let rawValue: Int

    /// Records of the log.
    static let log = Data(rawValue: 1)
    /// Content of the snapshot files.
    static let snapshots = Data(rawValue: 2)
    /// The database file, or its end.
    static let database = Data(rawValue: 4)
    /// Pages of one bucket, or of all if the finding names none.
    static let pages = Data(rawValue: 8)
    /// Which pages are free.
    static let freelist = Data(rawValue: 16)
    /// Rows of bucket `key`.
    static let rows = Data(rawValue: 32)
    /// Sequence of the rows of a key.
    static let history = Data(rawValue: 64)
    /// The member list in the database or in a snapshot file.
    static let members = Data(rawValue: 128)
    /// The consistent index in the database.
    static let index = Data(rawValue: 256)
    /// Anything in the database.
    static let content: Data = [.database, .pages, .freelist, .rows, .history]
  }

  /// Position in the order of explanations; a finding never follows from one of a later stage.
  ///
  /// It begins at the raw bytes: 0 for whole files and the log, 10 snapshots, 20 the database file,
  /// 30 its pages, 35 rows, 40 buckets, 50 to 60 their sequence, 70 and more the comparisons.
  package let stage: Int
  /// Data that is lost if this is found.
  let losses: Data
  /// Data that the check relies on, besides the bytes at the place of the finding.
  let basis: Data

  /// Explains nothing, and follows from nothing.
  static let independent = stage(100)

  static func stage(_ stage: Int, loses losses: Data = [], reliesOn basis: Data = []) -> Evidence {
    Evidence(stage: stage, losses: losses, basis: basis)
  }
}
