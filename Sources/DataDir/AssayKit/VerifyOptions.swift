/// The options of `assay verify`.
public struct VerifyOptions: Sendable {
  /// Directory of the first path's WAL, if the server runs with `--wal-dir`.
  public var walDirectory: String?
  /// Path of the file that starts a member; its data directory is verified first.
  public var deployment: String?
  /// The systemd unit that runs that file; it is enough by itself.
  public var unit: String?
  /// Whether the database is compared with a replay of the WAL, and a repair is planned.
  public var replays = true
  /// Whether hashes take the place of keys and values.
  public var redacts = false
  /// Whether the members that are not named are lost for good, so that the plan does without them.
  public var areOthersLost = false
  /// Whether each path is a folder of backups, and stands for its newest one.
  public var takesNewest = false
  /// Limits on backup age, key count, alarms and quota use.
  public var limits = Limits()

  /// The backup to which all named members are to go back; nil to plan what loses least.
  package var backup: String?
  /// Client URLs for steps, if no file shows any.
  package var endpoints: String?
  /// The `--cacert`, `--cert` and `--key` options for steps, in the place of those of a deployment.
  package var certificateOptions: [String] = []

  /// Creates the defaults.
  public init() {}

  /// The options that `assay recover` needs to make the same plan.
  var words: [String] {
    let values = [
      ("--wal-dir", walDirectory), ("--deployment", deployment), ("--unit", unit),
      ("--from", backup),
    ]
    return values.flatMap { name, value in value.map { [name, $0] } ?? [] }
      + (areOthersLost ? ["--alone"] : []) + (takesNewest ? ["--newest"] : [])
  }
}
