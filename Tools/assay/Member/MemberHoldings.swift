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
  /// The consistent index of the database if it has users or roles; otherwise nil.
  private var indexWithUsers: UInt64?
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
    let hasUsers = !backend.pairs(.authUsers).isEmpty || !backend.pairs(.authRoles).isEmpty
    indexWithUsers = hasUsers ? backend.consistentIndex : nil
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

  /// Returns what the files have and a member lacks; nil if nothing is found.
  func excess(over url: String, in cluster: RunningCluster) throws -> String? {
    let current = try cluster.catchUp(at: url).revision
    let status = try cluster.call(StatusRequest(), at: url)
    if commit > status.raftIndex || term > status.raftTerm {
      return "its WAL has committed entry \(commit) of term \(term), and the others are at entry "
        + "\(status.raftIndex) of term \(status.raftTerm)"
    }
    if let revision, revision > current {
      return "its database is at revision \(revision), and the others are at \(current)"
    }
    // An entry makes at most one revision, and 3.5.0 to 3.5.2 can commit its index before its rows.
    if let revision, let index = indexWithUsers,
      current - revision - 1 > status.raftIndex - min(index, status.raftIndex)
    {
      return "the others were restored or repaired with a revision bump, and may lack its users "
        + "and roles"
    }
    var compared: [(row: Row, isHeld: Bool)] = []
    for row in rows where revision != nil || compared.count < Self.damagedRowCountMin {
      let isHeld = row.revision > current ? false : try isHeld(row, at: url, in: cluster)
      if let isHeld {
        compared.append((row, isHeld))
      } else if compared.isEmpty, row.value != nil, revision != nil, owner != nil, others.isEmpty {
        // Such files need no quorum, so they may have taken writes that the others never saw.
        return "it is a single member by its files, and the others have compacted past its newest "
          + "change, that of \(printable(row.key)) at revision \(row.revision)"
      }
    }
    let lacking = compared.filter { !$0.isHeld }.map(\.row)
    guard let newest = lacking.first,
      lacking.count >= (revision == nil ? Self.damagedRowCountMin : 1)
    else { return nil }
    return
      "the others lack \(lacking.count) of its \(compared.count) newest changes of keys, such as "
      + "that of \(printable(newest.key)) at revision \(newest.revision)"
  }

  /// Returns whether a member has a row; nil if a compaction hides that.
  private func isHeld(_ row: Row, at url: String, in cluster: RunningCluster) throws -> Bool? {
    var request = RangeRequest.with { ($0.key, $0.serializable) = (row.key, true) }
    request.revision = row.revision
    let result = try cluster.host.result(of: request, at: url, CallOptions())
    if case .failure(let failure) = result, failure.error.code == .outOfRange {
      request.revision = 0
      guard let pair = try cluster.call(request, at: url).kvs.first,
        pair.modRevision <= row.revision
      else { return nil }
      return pair.modRevision == row.revision && pair.value.hashValue == row.value
    }
    guard case .success(let response) = result else {
      throw Refusal(reason: "\(shown(url)) does not answer a read", isTemporary: true)
    }
    guard let pair = response.kvs.first else { return row.value == nil }
    return pair.modRevision == row.revision && pair.value.hashValue == row.value
  }
}
