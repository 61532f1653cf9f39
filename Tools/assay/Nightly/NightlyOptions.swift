internal import AssayKit

/// The options of `verify` for a job that runs without a person.
extension Option {
  /// All of them but ``reportFormat``.
  static let nightly =
    [quiet, metricsFile, newest, ageMax, keyDropMax, failOnAlarm, quotaUseMax, quota, server]
    + connection

  /// `-w`, which also takes `prometheus`.
  static let reportFormat = choice(
    writeOut.name,
    OutputFormat.allCases.map(\.rawValue) + ["prometheus"],
    shorthand: "w",
    writeOut.summary
  )
  /// `-q`.
  static let quiet = flag("quiet", shorthand: "q", "print nothing if the exit status is 0")
  /// `--output`, the file for node_exporter.
  static let metricsFile = text(
    "output",
    "FILE",
    "with -w prometheus: replace this file atomically"
  )
  /// `--newest`.
  static let newest = flag("newest", "of a folder of backups, verify only the newest")
  /// `--endpoints`, as in etcdctl.
  static let server = text("endpoints", "URL", "get the database from the member's own server")

  fileprivate static let ageMax = text("max-age", "TIME", "fail on an older backup, such as 26h")
  fileprivate static let keyDropMax = number(
    "max-key-drop",
    "PERCENT",
    "fail if more keys are gone since the backup before"
  )
  fileprivate static let failOnAlarm = flag("fail-on-alarm", "fail if an alarm is active")
  fileprivate static let quotaUseMax = number(
    "max-quota-use",
    "PERCENT",
    "fail if the database uses more of its quota"
  )
  fileprivate static let quota = number(
    "quota-backend-bytes",
    "N",
    "the quota (default: that of the deployment, or 2 GiB)"
  )
}

extension ParsedArguments {
  /// Whether `-w prometheus` was given.
  var writesMetrics: Bool { text(.reportFormat) == "prometheus" }

  /// Returns the limits that the command line sets.
  func limits() throws(UsageError) -> Limits {
    var limits = Limits()
    if let word = text(.ageMax) {
      limits.ageSecondsMax = seconds(in: word)
      guard limits.ageSecondsMax != nil else {
        throw UsageError("option '--max-age' takes a time such as 90m, 26h or 7d, not '\(word)'")
      }
    }
    limits.keyDropPercentMax = try integer(.keyDropMax, in: 0...100)
    limits.forbidsAlarms = has(.failOnAlarm)
    limits.quotaPercentMax = try integer(.quotaUseMax, in: 1...100)
    // For etcd, 0 stands for the default.
    if let quota = try integer(.quota) {
      limits.quotaByteCount = quota > 0 ? quota : limits.quotaByteCount
    }
    return limits
  }
}

/// Reads a time such as `26h` or `1d12h`; nil for any other text.
private func seconds(in text: String) -> Int64? {
  let units: [Character: Int64] = ["s": 1, "m": 60, "h": 3_600, "d": 86_400]
  var (rest, sum) = (text[...], Int64(0))
  repeat {
    let digits = rest.prefix(while: \.isNumber)
    rest = rest.dropFirst(digits.count)
    guard let count = Int32(digits), let unit = rest.popFirst().flatMap({ units[$0] }) else {
      return nil
    }
    sum = min(sum + Int64(count) * unit, .max / 2)
  } while !rest.isEmpty
  return sum
}
