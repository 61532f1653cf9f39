internal import ByteCoding
internal import DataDirCheck
internal import DataDirReading
internal import DataDirWriting
internal import Environment
internal import Findings
internal import Histories
internal import SchemaFormat

/// Compares a member with the database that `restore --in-place` puts in its place.
extension Output {
  /// Warns if the member is ahead of the bumped revision; true if that loss is not accepted.
  ///
  /// That happens if a restore is run again after etcd has written to the first result.
  func refusesBump(to bumped: Int64?, of member: String, accepts: Bool) throws -> Bool {
    guard let bumped, let last = try revision(of: member), last > bumped else { return false }
    line(
      "LOSES revisions \(bumped + 1) to \(last) of \(shown(member)), which is ahead even of the "
        + "bumped revision; it may have been restored before"
    )
    guard !accepts else { return false }
    line("nothing was written; to go back all the same, give a higher --bump-revision")
    return true
  }

  /// Warns if the restore turns auth off, or drops users or v2 keys.
  func describeLosses(of member: DataDirLayout, replacedBy source: CheckedDatabase) throws {
    do {
      if let keys = try v2Keys(in: member, self) {
        remark("the restore drops \(keys) that \(shown(member.path)) has")
      }
    } catch {
      remark(
        "the restore drops any keys of the v2 API; they cannot be counted: \(message(of: error))"
      )
    }
    // A restore must also replace files that cannot be read.
    let found = Result {
      let old = try SourceReader(member, on: userFiles, progress: SilentProgress())
      return (auth: try old.pairs(of: .auth).pairs, users: try old.pairs(of: .authUsers).pairs)
    }
    guard case .success(let old) = found else { return }
    let (own, new) = (shown(member.path), shown(source.path))
    if old.auth[Array(AuthKey.authEnabled.rawValue.utf8)] == [1],
      source.facts.auth(.authEnabled)?.value != [1]
    {
      remark(
        "auth is on in \(own) and off in \(new): every client can then read and write all keys"
      )
    }
    let users = Set(old.users.keys).subtracting(source.facts.pairs(.authUsers).map(\.key))
    guard let first = users.min(by: { $0.lexicographicallyPrecedes($1) }) else { return }
    remark("\(new) lacks \(counted(users.count, "user")) of \(own), such as \(printable(first))")
  }
}

/// Returns the revision of a member; nil if its database is missing or damaged.
private func revision(of member: String) throws -> Int64? {
  guard case .success(var rows) = Result(catching: { try openRows(of: member) }) else { return nil }
  try rows.forEach(progress: SilentProgress()) { _, _ in true }
  return rows.damage.isEmpty ? rows.currentRevision : nil
}
