internal import ByteCoding
package import DataDirReading
package import Environment
internal import Findings

/// Owner, permissions and modification times of the files in a data directory.
package struct DirectoryState: Sendable {
  /// A file or directory.
  struct Entry {
    /// Name in findings.
    var name: String
    /// Whether it is a directory, which also needs the permission to enter it.
    var isDirectory: Bool
    /// Size in bytes.
    var byteCount: Int
    /// Owner, permissions and modification time.
    var details: FileDetails
  }

  /// The directory itself first, then its parts and their files.
  private(set) var entries: [Entry] = []
  private let path: String

  /// Reads the metadata of the files without opening them.
  ///
  /// - Throws: `FileError` if a directory cannot be listed.
  package init(_ layout: DataDirLayout, on fileSystem: any FileSystem) throws(FileError) {
    path = layout.path
    let isFile = try fileSystem.status(layout.path).kind != .directory
    try add(path, as: isFile ? layout.database?.name ?? "" : ".", on: fileSystem)
    for part in [layout.wal, layout.snap] {
      guard let part, !isFile, try fileSystem.exists(part.path) else { continue }
      try add(part.path, as: part.name, on: fileSystem)
      guard try fileSystem.status(part.path).kind == .directory else { continue }
      for entry in try fileSystem.list(part.path) {
        let name = part.name.isEmpty ? entry.name : "\(part.name)/\(entry.name)"
        try add("\(part.path)/\(entry.name)", as: name, on: fileSystem)
      }
    }
  }

  /// Records one path; files removed since the listing are skipped.
  private mutating func add(
    _ path: String,
    as name: String,
    on fileSystem: any FileSystem
  ) throws(FileError) {
    do throws(FileError) {
      let status = try fileSystem.status(path)
      guard let details = try fileSystem.details(path) else { return }
      entries.append(
        Entry(
          name: name,
          isDirectory: status.kind == .directory,
          byteCount: status.byteCount,
          details: details
        )
      )
    } catch {
      guard case .notFound = error else { throw error }
    }
  }

  // MARK: Ownership

  /// D1: returns a finding if the owner of most files may not use some of them.
  ///
  /// The directory does not show which user runs the server. A server that runs as root creates
  /// files of root, so another owner means that the server runs as that user. Among several other
  /// owners, the most frequent one is taken.
  var ownershipFinding: Finding? {
    var counts: [UInt32: Int] = [:]
    for entry in entries where entry.details.owner != 0 {
      counts[entry.details.owner, default: 0] += 1
    }
    let user = counts.max { ($0.value, $1.key) < ($1.value, $0.key) }?.key
    guard let user, let own = entries.first(where: { $0.details.owner == user }) else { return nil }
    let group = own.details.group
    let closed = entries.filter { !$0.isUsable(by: user, group) }
    guard let first = closed.first else { return nil }
    let others = closed.count == 1 ? "" : ", and \(closed.count - 1) more files"
    var finding = Finding(
      .ownership,
      at: Place(file: first.name),
      observed: "owner \(first.details.owner), mode \(first.modeText)\(others)",
      expected: "files that user \(user) may read and write: this user owns \(counts[user] ?? 0)"
        + " of \(entries.count)"
    )
    if closed.contains(where: { $0.details.owner != user }) {
      finding.steps.append(
        RecoveryStep(["chown", "-R", "\(user):\(group)", path], .giveFiles(user: user))
      )
    }
    if closed.contains(where: { $0.details.permissions & $0.neededBits << 6 != $0.neededBits << 6 })
    {
      finding.steps.append(
        RecoveryStep(["chmod", "-R", "u+rwX", path], .allowOwner)
      )
    }
    return finding
  }

  // MARK: Changes

  /// Returns the names of the files that are new, written or gone since an earlier state.
  package func changedNames(since before: DirectoryState) -> [String] {
    func versions(_ state: DirectoryState) -> [String: [Int64]] {
      let files = state.entries.filter { !$0.isDirectory }
      return Dictionary(files.map { ($0.name, [Int64($0.byteCount), $0.details.modified]) }) { $1 }
    }
    let (old, new) = (versions(before), versions(self))
    return Set(old.keys).union(new.keys).filter { old[$0] != new[$0] }.sorted()
  }

  /// D3: returns a finding if files have changed since an earlier state; otherwise nil.
  func changeFinding(since before: DirectoryState) -> Finding? {
    let names = changedNames(since: before)
    guard let first = names.first else { return nil }

    var finding = Finding(
      .changing,
      at: Place(file: first),
      observed: names.count == 1 ? "one file changed" : "\(names.count) files changed",
      expected: "a directory that no server uses"
    )
    finding.steps = [RecoveryStep(.verifiedBackup, .checkLiveCopy)]
    return finding
  }
}

extension DirectoryState.Entry {
  /// Permissions a server needs: to read and write, and to enter directories.
  fileprivate var neededBits: UInt16 { isDirectory ? 7 : 6 }

  fileprivate var modeText: String {
    let digits = String(details.permissions, radix: 8)
    return String(repeating: "0", count: max(0, 3 - digits.count)) + digits
  }

  /// Whether a user who is not root may use the file as a server does.
  fileprivate func isUsable(by user: UInt32, _ group: UInt32) -> Bool {
    let shift: UInt16 = details.owner == user ? 6 : details.group == group ? 3 : 0
    return details.permissions >> shift & neededBits == neededBits
  }
}

extension ShellCommand {
  /// Takes a backup of a running server, and verifies it.
  static let verifiedBackup = ShellCommand(["test", "!", "-e", "live-copy.db"])
    .followed(by: .and, ["etcdctl", "snapshot", "save", "live-copy.db"])
    .followed(by: .and, ["assay", "verify", "live-copy.db"])
}
