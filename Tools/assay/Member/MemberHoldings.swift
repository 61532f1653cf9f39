internal import ByteCoding
internal import ClientEngine
internal import DataDirAdvice
internal import DataDirCheck
internal import DataDirReading
internal import Environment
internal import EtcdMessages
internal import GRPCFormat
internal import ProtoWire
internal import SchemaFormat
internal import SystemIO
internal import WALFormat

/// Whose the files of a member are, and what the other members must have before these files go.
///
/// Equal ids do not show that a cluster is the member's own: it has them again after it was wiped or
/// restored. So the newest rows are compared too, which differ in any other history.
struct MemberHoldings {
  /// A change of a key.
  private struct Row {
    var key: [UInt8]
    var revision: Int64
    /// Hash of the value, within this process; nil for a deletion.
    var value: Int?

    var text: String { "that of \(printable(key)) at revision \(revision)" }
  }

  /// What a member shows of a row.
  private enum Answer {
    case held, lacked
    /// A compaction hides its revision.
    case keyIsGone, keyIsNewer

    var isCertain: Bool { self == .held || self == .lacked }
  }

  /// The ids in the log; nil if it is lost.
  private(set) var ids: MemberMetadata?
  /// Whether the directory has files of a member, and no log.
  private(set) var lacksLog = false
  /// The member as its files describe it.
  private(set) var owner: MemberRecord?
  /// The other members that its files know.
  private(set) var others: [MemberRecord] = []
  private var commit: UInt64 = 0
  private var term: UInt64 = 0
  /// The revision of the database; nil if that is damaged.
  private var revision: Int64?
  /// The consistent index of the database.
  private var appliedIndex: UInt64?
  /// Whether the database has users or roles.
  private var hasUsers = false
  /// The newest rows, the last one first.
  private var rows: [Row] = []

  /// Maximum number of rows that are compared.
  private static let rowCountMax = 200
  /// Number of newest rows of a damaged database that must all differ, since damage changes rows too.
  private static let damagedRowCountMin = 3

  /// Reads what can be read of a directory.
  init(_ directory: MemberDirectory, progress: any ProgressSink) throws {
    guard let report = try directory.report(progress: progress), let parts = report.parts else {
      return
    }
    (ids, owner) = (parts.wal?.metadata, parts.owner ?? parts.removedOwner)
    lacksLog = parts.wal == nil
    others = parts.members.filter { $0.id != ids?.nodeID }
    commit = parts.wal?.hardState?.commit ?? 0
    term = parts.wal?.term(at: commit) ?? 0
    guard let backend = parts.backend else { return }
    revision = report.isDatabaseSound ? backend.revision : nil
    hasUsers = !backend.pairs(.authUsers).isEmpty || !backend.pairs(.authRoles).isEmpty
    appliedIndex = backend.consistentIndex
    do {
      let browser = try BoltBrowser(
        opening: directory.database,
        acceptsOtherPrograms: false,
        in: directory.files
      )
      var stream = try RowStream(browser)
      try stream.forEach(progress: progress) { row, bytes in
        if rows.count == 2 * Self.rowCountMax { rows.removeFirst(Self.rowCountMax) }
        let value = row.at.isTombstone ? nil : bytes.array(row.view.value).hashValue
        rows.append(Row(key: bytes.array(row.view.key), revision: row.main, value: value))
        return true
      }
      if !stream.damage.isEmpty { revision = nil }
    } catch {
      // The rows that could be read are all that the files can lose.
      revision = nil
    }
    rows = rows.suffix(Self.rowCountMax).filter { !$0.key.isEmpty }.reversed()
  }

  /// What a comparison with a running member shows.
  enum Verdict {
    /// No change is lacking, but a compaction hides some; one of their keys may not exist any more.
    case held(hiddenCount: Int, of: Int, goneKey: [UInt8]?)
    /// What the files have, and the member lacks or may lack.
    case excess(String)
  }

  /// Compares the files with the member at a client URL.
  func compare(with url: String, in cluster: RunningCluster) throws -> Verdict {
    let current = try cluster.catchUp(at: url).revision
    let status = try cluster.call(StatusRequest(), at: url)
    if commit > status.raftIndex || term > status.raftTerm {
      return .excess(
        "its WAL has committed entry \(commit) of term \(term), and the others are at entry "
          + "\(status.raftIndex) of term \(status.raftTerm)"
      )
    }
    if let revision, revision > current {
      return .excess("its database is at revision \(revision), and the others are at \(current)")
    }
    // An entry makes at most one revision, and 3.5.0 to 3.5.2 can commit its index before its rows.
    let entryCount = status.raftIndex - min(appliedIndex ?? 0, status.raftIndex)
    let isBumped = appliedIndex != nil && current - (revision ?? current) - 1 > entryCount
    let bump = "the others were restored or repaired with a revision bump"
    if isBumped, hasUsers { return .excess(bump + ", and may lack its users and roles") }
    var found: [(row: Row, answer: Answer)] = []
    for row in rows
    where revision != nil || found.count(where: { $0.answer.isCertain }) < Self.damagedRowCountMin {
      found.append((row, row.revision > current ? .lacked : try answer(for: row, url, cluster)))
    }
    let (compared, lacking) = (
      found.filter(\.answer.isCertain), found.filter { $0.answer == .lacked }
    )
    if let newest = lacking.first, lacking.count >= (revision == nil ? Self.damagedRowCountMin : 1)
    {
      return .excess(
        "the others lack \(lacking.count) of its \(compared.count) newest changes of keys, such as "
          + newest.row.text
      )
    }
    // If the others confirm one write, they also have all earlier ones.
    let hidden = found.prefix { !$0.answer.isCertain }.filter { $0.row.value != nil }
    if let newest = hidden.first, revision != nil {
      let past = "have compacted past its newest change, \(newest.row.text)"
      if isBumped { return .excess("\(bump), and \(past)") }
      // Such files need no quorum, so they may have taken writes that the others never saw.
      if owner != nil, others.isEmpty {
        return .excess("it is a single member by its files, and the others \(past)")
      }
    }
    return .held(
      hiddenCount: compared.isEmpty ? found.count : hidden.count,
      of: found.count,
      goneKey: hidden.first { $0.answer == .keyIsGone }?.row.key
    )
  }

  /// Asks a member for a row.
  private func answer(for row: Row, _ url: String, _ cluster: RunningCluster) throws -> Answer {
    func answer(_ pair: KeyValue) -> Answer {
      pair.modRevision == row.revision && pair.value.hashValue == row.value ? .held : .lacked
    }
    var request = RangeRequest.with { ($0.key, $0.serializable) = (row.key, true) }
    request.revision = row.revision
    let result = try cluster.host.result(of: request, at: url, CallOptions())
    if case .failure(let failure) = result, failure.error.code == .outOfRange {
      request.revision = 0
      guard let pair = try cluster.call(request, at: url).kvs.first else { return .keyIsGone }
      return pair.modRevision > row.revision ? .keyIsNewer : answer(pair)
    }
    guard case .success(let response) = result else {
      throw Refusal(reason: "\(shown(url)) does not answer a read", isTemporary: true)
    }
    return response.kvs.first.map(answer) ?? (row.value == nil ? .held : .lacked)
  }
}
