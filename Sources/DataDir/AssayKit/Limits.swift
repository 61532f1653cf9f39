internal import ByteCoding
internal import DataDirCheck
internal import DataDirReading
internal import Deployments
internal import Findings

/// What an operator expects of a member or a backup, besides that it is sound.
public struct Limits: Sendable {
  /// A limit, by its name in JSON and in metrics.
  public enum Kind: String, CaseIterable, Sendable {
    /// The age of a backup.
    case age
    /// The fall in the number of keys from one backup to the next.
    case keyDrop = "key-drop"
    /// An active alarm.
    case alarm
    /// The size of the database, as a share of its quota.
    case quota
  }

  /// Greatest age of a backup, in seconds.
  public var ageSecondsMax: Int64?
  /// Greatest fall in the number of keys, in percent.
  public var keyDropPercentMax: Int?
  /// Whether no alarm may be active.
  public var forbidsAlarms = false
  /// Greatest size of a database, in percent of the quota.
  public var quotaPercentMax: Int?
  /// The quota of the server; unless it is set, that of the deployment, or etcd's default of 2 GiB.
  public var quotaByteCount = 2 << 30 { didSet { isQuotaGiven = true } }
  private var isQuotaGiven = false

  /// How far the clock of a file server may be ahead.
  private static let clockSkewSecondsMax: Int64 = 600

  /// Creates no limits.
  public init() {}

  /// The limits that are set.
  public var kinds: [Kind] {
    let areSet = [
      ageSecondsMax != nil, keyDropPercentMax != nil, forbidsAlarms, quotaPercentMax != nil,
    ]
    return zip(Kind.allCases, areSet).filter(\.1).map(\.0)
  }

  /// Takes the quota of a deployment, unless one is set.
  ///
  /// - Throws: ``AssayError`` if a limit needs the quota, and the deployment does not show it.
  mutating func takeQuota(of deployment: Deployment) throws(AssayError) {
    guard quotaPercentMax != nil, !isQuotaGiven else { return }
    let (name, text) = ("quota-backend-bytes", deployment["quota-backend-bytes"] ?? "0")
    // Go reads a number with a leading zero as octal.
    guard let count = Int(text), String(count) == text, !deployment.unresolved.contains(name),
      deployment.doubt == nil || deployment.product != nil
    else {
      throw AssayError(
        description: "\(shown(deployment.path)): its quota is not known; give --\(name)"
      )
    }
    // As in etcd, 0 is the default, and a negative number is no quota.
    if count != 0 { quotaByteCount = count < 0 ? .max : count }
  }

  /// Returns the limits that a path exceeds.
  ///
  /// - Parameters:
  ///   - report: The report on the path.
  ///   - ageSeconds: Time since its file was written; nil for a data directory.
  ///   - earlier: Path and number of keys of the backup before it; nil if there is none.
  /// - Returns: At most one of each kind.
  func exceeded(
    by report: TargetReport,
    ageSeconds: Int64?,
    earlier: (path: String, keyCount: Int)?
  ) -> [ExceededLimit] {
    var found: [ExceededLimit] = []
    func add(_ kind: Kind, _ text: String) {
      found.append(ExceededLimit(kind: kind, path: report.path, text: text))
    }
    if let ageSeconds, let limit = ageSecondsMax, ageSeconds > limit {
      add(.age, "it is \(Self.span(ageSeconds)) old; the limit is \(Self.span(limit))")
    }
    // A file with a future time stays the newest, so no later backup would be checked.
    if let ageSeconds, ageSecondsMax != nil, ageSeconds < -Self.clockSkewSecondsMax {
      add(.age, "its time lies \(Self.span(-ageSeconds)) in the future, which hides newer backups")
    }
    if let earlier, let count = report.facts.keys, let limit = keyDropPercentMax,
      (earlier.keyCount - count) * 100 > earlier.keyCount * min(max(limit, 0), 100)
    {
      let before = "\(shown(earlier.path)) has \(grouped(earlier.keyCount))"
      add(
        .keyDrop,
        "it has \(countedGrouped(count, "key")), and \(before); the limit is \(limit)% fewer"
      )
    }
    if forbidsAlarms, !report.alarms.isEmpty {
      add(.alarm, "an alarm is active: " + listed(report.alarms.map(\.problem.name)))
    }
    if let size = report.databaseByteCount, let limit = quotaPercentMax,
      Int128(size) * 100 > Int128(quotaByteCount) * Int128(limit)
    {
      let quota = "\(limit)% of the quota of \(grouped(quotaByteCount))"
      add(.quota, "the database has \(grouped(size)) bytes; the limit is \(quota)")
    }
    return found
  }

  /// Returns a time such as `26h5m`.
  private static func span(_ seconds: Int64) -> String {
    let parts = [(seconds / 3600, "h"), (seconds / 60 % 60, "m"), (seconds % 60, "s")]
    return seconds == 0 ? "0s" : parts.filter { $0.0 > 0 }.map { "\($0)\($1)" }.joined()
  }
}

/// A limit that a path exceeds.
public struct ExceededLimit: Sendable {
  /// Which limit.
  public var kind: Limits.Kind
  /// The path.
  public var path: String
  /// What was found, and what the limit is.
  public var text: String

  /// Writes the fields of its JSON object.
  func writeFields(to writer: inout JSONWriter) {
    writer.field("limit", kind.rawValue)
    writer.field("path", path)
    writer.field("text", text)
  }
}

extension TargetReport {
  /// Size of the database as etcd compares it with the quota; nil without a database.
  var databaseByteCount: Int? {
    parts?.backend.map { Int(clamping: Int128($0.pageCount) * Int128($0.pageByteCount)) }
  }

  /// Number of active alarms.
  var alarmCount: Int { alarms.count }

  fileprivate var alarms: [Finding] {
    findings.filter { $0.isOne(of: [.noSpaceAlarm, .corruptAlarm, .unknownAlarm]) }
  }
}
