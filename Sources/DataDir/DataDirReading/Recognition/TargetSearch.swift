internal import ByteCoding
internal import Environment

/// Searches a folder for data directories and backups, if it is not a data directory itself.
///
/// Users often give the folder around a data directory, the mount point of its volume, or a folder
/// of backups. If exactly one is found, it is used; if there are several, they are listed.
struct TargetSearch {
  /// Maximum number of files that are opened.
  private static let openedCountMax = 200
  /// Maximum number of names in a message.
  private static let listedCountMax = 5

  /// Where k3s and RKE2 have the data directory, below each of their folders.
  private static let placesOfRancher = [
    "db/etcd", "server/db/etcd", "k3s/server/db/etcd", "rke2/server/db/etcd",
  ]

  private let root: String
  private let fileSystem: any FileSystem
  private var names: Set<String> = []
  /// Paths of the data directories that were found.
  private(set) var directories: [String] = []
  private var backups: [String] = []
  /// Relative paths of the subfolders that were too deep, too large or unreadable.
  private var skippedNames: [String] = []
  private var packed: (path: String, actual: ActualFormat, rank: (Int, Int64))?
  private var openedCount = 0

  /// Searches a folder.
  ///
  /// - Throws: `FileError` if the folder itself cannot be listed.
  init(_ root: String, on fileSystem: any FileSystem) throws(FileError) {
    self.root = root
    self.fileSystem = fileSystem
    names = Set(try fileSystem.list(root).map(\.name))
    // These keep old copies beside the data directory, and thousands of other files around it.
    let places = Self.placesOfRancher + (root.split(separator: "/").last == "db" ? ["etcd"] : [])
    for place in places where try fileSystem.exists("\(root)/\(place)/member") {
      directories = ["\(root)/\(place)"]
      return
    }
    let walk = try FolderWalk(root, entersHidden: true, on: fileSystem)
    skippedNames = walk.skipped.map(\.name).filter { !$0.hasSuffix("lost+found") }
    for entry in walk.entries {
      let path = WALDirectory.join(root, entry.name)
      switch entry.status.kind {
      case .directory: directories.append(path)
      case .file where entry.depth <= 1: try inspect(at: path, entry.status.byteCount)
      case .file, .other: break
      }
    }
    directories.sort()
    backups.sort()
  }

  /// Adds a file to the backups if it is a database of etcd.
  private mutating func inspect(at path: String, _ byteCount: Int) throws(FileError) {
    // Two pages are the least for a database, but a compressed one can be much smaller.
    let name = BackupName(path)
    guard byteCount >= 8192 || byteCount > 0 && (name.isOfBackup || name.isPacked),
      openedCount < Self.openedCountMax
    else { return }
    openedCount += 1
    do {
      let kind = try LoneFile(path, on: fileSystem).kind(acceptsOtherPrograms: false)
      if kind == .database || kind == .backup { backups.append(path) }
    } catch {
      let head = try fileSystem.open(path).bytes(at: 0, byteCount: ActualFormat.headByteCount)
      guard let actual = ActualFormat(head: head, name: path), actual.remedy?.command != nil else {
        return
      }
      // The last modified is named, but an archive of manifests never in place of a backup.
      let rank = (name.isOfBackup ? 1 : 0, try fileSystem.details(path)?.modified ?? 0)
      if packed.map({ $0.rank < rank }) ?? true { packed = (path, actual, rank) }
    }
  }

  /// Returns the only data directory, or the only backup if there is no data directory.
  ///
  /// - Throws: ``NotEtcd``, which says what was found instead.
  func found() throws -> String {
    if try isInExchange() {
      let command = ShellCommand(["assay", "repair", root, "--in-place"])
      throw NotEtcd(
        message: "\(root): an exchange of `member` is unfinished, so do not start etcd; run the "
          + "interrupted command again, or this one to finish it: \(command.text)"
      )
    }

    if names.contains("member"), try fileSystem.exists(root + "/member"),
      directories.contains(where: DataDirLayout.isSetAside)
    {
      throw NotEtcd(message: "\(root): `member` is a file, so etcd does not start; read it")
    }
    if !directories.isEmpty, directories.allSatisfy(DataDirLayout.isSetAside) {
      let paths = directories.prefix(Self.listedCountMax).map(shellWord).joined(separator: " ")
      throw NotEtcd(
        message:
          "\(root): `member` is missing, so etcd would start without data; to check the files"
          + " that were set aside: assay verify \(paths)"
      )
    }
    if directories.count == 1 { return directories[0] }
    if directories.isEmpty, backups.count == 1 { return backups[0] }
    if !directories.isEmpty {
      let paths = directories.prefix(Self.listedCountMax).map(shellWord).joined(separator: " ")
      throw NotEtcd(
        message: "\(root): \(directories.count) data directories; name one, or compare them:"
          + " assay verify \(paths)"
      )
    }
    if !backups.isEmpty {
      let newest = try newestBackup()
      throw NotEtcd(
        message:
          "\(root): a folder of \(backups.count) backups; name one, such as the last modified:"
          + " assay verify \(shellWord(newest))"
      )
    }
    let readable = Compression.allCases.map { ActualFormat.Remedy.decompress(with: $0.rawValue) }
    if let packed, let remedy = packed.actual.remedy, remedy == .unzip || readable.contains(remedy)
    {
      throw NotEtcd(
        message: "\(packed.path): \(packed.actual.description); name it:"
          + " assay verify \(shellWord(packed.path))"
      )
    }
    if let packed { throw try NotEtcd(packed.path, packed.actual, on: fileSystem) }
    throw NotEtcd(message: "\(root): \(try description())")
  }

  /// Whether `member` is a file or missing, because a run was killed as it exchanged it.
  private func isInExchange() throws(FileError) -> Bool {
    var folder = root
    if names.contains("member"), try fileSystem.exists(root + "/member") {
      folder = try fileSystem.realPath(root + "/member").parentDirectory
    }
    for entry in try fileSystem.list(folder)
    where entry.status.kind == .directory && entry.name.contains(".new") {
      if try fileSystem.exists("\(folder)/\(entry.name)/\(DataDirLayout.exchangeNoteName)") {
        return true
      }
    }
    return false
  }

  private func newestBackup() throws(FileError) -> String {
    var newest = (path: backups[0], time: Int64.min)
    for path in backups {
      let time = try fileSystem.details(path)?.modified ?? 0
      if time >= newest.time { newest = (path, time) }
    }
    return newest.path
  }

  /// Describes a folder in which nothing was found.
  private func description() throws(FileError) -> String {
    if names.isEmpty { return "an empty directory" }
    if names == ["lost+found"] {
      return "an empty volume, which holds only lost+found; is it the right one?"
    }
    if names.contains("wal-v3-encrypted") {
      return "the raft directory of docker swarm, whose WAL and snapshots are encrypted"
    }
    if names.contains("proxy") { return "the directory of an etcd v2 proxy, which keeps no data" }
    if names.contains("manifests") || names.contains("pki") {
      let place = try dataDirectoryOfManifest().map { ", in \($0) according to its manifest" }
      return "the configuration of a Kubernetes node; the data of etcd is elsewhere"
        + (place ?? ", usually in /var/lib/etcd")
    }
    let skipped = skippedNames.first.map {
      "; \(counted(skippedNames.count, "subfolder")) could not be searched, such as \(shown($0))"
    }
    return "no etcd data directory: it holds neither member, wal nor snap" + (skipped ?? "")
  }

  /// Returns the `--data-dir` of the static pod that runs etcd on a node.
  private func dataDirectoryOfManifest() throws(FileError) -> String? {
    let path = "\(root)/manifests/etcd.yaml"
    guard try fileSystem.exists(path) else { return nil }
    let text = String(
      decoding: try fileSystem.open(path).bytes(at: 0, byteCount: 64 << 10),
      as: UTF8.self
    )
    guard let option = text.firstRange(of: "--data-dir=") else { return nil }
    let value = text[option.upperBound...].prefix { !$0.isWhitespace && $0 != "\"" }
    return value.isEmpty ? nil : printable(Array(value.utf8))
  }
}
