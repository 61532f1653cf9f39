internal import ByteCoding
package import DataDirReading
package import Findings
package import SchemaFormat

/// Result of a report: the worst severity in it.
package enum Verdict: String, Sendable {
  /// Nothing was found.
  case clean
  /// Only notices.
  case notices
  /// At least one warning, but no error.
  case warnings
  /// At least one error.
  case errors

  /// Creates the verdict for some findings.
  package init(_ findings: [Finding]) {
    switch findings.map(\.severity).max() {
    case nil: self = .clean
    case .notice: self = .notices
    case .warning: self = .warnings
    case .error: self = .errors
    }
  }
}

/// Facts about a directory; unknown ones are nil.
package struct Facts: Sendable {
  /// Minor version of the server that wrote last, such as `3.5`.
  package var etcdVersion: String?
  /// The minor version as a number, such as 5 for `3.5`; nil if it is not known.
  package var minor: Int? {
    etcdVersion.flatMap { $0.hasPrefix("3.") ? Int($0.dropFirst(2)) : nil }
  }
  /// Cluster id, hexadecimal.
  package var clusterID: String?
  /// Member id, hexadecimal.
  package var memberID: String?
  /// Name of the member whose directory this is.
  package var memberName: String?
  /// Members of the cluster by id.
  package var members: [MemberRecord] = []
  /// Current revision as etcd would restore it.
  package var revision: Int64?
  /// Compact revision as etcd would restore it.
  package var compactRevision: Int64?
  /// Raft index of the last entry the database contains.
  package var consistentIndex: UInt64?
  /// Raft term of the last hard state; without a log, the term in the database.
  package var term: UInt64?
  /// HashKV at the current revision.
  package var hashKV: UInt32?
  /// First entry index in the log.
  package var walFirstIndex: UInt64?
  /// Last valid entry index in the log.
  package var walLastIndex: UInt64?
  /// Commit index of the last hard state.
  package var commit: UInt64?
  /// Raft index of the snapshot a server would load; 0 for none.
  package var snapshotIndex: UInt64?
  /// Keys that exist at the current revision.
  package var keys: Int?
  /// Rows in bucket `key`.
  package var rows: Int?
  /// Pages below the high-water mark.
  package var pages: UInt64?

  /// The release whose start is forecast: that which wrote last, but 3.4 for 3.1 to 3.3.
  package var forecastVersion: String? {
    ["3.1", "3.2", "3.3"].contains(etcdVersion) ? "3.4" : etcdVersion
  }

  /// Creates facts that are all unknown.
  package init() {}
}

/// How much was read.
package struct Coverage: Sendable {
  /// Bytes in all files that belong to etcd.
  package var byteCount = 0
  /// Bytes of these files that were read.
  package var readByteCount = 0
  /// Log records.
  package var recordCount = 0
  /// Database pages.
  package var pageCount = 0
  /// Rows of bucket `key`.
  package var rowCount = 0

  /// Creates an empty coverage.
  package init() {}
}

/// What a report has in the place of files, if it was made on another host.
package struct ReportOrigin: Sendable {
  /// Whether single pages can be fetched from that host.
  package let isConnected: Bool
  /// The hashes of its rows and entries, as the digest has them.
  package let hashes: [UInt8]
  /// The alarms, auth changes and dropped entries of its WAL; nil if an earlier release wrote it.
  package let events: [UInt8]?

  /// Describes a digest.
  package init(isConnected: Bool, hashes: [UInt8], events: [UInt8]?) {
    (self.isConnected, self.hashes, self.events) = (isConnected, hashes, events)
  }
}

/// What was found at one path.
package struct TargetReport: Sendable {
  /// The path as it was given.
  package var path: String
  /// What it is.
  package var kind: TargetKind
  /// Facts about the data at the path.
  package var facts = Facts()
  /// What was found, ordered by location.
  package private(set) var findings: [Finding] = []
  /// What could not be proven.
  package var unproven: [String] = []
  /// How much was read.
  package var covered = Coverage()
  /// Summary of each part that was read, in order.
  package var summaries: [(layer: Layer, text: String)] = []
  /// Results for the parts; nil if a single segment or snapshot file was checked.
  package var parts: DirectoryParts?
  /// Its rows and entries, once they are read; a new slot frees their memory.
  package var readings = SharedSlot()
  /// How each release of etcd would start here; empty if this was not predicted.
  package var start: [StartForecast] = []
  /// The forecast for the release that its deployment starts; nil if that is not known.
  package var deployedStart: StartForecast?

  /// Percent of the database that a compaction and a defragmentation free; nil without NOSPACE.
  package var reclaimablePercent: Int?

  /// The digests that its rows were compared with.
  package var digests: [DigestUse] = []

  /// The effect of the most severe finding on users; nil if no action is needed.
  package var impact: Impact?
  /// What a repair without further sources would do; nil if none was planned.
  package var prospect: RepairProspect?
  /// The digest that it comes from; nil if the files were read here.
  package var origin: ReportOrigin?

  /// Creates an empty report.
  package init(path: String, kind: TargetKind) {
    self.path = path
    self.kind = kind
  }

  /// The worst severity that was found.
  package var verdict: Verdict { Verdict(findings) }

  /// Findings grouped by cause, the most severe first.
  package var groups: [FindingGroup] { findings.groups }

  /// Adds findings, and keeps all findings in the order of their places.
  package mutating func add(_ more: [Finding]) {
    findings = (findings + more).ordered { $0.isBefore($1) }
  }

  /// Removes findings that another one explains.
  mutating func remove(where isExplained: (Finding) -> Bool) {
    findings.removeAll(where: isExplained)
  }

  /// Changes each finding, but not their order.
  package mutating func revise(_ change: (inout Finding) -> Void) {
    for position in findings.indices { change(&findings[position]) }
  }

  /// Stores the results for the parts, and the members that they name.
  mutating func take(_ parts: DirectoryParts) {
    self.parts = parts
    facts.members = parts.members
    facts.memberName = parts.owner.flatMap { $0.name.isEmpty ? nil : $0.name }
  }

  /// Adds something that could not be proven, unless it is already in the list.
  package mutating func addUnproven(_ text: String) {
    if !unproven.contains(text) { unproven.append(text) }
  }

  /// How many findings have a severity.
  package func count(_ severity: Severity) -> Int {
    findings.count { $0.severity == severity }
  }
}

extension Finding {
  /// Whether this finding's place comes before another's: by layer, file, and place in the file.
  fileprivate func isBefore(_ other: Finding) -> Bool {
    let ranks = (Self.rank(problem.layer), Self.rank(other.problem.layer))
    if ranks.0 != ranks.1 { return ranks.0 < ranks.1 }
    let files = (place.file ?? "", other.place.file ?? "")
    if files.0 != files.1 { return files.0 < files.1 }
    return position.lexicographicallyPrecedes(other.position)
  }

  private var position: [UInt64] {
    [
      UInt64(place.offset ?? 0), place.page ?? 0, UInt64(place.item ?? 0), place.index ?? 0,
    ]
  }

  private static func rank(_ layer: Layer) -> Int { Layer.allCases.firstIndex(of: layer) ?? 0 }
}

extension Facts {
  /// Known facts by their names in the JSON form, with values that can be pasted into commands.
  package var listed: [(name: String, value: String)] {
    var listed: [(name: String, value: String)] = []
    func add(_ name: String, _ value: (some CustomStringConvertible)?) {
      if let value { listed.append((name, value.description)) }
    }
    add("etcdVersion", etcdVersion)
    add("clusterID", clusterID)
    add("memberID", memberID)
    add("memberName", memberName)
    for member in members {
      let texts = [member.idText, member.name] + (member.peerURLs ?? [])
      add("member", printable(Array(texts.joined(separator: " ").utf8), limit: 512))
    }
    add("revision", revision)
    add("compactRevision", compactRevision)
    add("consistentIndex", consistentIndex)
    add("term", term)
    add("hashKV", hashKV)
    add("walFirstIndex", walFirstIndex)
    add("walLastIndex", walLastIndex)
    add("commit", commit)
    add("snapshotIndex", snapshotIndex)
    add("keys", keys)
    add("rows", rows)
    add("pages", pages)
    return listed
  }
}

extension TargetReport {
  /// Adds the findings of a replay of the log, and changes the forecasts to match them.
  ///
  /// Servers up to 3.5 do not use the members and the cluster version in the database, so errors
  /// there matter only for an upgrade. A copy that etcd's backup tools made has other members than
  /// its log.
  package mutating func addReplayed(_ found: [Finding]) {
    let isRead = (parts?.backend?.schemaVersion?.minor ?? 0) >= 6
    let isCopy = parts?.isCopy ?? false
    let found = found.map { finding in
      guard !isRead, finding.isOne(of: [.stateChanged]),
        finding.place.isInClusterBucket
      else { return finding }
      var finding = finding
      finding.severity = isCopy ? .notice : .warning
      finding.consequence =
        "etcd up to 3.5 uses its v2 store instead; after an upgrade, 3.6 uses the data here"
      return finding
    }
    addDamage(found)
  }

  /// Adds findings that come after the forecasts; with an error, no server serves everything.
  package mutating func addDamage(_ found: [Finding]) {
    add(found)
    guard let error = found.first(where: { $0.severity == .error }) else { return }
    for place in start.indices where start[place].severity != .error {
      start[place].outcome = .lacks(.damagedData(error.problem))
    }
  }
}
